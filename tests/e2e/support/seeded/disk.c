/*
 * Shows one folder as a small disk (dials.h). Writes beyond its end succeed, so the game can see
 * how far a program went. Also gives new stores the pages of another machine.
 */
#include <fcntl.h>
#include <ftw.h>
#include <limits.h>
#include <lmdb.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <sys/statvfs.h>
#include <sys/vfs.h>
#include <unistd.h>

#include "dials.h"
#include "lmdb_meta.h"

WRAP(fstatfs);
WRAP(fstatvfs);
WRAP(mdb_env_open);

static _Thread_local int64_t disk_used;

static int disk_add_file(const char *path, const struct stat *file, int kind, struct FTW *place)
{
	(void)path;
	(void)place;
	if (kind == FTW_F)
		disk_used += file->st_blocks * 512;
	return 0;
}

static bool disk_has(int fd)
{
	char link[32], path[PATH_MAX] = "";

	snprintf(link, sizeof(link), "/proc/self/fd/%d", fd);
	return readlink(link, path, sizeof(path) - 1) > 0 &&
	       !strncmp(path, dials->disk, strlen(dials->disk));
}

static void disk_shrink(int fd, uint64_t block, fsblkcnt_t *blocks, fsblkcnt_t *available)
{
	const int64_t left = dials->disk_left;

	if (!left || !disk_has(fd))
		return;
	/* A file may be removed during the walk. */
	do
		disk_used = 0;
	while (nftw(dials->disk, disk_add_file, 4, FTW_PHYS) && dials->disk_left);
	*blocks = (uint64_t)dials->disk_size / block;
	*available = (uint64_t)MAX(left - disk_used, 0) / block;
}

int __wrap_fstatvfs(int fd, struct statvfs *out)
{
	if (__real_fstatvfs(fd, out))
		return -1;
	disk_shrink(fd, out->f_frsize, &out->f_blocks, &out->f_bavail);
	return 0;
}

int __wrap_fstatfs(int fd, struct statfs *out)
{
	if (__real_fstatfs(fd, out))
		return -1;
	disk_shrink(fd, (uint64_t)out->f_frsize, &out->f_blocks, &out->f_bavail);
	return 0;
}

int __wrap_mdb_env_open(MDB_env *env, const char *dir, unsigned flags, mdb_mode_t mode)
{
	char path[PATH_MAX];
	int fd = -1;

	snprintf(path, sizeof(path), "%s/data.mdb", dir);
	if (dials->page_size && !(flags & MDB_RDONLY))
		fd = open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, mode);
	if (fd >= 0) {
		lmdb_write_metas(fd, (uint64_t)dials->page_size);
		close(fd);
	}
	return __real_mdb_env_open(env, dir, flags, mode);
}
