#include "input.h"

#include <errno.h>
#include <fcntl.h>
#include <pthread.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

#include "bytes.h"

/* What a pipe has delivered. */
struct input_copy {
	struct input_copy *next;
	dev_t device;
	ino_t inode;
	int fd;
	int cause; /* the errno if the copy is not whole */
};

static bool input_only_files;
static struct input_copy *input_copies;
static pthread_mutex_t input_lock = PTHREAD_MUTEX_INITIALIZER;

void input_refuse_pipes(void)
{
	input_only_files = true;
}

bool input_is_refused(const char *path)
{
	struct stat st;

	return input_only_files && !stat(path, &st) && !S_ISREG(st.st_mode) && !S_ISDIR(st.st_mode);
}

static int input_fail(int fd, int cause)
{
	if (fd >= 0)
		close(fd);
	errno = cause;
	return -1;
}

int input_open(const char *path)
{
	/* Opening a FIFO waits for its writer. O_NONBLOCK does not affect a regular file. */
	const int fd =
		open(path, O_RDONLY | O_CLOEXEC | O_NOCTTY | (input_only_files ? O_NONBLOCK : 0));
	struct stat st;

	/* Linux has ENXIO for a socket. */
	if (fd < 0 || fstat(fd, &st))
		return input_fail(fd, errno == ENXIO ? ESPIPE : errno);
	if (S_ISDIR(st.st_mode))
		return input_fail(fd, EISDIR);
	return input_only_files && !S_ISREG(st.st_mode) ? input_fail(fd, ESPIPE) : fd;
}

FILE *input_open_stream(const char *path)
{
	const int fd = input_open(path);
	FILE *stream = fd < 0 ? NULL : fdopen(fd, "r");

	if (!stream)
		input_fail(fd, errno);
	return stream;
}

/* Returns 0 or an errno. */
static int input_drain(int from, int to, size_t max)
{
	char block[16384];
	int cause = 0;

	for (ssize_t n; !cause && (n = TEMP_FAILURE_RETRY(read(from, block, sizeof(block))));) {
		if (n < 0)
			cause = errno;
		else if ((size_t)n > max)
			cause = EFBIG;
		else if (write(to, block, (size_t)n) != n)
			cause = ENOMEM;
		else
			max -= (size_t)n;
	}
	bytes_wipe(block, sizeof(block));
	return cause;
}

/* Returns NULL if there is no memory. */
static const struct input_copy *input_find_copy(const char *path, const struct stat *st, size_t max)
{
	struct input_copy *copy;
	int from;

	for (copy = input_copies; copy; copy = copy->next) {
		if (copy->device == st->st_dev && copy->inode == st->st_ino)
			return copy;
	}
	copy = malloc(sizeof(*copy));
	if (!copy)
		return NULL;
	*copy = (struct input_copy){.next = input_copies,
				    .device = st->st_dev,
				    .inode = st->st_ino,
				    .fd = memfd_create("input", MFD_CLOEXEC)};
	input_copies = copy;
	from = copy->fd < 0 ? -1 : input_open(path);
	copy->cause = from < 0 ? errno : input_drain(from, copy->fd, max);
	if (from >= 0)
		close(from);
	return copy;
}

int input_open_whole(const char *path, size_t max)
{
	const struct input_copy *copy;
	struct stat st;

	if (input_only_files || stat(path, &st) || S_ISREG(st.st_mode) || S_ISDIR(st.st_mode))
		return input_open(path);
	pthread_mutex_lock(&input_lock);
	copy = input_find_copy(path, &st, max);
	pthread_mutex_unlock(&input_lock);
	if (!copy || copy->cause)
		return input_fail(-1, copy ? copy->cause : ENOMEM);
	return lseek(copy->fd, 0, SEEK_SET) ? -1 : fcntl(copy->fd, F_DUPFD_CLOEXEC, 0);
}

const char *input_strerror(int cause)
{
	return cause == ESPIPE ? "it is a pipe, a socket or a device; name a regular file"
			       : strerror(cause);
}
