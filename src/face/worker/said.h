/*
 * What face workers write to standard error: a pipe that the daemon reads between
 * pictures and logs as face_worker_said. The text may come from a process that a
 * picture has taken over, so it is bounded, printable, and a field of the daemon's own line.
 */
#ifndef FACE_WORKER_SAID_H
#define FACE_WORKER_SAID_H

#include <stdint.h>
#include <sys/types.h>

struct said {
	int fd;            /* the pipe's end to read, which does not block */
	int64_t second_ns; /* when the current second of the limit began */
	unsigned lines;    /* logged in it */
	uint64_t unlogged; /* bytes since the last logged line */
};

/* Logs what stands in the pipe, as that of the worker with this template. */
void said_read(struct said *said, pid_t worker);

#endif
