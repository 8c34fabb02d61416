/*
 * The programs that a door starts. Each has a process group of its own, and is killed when the
 * thread that started it ends.
 */
#ifndef CLI_LANE_SUBPROCESS_H
#define CLI_LANE_SUBPROCESS_H

#include <sys/types.h>

#define SUBPROCESS_FDS 4
/* The exit status if the program cannot be run, as in a shell. */
#define SUBPROCESS_NOT_FOUND 127
/* The status of a program that was not run, because it could have read the credentials. */
#define SUBPROCESS_NOT_BLINDFOLDED 125

enum subprocess_kind {
	SUBPROCESS_TRUSTED,
	SUBPROCESS_BLINDFOLDED, /* see blindfold.h */
	SUBPROCESS_OWN,         /* a program of this project, which gets no further variables */
};

/*
 * fds become the program's descriptors from 0 on; -1 is /dev/null. variables are NAME=VALUE, end
 * with NULL, and are added to the environment. Returns the process id, or -1 with errno.
 */
pid_t subprocess_start(enum subprocess_kind kind, const char *const argv[],
		       const char *const variables[], const int fds[SUBPROCESS_FDS]);
/* Kills the rest of the process group. Returns the program's exit status, or 128 plus a signal. */
int subprocess_end(pid_t pid);

#endif
