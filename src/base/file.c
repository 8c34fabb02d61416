#include "file.h"

#include <errno.h>
#include <fcntl.h>
#include <libgen.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "bytes.h"
#include "disk.h"
#include "input.h"

#define FILE_BEHIND_BYTES (256 << 10)

char *file_join(char out[PATH_MAX], const char *dir, const char *name)
{
	if (snprintf(out, PATH_MAX, "%s/%s", dir, name) >= PATH_MAX)
		*out = '\0';
	return out;
}

int file_read_full(int fd, void *data, size_t len)
{
	uint8_t *p = data;

	while (len) {
		ssize_t n = read(fd, p, len);

		if (n < 0 && errno == EINTR)
			continue;
		if (n <= 0)
			return BM_EIO;
		p += n;
		len -= (size_t)n;
	}
	return 0;
}

int file_write_full(int fd, const void *data, size_t len)
{
	const uint8_t *p = data;

	while (len) {
		ssize_t n = write(fd, p, len);

		if (n < 0 && errno == EINTR)
			continue;
		if (n <= 0)
			return BM_EIO;
		p += n;
		len -= (size_t)n;
	}
	return 0;
}

int file_write_behind(int fd)
{
	if (!sync_file_range(fd, 0, 0, SYNC_FILE_RANGE_WAIT_BEFORE | SYNC_FILE_RANGE_WRITE))
		return 0;
	/* The kernel reports a failed write only once, so a later fsync would not see it. */
	return errno == ESPIPE || errno == ENOSYS || errno == EPERM ? 0 : BM_EIO;
}

int file_write_part(int fd, const void *data, size_t len)
{
	const off_t from = lseek(fd, 0, SEEK_CUR);
	const bool is_due =
		from >= 0 && (size_t)from % FILE_BEHIND_BYTES + len >= FILE_BEHIND_BYTES;
	int error = is_due || !from ? disk_check_room(fd, len + FILE_BEHIND_BYTES) : 0;

	if (!error)
		error = file_write_full(fd, data, len);
	return error || !is_due ? error : file_write_behind(fd);
}

int file_read(const char *path, size_t max, uint8_t **data, size_t *len)
{
	uint8_t *buffer = NULL;
	struct stat st;
	int error = BM_EIO, fd = input_open_whole(path, max);

	if (fd < 0)
		return errno == EFBIG || errno == EISDIR ? BM_EINVAL : BM_EIO;
	if (fstat(fd, &st))
		goto out;
	if ((uint64_t)st.st_size > max) {
		errno = EFBIG;
		error = BM_EINVAL;
		goto out;
	}
	buffer = malloc((size_t)st.st_size + 1);
	if (!buffer) {
		error = BM_ENOMEM;
		goto out;
	}
	error = file_read_full(fd, buffer, (size_t)st.st_size);
	if (error) {
		free(buffer);
		goto out;
	}
	buffer[st.st_size] = 0;
	*data = buffer;
	*len = (size_t)st.st_size;
out:
	close(fd);
	return error;
}

/*
 * Root gives its files to a
 * service through the group's bits, and so do systemd's credentials (their ACL's
 * mask shows there).
 */
bool file_is_exposed(const struct stat *st)
{
	return st->st_mode & (st->st_uid == 0 && geteuid() != 0 ? 037 : 077);
}

int file_check_secret(const char *path)
{
	struct stat st;

	if (stat(path, &st))
		return BM_EIO;
	errno = EPERM;
	/* Root checks a configuration for the service, whose group may read root's file. */
	return st.st_mode & (st.st_uid ? 077 : 037) ? BM_EINVAL : 0;
}

int file_read_secret(const char *path, uint8_t *out, size_t len)
{
	struct stat st;
	int error = BM_EIO, fd = input_open(path);

	if (fd < 0)
		return errno == EISDIR ? BM_EINVAL : BM_EIO;
	if (fstat(fd, &st))
		goto out;
	if (!S_ISREG(st.st_mode) || st.st_size != (off_t)len || file_is_exposed(&st)) {
		errno = file_is_exposed(&st) ? EPERM : EINVAL;
		error = BM_EINVAL;
		goto out;
	}
	error = file_read_full(fd, out, len);
out:
	close(fd);
	return error;
}

int file_check_new(const char *path)
{
	char folder[PATH_MAX];
	struct stat st;

	if (!lstat(path, &st))
		errno = EEXIST;
	if (errno != ENOENT)
		return BM_EIO;
	snprintf(folder, sizeof(folder), "%s", path);
	return access(dirname(folder), W_OK | X_OK) ? BM_EIO : 0;
}

int file_write_new(const char *path, const void *data, size_t len, unsigned mode)
{
	int error, fd = open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, mode);

	if (fd < 0)
		return BM_EIO;
	error = file_write_full(fd, data, len);
	if (!error && fsync(fd))
		error = BM_EIO;
	if (close(fd) && !error)
		error = BM_EIO;
	if (error)
		unlink(path);
	return error;
}

int file_sync_directory(const char *path)
{
	char copy[PATH_MAX];
	int fd = snprintf(copy, sizeof(copy), "%s", path) < PATH_MAX
			 ? open(dirname(copy), O_RDONLY | O_DIRECTORY | O_CLOEXEC)
			 : -1;
	int error = fd < 0 || fsync(fd) ? BM_EIO : 0;

	if (fd >= 0)
		close(fd);
	return error;
}

/* Zeroes what a descriptor has, however it was called. */
static int file_overwrite(int fd)
{
	static const uint8_t zeros[512];
	off_t len = lseek(fd, 0, SEEK_END);
	int error = len < 0 || lseek(fd, 0, SEEK_SET) ? BM_EIO : 0;

	for (; !error && len > 0; len -= (off_t)sizeof(zeros))
		error = file_write_full(fd, zeros,
					len < (off_t)sizeof(zeros) ? (size_t)len : sizeof(zeros));
	return error || fsync(fd) ? BM_EIO : 0;
}

int file_replace(const char *path, const void *data, size_t len, unsigned mode)
{
	char *fresh;
	int error;

	if (asprintf(&fresh, "%s.new", path) < 0)
		return BM_ENOMEM;
	/* Of an attempt that was cut short. */
	error = unlink(fresh) && errno != ENOENT ? BM_EIO : file_write_new(fresh, data, len, mode);
	if (!error && rename(fresh, path)) {
		unlink(fresh);
		error = BM_EIO;
	}
	free(fresh);
	return error ? error : file_sync_directory(path);
}

int file_replace_secret(const char *path, const void *data, size_t len)
{
	int error, fd = open(path, O_RDWR | O_CLOEXEC);

	if (fd < 0)
		return BM_EIO;
	error = file_replace(path, data, len, 0600);
	if (!error)
		error = file_overwrite(fd);
	close(fd);
	return error;
}

void file_write_csv(FILE *out, const char *field, char end)
{
	/* A spreadsheet may also split at semicolons and tabs. */
	const char *quote = strpbrk(field, ",;\t\"\r\n") ? "\"" : "";

	fputs(quote, out);
	if (field[0] && field[1] && strchr("=+-@\t\r", field[0]))
		fputc('\'', out);
	for (; *field; field++) {
		if (*field == '"')
			fputc('"', out);
		fputc(*field, out);
	}
	fputs(quote, out);
	fputc(end, out);
}
