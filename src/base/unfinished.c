#include "unfinished.h"

#include <assert.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <signal.h>
#include <stdbool.h>
#include <stdio.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include "file.h"

#define UNFINISHED_MAX 8

static struct {
	char paths[UNFINISHED_MAX][PATH_MAX];
	volatile sig_atomic_t n;
} unfinished;

void unfinished_add(const char *path)
{
	assert(unfinished.n < UNFINISHED_MAX);
	snprintf(unfinished.paths[unfinished.n], PATH_MAX, "%s", path);
	unfinished.n++;
}

/* Also from a signal's handler. */
void unfinished_remove(void)
{
	int before = errno;

	for (int i = unfinished.n; i-- > 0;) {
		if (unlink(unfinished.paths[i]))
			(void)rmdir(unfinished.paths[i]);
	}
	errno = before;
}

/* The signal has its ordinary effect once this returns. */
static void unfinished_on_signal(int number)
{
	unfinished_remove();
	(void)raise(number);
}

void unfinished_end_on_signals(void)
{
	static const int numbers[] = {SIGINT, SIGTERM, SIGHUP};
	struct sigaction end = {.sa_handler = unfinished_on_signal, .sa_flags = SA_RESETHAND};
	struct sigaction before;
	sigset_t set;

	sigemptyset(&set);
	for (size_t i = 0; i < sizeof(numbers) / sizeof(numbers[0]); i++) {
		sigaddset(&set, numbers[i]);
		/* nohup has it ignored. */
		if (!sigaction(numbers[i], NULL, &before) && before.sa_handler != SIG_IGN)
			(void)sigaction(numbers[i], &end, NULL);
	}
	(void)sigprocmask(SIG_UNBLOCK, &set, NULL);
}

/* Whether a descriptor's file is still the one of that name. */
static bool unfinished_is_at(const char *path, int fd)
{
	struct stat here, there;

	return !fstat(fd, &here) && !lstat(path, &there) && here.st_ino == there.st_ino &&
	       here.st_dev == there.st_dev;
}

/* Its owner keeps it locked, so whoever gets the lock may write it anew. */
static int unfinished_own(const char *path)
{
	for (;;) {
		int fd = open(path, O_WRONLY | O_CREAT | O_CLOEXEC | O_NOFOLLOW, 0600);

		if (fd < 0)
			return -1;
		if (flock(fd, LOCK_EX | LOCK_NB) && errno == EWOULDBLOCK) {
			close(fd);
			errno = EBUSY;
			return -1;
		}
		/* The former owner may have put it in its place meanwhile. */
		if (unfinished_is_at(path, fd))
			return fd;
		close(fd);
	}
}

int unfinished_open(const char *path, int *fd)
{
	struct stat st;

	errno = EEXIST;
	return lstat(path, &st) ? unfinished_open_over(path, fd) : BM_EIO;
}

int unfinished_open_over(const char *path, int *fd)
{
	char part[PATH_MAX];

	errno = ENAMETOOLONG;
	if (snprintf(part, sizeof(part), "%s.part", path) >= PATH_MAX)
		return BM_EIO;
	*fd = unfinished_own(part);
	if (*fd < 0)
		return BM_EIO;
	unfinished_add(part);
	return ftruncate(*fd, 0) ? BM_EIO : 0;
}

/* Some network file systems cannot refuse to replace a file. */
static int unfinished_move(const char *from, const char *to)
{
	if (!renameat2(AT_FDCWD, from, AT_FDCWD, to, RENAME_NOREPLACE))
		return 0;
	return errno == EINVAL && access(to, F_OK) ? rename(from, to) : -1;
}

static int unfinished_place(const char *path, int fd, int (*move)(const char *from, const char *to))
{
	if (fsync(fd) || move(unfinished.paths[unfinished.n - 1], path))
		return BM_EIO;
	unfinished.n--;
	return file_sync_directory(path);
}

int unfinished_keep(const char *path, int fd)
{
	return unfinished_place(path, fd, unfinished_move);
}

int unfinished_keep_over(const char *path, int fd)
{
	return unfinished_place(path, fd, rename);
}
