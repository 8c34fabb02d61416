/* The directory in which a pack is made. It holds copies of faces, so it must never stay behind. */
#include <errno.h>
#include <fcntl.h>
#include <ftw.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/file.h"
#include "base/spawning.h"
#include "new.h"

static int scratch_remove_entry(const char *path, const struct stat *st, int kind, struct FTW *at)
{
	(void)st;
	(void)kind;
	return at->level ? remove(path) : 0;
}

static int scratch_empty(const char *dir)
{
	if (nftw(dir, scratch_remove_entry, 16, FTW_DEPTH | FTW_PHYS | FTW_MOUNT))
		return complain(BM_EIO, "%s cannot be emptied: %m; remove it", dir);
	return 0;
}

/* Whoever gets the lock may remove what a killed run has left. */
static int scratch_own(const char *dir, int *fd)
{
	struct stat st;

	if (mkdir(dir, 0700) && errno != EEXIST)
		return complain(BM_EIO,
				"%s cannot be made: %m; choose a directory that you can write",
				dir);
	*fd = open(dir, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
	if (*fd < 0 || fstat(*fd, &st) || st.st_uid != geteuid() || st.st_mode & 077)
		return complain(BM_EIO, "%s is in the way; move it", dir);
	if (flock(*fd, LOCK_EX | LOCK_NB))
		return complain(BM_EIO, "another run is using %s; wait until it has ended", dir);
	return scratch_empty(dir);
}

/* The signals that end a run, except those that nohup has ignored, and that of a child's end. */
static void scratch_signals(sigset_t *set)
{
	static const int numbers[] = {SIGINT, SIGTERM, SIGHUP, SIGQUIT};
	struct sigaction now;

	sigemptyset(set);
	sigaddset(set, SIGCHLD);
	for (size_t i = 0; i < sizeof(numbers) / sizeof(numbers[0]); i++) {
		if (!sigaction(numbers[i], NULL, &now) && now.sa_handler != SIG_IGN)
			sigaddset(set, numbers[i]);
	}
}

/* Waits for the child and all that it started. A signal kills them, and is left pending. */
static int scratch_wait(pid_t child, const sigset_t *signals)
{
	int status = 0, number = 0, ended_by = 0;

	while (!waitpid(child, &status, WNOHANG)) {
		if (!sigwait(signals, &number) && number != SIGCHLD && !kill(child, SIGKILL))
			ended_by = number;
	}
	while (wait(NULL) > 0)
		;
	if (ended_by)
		(void)raise(ended_by);
	if (ended_by || WIFSIGNALED(status))
		return complain(BM_EIO, "%s: no pack was made",
				strsignal(ended_by ?: WTERMSIG(status)));
	return status ? BM_EINVAL : 0;
}

static int scratch_keep(const char *dir, int fd, const char *path)
{
	if (syncfs(fd) || rename(PATH_IN(dir, "pack"), path) || file_sync_directory(dir))
		return complain(BM_EIO, "%s cannot be written: %m", path);
	return 0;
}

int scratch_run(const char *path, int (*make)(const char *dir, const void *arg), const void *arg)
{
	int len = (int)strlen(path), fd = -1, error;
	sigset_t signals, before;
	char dir[PATH_MAX];
	struct stat st;
	pid_t child;

	if (!lstat(path, &st))
		return complain(BM_EINVAL, "%s exists; name a new directory for the pack", path);
	while (len && path[len - 1] == '/')
		len--;
	if (!len || snprintf(dir, sizeof(dir), "%.*s.unfinished", len, path) >= PATH_MAX)
		return complain(BM_EINVAL, "--new needs the path of a new directory");
	scratch_signals(&signals);
	(void)signal(SIGCHLD, SIG_DFL);
	(void)sigprocmask(SIG_BLOCK, &signals, &before);
	error = scratch_own(dir, &fd);
	if (error)
		goto out;
	child = prctl(PR_SET_CHILD_SUBREAPER, 1) ? -1 : spawn_fork_tied();
	if (!child)
		exit(sigprocmask(SIG_SETMASK, &before, NULL) || make(dir, arg));
	error = child < 0 ? complain(BM_EIO, "no process can be started: %m")
			  : scratch_wait(child, &signals);
	if (!error)
		error = scratch_keep(dir, fd, path);
	if (!scratch_empty(dir) && rmdir(dir))
		complain(0, "%s cannot be removed: %m", dir);
out:
	if (fd >= 0)
		close(fd);
	(void)sigprocmask(SIG_SETMASK, &before, NULL);
	return error;
}
