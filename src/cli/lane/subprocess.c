#include "subprocess.h"

#include <fcntl.h>
#include <signal.h>
#include <stdbool.h>
#include <stdint.h>
#include <stdlib.h>
#include <unistd.h>

#include "base/spawning.h"
#include "blindfold.h"
#include "cli/core/local.h"

static const char **subprocess_environment(const char *const variables[])
{
	size_t own = 0, added = 0;
	const char **all;

	while (environ[own])
		own++;
	while (variables[added])
		added++;
	all = calloc(own + added + 1, sizeof(*all));
	for (size_t i = 0; all && i < own + added; i++)
		all[i] = i < own ? environ[i] : variables[i - own];
	return all;
}

/* The descriptors are copied first, because one may have the number that another needs. */
static bool subprocess_prepare(const int fds[SUBPROCESS_FDS])
{
	const int nothing = open("/dev/null", O_RDWR | O_CLOEXEC);
	int copies[SUBPROCESS_FDS];

	for (int i = 0; i < SUBPROCESS_FDS; i++)
		copies[i] = fcntl(fds[i] < 0 ? nothing : fds[i], F_DUPFD_CLOEXEC, SUBPROCESS_FDS);
	for (int i = 0; i < SUBPROCESS_FDS; i++) {
		if (copies[i] < 0 || dup2(copies[i], i) < 0)
			return false;
	}
	closefrom(SUBPROCESS_FDS);
	return signal(SIGPIPE, SIG_DFL) != SIG_ERR && setsid() > 0;
}

pid_t subprocess_start(enum subprocess_kind kind, const char *const argv[],
		       const char *const variables[], const int fds[SUBPROCESS_FDS])
{
	const char **environment = subprocess_environment(variables);
	const bool hides = kind == SUBPROCESS_BLINDFOLDED && blindfold_is_required();
	const int blindfold = hides ? blindfold_open() : -1;
	const pid_t pid = environment ? spawn_fork_tied() : -1;

	if (!pid) {
		if (hides && !blindfold_put_on(blindfold))
			_exit(SUBPROCESS_NOT_BLINDFOLDED);
		if (!subprocess_prepare(fds))
			_exit(SUBPROCESS_NOT_FOUND);
		if (kind == SUBPROCESS_OWN)
			local_exec(argv[0], argv);
		else
			execvpe(argv[0], (char *const *)(uintptr_t)argv,
				(char *const *)(uintptr_t)environment);
		_exit(SUBPROCESS_NOT_FOUND);
	}
	if (blindfold >= 0)
		close(blindfold);
	free(environment);
	return pid;
}

int subprocess_end(pid_t pid)
{
	/* A process that has only just started has no group yet. */
	(void)kill(pid, SIGKILL);
	(void)kill(-pid, SIGKILL);
	return spawn_wait(pid);
}
