/*
 * Starts other programs, and waits for them.
 *
 * Thread: any.  Errors: -1 with errno.  Owns: nothing; the caller waits for each child.
 */
#ifndef BASE_SPAWNING_H
#define BASE_SPAWNING_H

#include <signal.h>
#include <spawn.h>
#include <stdbool.h>
#include <sys/types.h>

#include "biomatch/error.h"

#define SPAWN_MAX_FDS 5
/* The exit status of a program that cannot be run, as in a shell. */
#define SPAWN_NOT_FOUND 127

/* In place of a descriptor: /dev/null, the caller's own of that number, and a new pipe. */
enum { SPAWN_NULL = -1, SPAWN_SAME = -2, SPAWN_PIPE = -3 };

struct spawn {
	const char *const *argv;
	const char *path;               /* NULL to look for argv[0] in PATH */
	const char *const *environment; /* NULL for the caller's */
	/* These become the descriptors from 0 on. They may have any numbers in the caller. */
	int fds[SPAWN_MAX_FDS], n_fds;
	bool closes_others;
	/* POSIX_SPAWN_SETSID, _SETPGROUP for a new group, and _SETSIGMASK to block no signal. */
	short flags;
	const sigset_t *defaults; /* signals that the child no longer ignores; may be NULL */
};

/* Returns the process id. With SPAWN_PIPE, the caller reads and closes *output; else it is NULL. */
pid_t spawn_start(const struct spawn *how, int *output) BM_MUST_CHECK;
/*
 * Forks a child that is killed when the calling thread ends, which posix_spawn cannot arrange.
 * Returns as fork does.
 */
pid_t spawn_fork_tied(void) BM_MUST_CHECK;
/* Returns the exit status, 128 plus the number of a fatal signal, or -1, as for a pid of -1. */
int spawn_wait(pid_t pid);

#endif
