/*
 * What the timer keeps of a store. The daemon does not know the timer's directories, so each of
 * them has a small summary in the store's directory.
 *
 * Thread: any.  Errors: BM_ENOMEM, and BM_EIO with errno.  Owns: nothing.
 */
#ifndef STORE_BACKUP_KEPT_H
#define STORE_BACKUP_KEPT_H

#include "backup.h"

#define KEPT_PREFIX "backup.kept-"

/* It is stored as it is, so a later version may only append fields. */
struct kept {
	uint64_t sum;
	int64_t oldest_ms, newest_ms; /* when these two backups began */
};

/* A summary that is missing or damaged reads as all zeros. */
struct kept kept_read(const char *path);
int kept_write(const char *path, struct kept *kept) BM_MUST_CHECK;
/* Returns the least favourable values of all the store's summaries. */
struct kept kept_of_store(const char *store_dir);

#endif
