#include "scratch.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdlib.h>
#include <unistd.h>

FILE *scratch_open(void)
{
	const char *directory = secure_getenv("TMPDIR");
	char path[PATH_MAX];
	FILE *file;
	int fd;

	snprintf(path, sizeof(path), "%s/biomatch-XXXXXX",
		 directory && *directory ? directory : "/tmp");
	fd = mkostemp(path, O_CLOEXEC);
	if (fd < 0)
		return NULL;
	file = unlink(path) ? NULL : fdopen(fd, "w+");
	if (!file)
		close(fd);
	return file;
}

int scratch_read(FILE *file, void *data, size_t len, off_t at)
{
	errno = EIO;
	return pread(fileno(file), data, len, at) == (ssize_t)len ? 0 : BM_EIO;
}

int scratch_write(FILE *file, const void *data, size_t len, off_t at)
{
	errno = ENOSPC;
	return pwrite(fileno(file), data, len, at) == (ssize_t)len ? 0 : BM_EIO;
}
