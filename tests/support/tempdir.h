/* A directory of a test's own. */
#ifndef TESTS_TEMPDIR_H
#define TESTS_TEMPDIR_H

#include <ftw.h>
#include <stdio.h>
#include <stdlib.h>

#define TEMPDIR_LEN  64
#define TEMPDIR_DISK "/tmp"
/* Where commits wait for no disk. */
#define TEMPDIR_MEMORY "/dev/shm"

/* Both return 0 or -1, as a set-up of CMocka does. */
static inline int tempdir_make(const char *where, char out[TEMPDIR_LEN])
{
	snprintf(out, TEMPDIR_LEN, "%s/biomatch-test-XXXXXX", where);
	return mkdtemp(out) ? 0 : -1;
}

static inline int tempdir_remove_one(const char *path, const struct stat *st, int type,
				     struct FTW *place)
{
	(void)st, (void)type, (void)place;
	return remove(path);
}

static inline int tempdir_remove(const char *dir)
{
	return nftw(dir, tempdir_remove_one, 8, FTW_DEPTH | FTW_PHYS);
}

#endif
