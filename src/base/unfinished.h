/*
 * What a program makes beside its place and moves there once it is whole. Nothing of it is left
 * when the program fails or a signal ends it, and what a killed one has left is in nobody's way.
 *
 * Thread: one at a time.  Errors: BM_EIO with errno, which is EBUSY where another program makes the
 * same.
 */
#ifndef BASE_UNFINISHED_H
#define BASE_UNFINISHED_H

#include "biomatch/error.h"

/* Files and empty directories that are to go, the last one first; at most eight. */
void unfinished_add(const char *path);
void unfinished_remove(void);
/* From here on SIGINT, SIGTERM and SIGHUP end the program, and all of these go. */
void unfinished_end_on_signals(void);

/*
 * A new file, which is written as PATH.part. errno is EEXIST where there is a PATH. Whoever does
 * not keep it calls unfinished_remove.
 */
int unfinished_open(const char *path, int *fd) BM_MUST_CHECK;
/* Puts it in its place, on disk. The caller closes it in any case. */
int unfinished_keep(const char *path, int fd) BM_MUST_CHECK;
/* The same two for a file that may exist. The earlier file stays until it is replaced. */
int unfinished_open_over(const char *path, int *fd) BM_MUST_CHECK;
int unfinished_keep_over(const char *path, int fd) BM_MUST_CHECK;

#endif
