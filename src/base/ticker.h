/*
 * A thread that calls a function at once, and again after each pause. The function may block.
 *
 * Thread: start and stop from one.  Errors: BM_ENOMEM.  Owns: the thread, until ticker_stop.
 */
#ifndef BASE_TICKER_H
#define BASE_TICKER_H

#include <pthread.h>
#include <stdbool.h>

#include "biomatch/error.h"

struct ticker {
	const char *name;
	int pause_ms; /* the function may change it */
	void (*tick)(void *ctx);
	void *ctx;
	/* ticker_start sets the rest. */
	int stop_fd; /* becomes readable when the function should return */
	pthread_t thread;
	bool runs;
};

int ticker_start(struct ticker *ticker) BM_MUST_CHECK;
/* Does nothing if the ticker does not run. */
void ticker_stop(struct ticker *ticker);

#endif
