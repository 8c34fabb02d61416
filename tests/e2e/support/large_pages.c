/*
 * Preloaded into a program, it makes LMDB create files with pages of LMDB_PAGE bytes, as it does on
 * arm64 kernels with larger pages.
 */
#undef _FORTIFY_SOURCE /* It would define open. */
#include <fcntl.h>
#include <stdarg.h>
#include <string.h>

#include "../../support/lmdb_meta.h"

int open(const char *path, int flags, ...)
{
	const char *size = getenv("LMDB_PAGE");
	mode_t mode = 0;
	va_list more;
	int fd;

	va_start(more, flags);
	if (flags & O_CREAT || (flags & O_TMPFILE) == O_TMPFILE)
		mode = va_arg(more, mode_t);
	va_end(more);
	fd = openat(AT_FDCWD, path, flags, mode);
	if (fd >= 0 && size && (flags & ~O_CLOEXEC) == (O_RDWR | O_CREAT) &&
	    !strcmp(basename(path), "data.mdb") && !lseek(fd, 0, SEEK_END))
		lmdb_write_metas(fd, strtoul(size, NULL, 10));
	return fd;
}
