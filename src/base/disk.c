#include "disk.h"

#include <errno.h>
#include <fcntl.h>
#include <stdbool.h>
#include <sys/stat.h>
#include <sys/vfs.h>
#include <unistd.h>

#define DISK_BTRFS 0x9123683e
#define DISK_ZFS   0x2fc12fc1

static struct {
	bool is_named;
	struct stat st;
	struct statfs fs;
} disk_of_store;

void disk_name_store(const char *dir)
{
	disk_of_store.is_named = !stat(dir, &disk_of_store.st) && !statfs(dir, &disk_of_store.fs);
}

/* Volumes of one pool share their space under several device numbers, and so does an overlay. */
static bool disk_may_hold_store(const struct stat *st, const struct statfs *fs)
{
	const uint32_t type = (uint32_t)fs->f_type;

	if (!disk_of_store.is_named || st->st_dev == disk_of_store.st.st_dev ||
	    fs->f_blocks == disk_of_store.fs.f_blocks)
		return true;
	return fs->f_type == disk_of_store.fs.f_type && (type == DISK_BTRFS || type == DISK_ZFS);
}

int disk_check_room(int fd, size_t len)
{
	struct statfs fs;
	uint64_t reserve;
	struct stat st;

	if (fstat(fd, &st))
		return BM_EIO;
	/* A file system that does not report its size holds no store. */
	if (!(S_ISREG(st.st_mode) || S_ISDIR(st.st_mode)) || fstatfs(fd, &fs) || !fs.f_blocks ||
	    !disk_may_hold_store(&st, &fs))
		return 0;
	reserve = disk_left_by_files(fs.f_blocks * (uint64_t)fs.f_frsize);
	if (fs.f_bavail * (uint64_t)fs.f_frsize >= reserve + len)
		return 0;
	errno = ENOSPC;
	return BM_EIO;
}

int disk_check_room_in(const char *dir, size_t len)
{
	const int fd = open(dir, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	const int error = fd < 0 ? BM_EIO : disk_check_room(fd, len);

	if (fd >= 0)
		close(fd);
	return error;
}
