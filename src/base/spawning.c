#include "spawning.h"

#include <errno.h>
#include <fcntl.h>
#include <stdint.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

/* The descriptors are copied first, because one may have the number that another needs. */
static int spawn_add_fds(const struct spawn *how, int pipe_end, int copies[SPAWN_MAX_FDS],
			 posix_spawn_file_actions_t *actions)
{
	int error = 0;

	for (int i = 0; !error && i < how->n_fds; i++) {
		const int fd = how->fds[i] == SPAWN_PIPE ? pipe_end : how->fds[i];

		if (fd == SPAWN_NULL) {
			error = posix_spawn_file_actions_addopen(actions, i, "/dev/null",
								 i ? O_WRONLY : O_RDONLY, 0);
		} else if (fd != SPAWN_SAME) {
			copies[i] = fcntl(fd, F_DUPFD_CLOEXEC, SPAWN_MAX_FDS);
			error = copies[i] < 0
					? errno
					: posix_spawn_file_actions_adddup2(actions, copies[i], i);
		}
	}
	if (!error && how->closes_others)
		error = posix_spawn_file_actions_addclosefrom_np(actions, how->n_fds);
	return error;
}

/* Returns 0 or an errno. */
static int spawn_with_actions(const struct spawn *how, const posix_spawn_file_actions_t *actions,
			      pid_t *pid)
{
	posix_spawnattr_t attributes;
	sigset_t none;
	int error = posix_spawnattr_init(&attributes);

	if (error)
		return error;
	sigemptyset(&none);
	error = posix_spawnattr_setsigmask(&attributes, &none)
		?: posix_spawnattr_setsigdefault(&attributes, how->defaults ?: &none)
		?: posix_spawnattr_setflags(&attributes, (short)(how->flags | POSIX_SPAWN_SETSIGDEF));
	if (!error)
		error = (how->path ? posix_spawn : posix_spawnp)(
			pid, how->path ?: how->argv[0], actions, &attributes,
			(char *const *)(uintptr_t)how->argv,
			how->environment ? (char *const *)(uintptr_t)how->environment : environ);
	posix_spawnattr_destroy(&attributes);
	return error;
}

pid_t spawn_start(const struct spawn *how, int *output)
{
	int ends[2] = {-1, -1}, copies[SPAWN_MAX_FDS] = {0}, error;
	posix_spawn_file_actions_t actions;
	pid_t pid = -1;

	if (output && pipe2(ends, O_CLOEXEC))
		return -1;
	error = posix_spawn_file_actions_init(&actions);
	if (!error) {
		error = spawn_add_fds(how, ends[1], copies, &actions)
				?: spawn_with_actions(how, &actions, &pid);
		posix_spawn_file_actions_destroy(&actions);
	}
	for (int i = 0; i < SPAWN_MAX_FDS; i++) {
		if (copies[i] > 0)
			close(copies[i]);
	}
	if (output) {
		close(ends[1]);
		if (error)
			close(ends[0]);
		*output = error ? -1 : ends[0];
	}
	errno = error;
	return error ? -1 : pid;
}

pid_t spawn_fork_tied(void)
{
	const pid_t parent = getpid(), pid = fork();

	/* The parent may have ended before the signal was asked for. */
	if (!pid && (prctl(PR_SET_PDEATHSIG, SIGKILL) || getppid() != parent))
		_exit(SPAWN_NOT_FOUND);
	return pid;
}

int spawn_wait(pid_t pid)
{
	int status;

	if (pid <= 0 || TEMP_FAILURE_RETRY(waitpid(pid, &status, 0)) != pid)
		return -1;
	return WIFEXITED(status) ? WEXITSTATUS(status) : 128 + WTERMSIG(status);
}
