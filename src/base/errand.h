/*
 * Calls into a library that may hang. Each errand runs on a thread of its own, with a copy of its
 * data, so the caller can stop waiting. The errands of one queue take turns. While one is overdue,
 * all others fail at once, so a queue never has more than one thread.
 *
 * Thread: any.  Errors: BM_EDEADLINE, BM_ENOMEM.
 * Owns: the copy, which it wipes. A queue has to last until the process ends.
 */
#ifndef BASE_ERRAND_H
#define BASE_ERRAND_H

#include <pthread.h>
#include <stddef.h>
#include <stdint.h>

#include "biomatch/error.h"

struct errand_queue {
	pthread_mutex_t lock;
	pthread_cond_t ended;
	int64_t due_ns; /* of the errand under way; 0 if there is none */
};

struct errand {
	void (*run)(void *data);
	void *data; /* gets the changes of run, if that ends in time */
	size_t size;
	uint32_t wait_ms;    /* limits the caller's wait, for its turn too */
	uint32_t overdue_ms; /* after this time, run counts as hanging */
};

void errand_queue_init(struct errand_queue *queue);
int errand_run(struct errand_queue *queue, const struct errand *errand) BM_MUST_CHECK;

#endif
