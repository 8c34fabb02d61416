/*
 * Work that one thread of a pool lets the idle ones join.
 *
 * Thread: every function is called under the pool's lock; crew_join and crew_end let go
 * of it meanwhile.
 */
#ifndef BASE_BATCH_CREW_H
#define BASE_BATCH_CREW_H

#include <pthread.h>
#include <stdbool.h>
#include <stdint.h>

/* One piece of work; on the stack of the thread that shares it. */
struct crew_work {
	void (*part)(void *arg);
	void *arg;
	unsigned joined; /* threads inside, but for the first */
	bool is_bulk;
	bool is_open; /* for more to join */
	struct crew_work *next;
};

struct crew {
	pthread_mutex_t *lock;
	pthread_cond_t alone; /* the last thread that had joined has left */
	struct crew_work *works;
};

void crew_init(struct crew *crew, pthread_mutex_t *lock);
void crew_deinit(struct crew *crew);

void crew_begin(struct crew *crew, struct crew_work *work);
/* Waits for those that have joined. */
void crew_end(struct crew *crew, struct crew_work *work);

/* Work that can be joined; NULL where there is none. */
struct crew_work *crew_find(const struct crew *crew, bool with_bulk);
void crew_join(struct crew *crew, struct crew_work *work);

#endif
