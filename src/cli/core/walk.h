/*
 * The files of a folder at any depth, in memory that does not grow with their number. Hidden
 * entries and those that systems leave, like Thumbs.db and lost+found, are skipped. Links are
 * followed, but each folder is read once.
 */
#ifndef CLI_WALK_H
#define CLI_WALK_H

#include <errno.h>

#include "biomatch/error.h"

/* The fault of a further name for a folder that the walk reads under another. */
#define WALK_AGAIN EALREADY

/*
 * Visits each file by its path below the folder, in order of name up to 65,536 entries a folder. An
 * entry that cannot be read is visited with its errno as fault. Returns the error of visit,
 * BM_ENOMEM, or BM_EIO with errno where the folder itself cannot be read.
 */
int walk_folder(const char *path, int (*visit)(void *ctx, const char *file, int fault),
		void *ctx) BM_MUST_CHECK;

#endif
