/*
 * A lock for which a thread waits only until a deadline. ThreadSanitizer cannot follow
 * pthread_mutex_clocklock, and pthread_mutex_timedlock depends on the wall clock.
 *
 * Thread: any.  Errors: none.
 */
#ifndef BASE_TIMED_LOCK_H
#define BASE_TIMED_LOCK_H

#include <pthread.h>
#include <stdbool.h>

#include "clock.h"

struct timed_lock {
	pthread_mutex_t mutex;
	pthread_cond_t released;
	bool is_taken;
};

static inline void timed_lock_init(struct timed_lock *lock)
{
	pthread_mutex_init(&lock->mutex, NULL);
	pthread_cond_init(&lock->released, NULL);
	lock->is_taken = false;
}

static inline void timed_lock_deinit(struct timed_lock *lock)
{
	pthread_cond_destroy(&lock->released);
	pthread_mutex_destroy(&lock->mutex);
}

/* Returns false if another thread still has the lock at the monotonic deadline. */
static inline bool timed_lock_take(struct timed_lock *lock, int64_t deadline_ns)
{
	const struct timespec end = {deadline_ns / CLOCK_NS_PER_SEC,
				     deadline_ns % CLOCK_NS_PER_SEC};
	bool is_free;

	pthread_mutex_lock(&lock->mutex);
	while (lock->is_taken &&
	       !pthread_cond_clockwait(&lock->released, &lock->mutex, CLOCK_MONOTONIC, &end))
		;
	is_free = !lock->is_taken;
	lock->is_taken = true;
	pthread_mutex_unlock(&lock->mutex);
	return is_free;
}

static inline void timed_lock_release(struct timed_lock *lock)
{
	pthread_mutex_lock(&lock->mutex);
	lock->is_taken = false;
	pthread_cond_broadcast(&lock->released);
	pthread_mutex_unlock(&lock->mutex);
}

#endif
