#include "timers.h"

#include <pthread.h>
#include <stdlib.h>

#include "base/clock.h"
#include "base/priority.h"

struct timers {
	pthread_t thread;
	pthread_mutex_t lock; /* what follows */
	pthread_cond_t changed;
	struct timer *first; /* in the order in which they are due */
	bool hurry, closing;
};

/* Under the lock: waits for the next one that is due; NULL when the thread is to end. */
static struct timer *timers_await(struct timers *timers)
{
	while (!timers->closing) {
		struct timer *first = timers->first;

		if (!first) {
			pthread_cond_wait(&timers->changed, &timers->lock);
		} else if (!timers->hurry && first->due_ns > clock_monotonic_ns()) {
			const struct timespec until = {first->due_ns / CLOCK_NS_PER_SEC,
						       first->due_ns % CLOCK_NS_PER_SEC};

			(void)pthread_cond_clockwait(&timers->changed, &timers->lock,
						     CLOCK_MONOTONIC, &until);
		} else {
			timers->first = first->next;
			return first;
		}
	}
	return NULL;
}

static void *timers_run(void *arg)
{
	struct timers *timers = arg;
	struct timer *due;

	pthread_setname_np(pthread_self(), "timers");
	priority_prompt();
	do {
		pthread_mutex_lock(&timers->lock);
		due = timers_await(timers);
		pthread_mutex_unlock(&timers->lock);
		if (due)
			due->fire(due);
	} while (due);
	return NULL;
}

int timers_open(struct timers **out)
{
	struct timers *timers = malloc(sizeof(*timers));

	if (!timers)
		return BM_ENOMEM;
	*timers = (struct timers){.lock = PTHREAD_MUTEX_INITIALIZER,
				  .changed = PTHREAD_COND_INITIALIZER};
	if (pthread_create(&timers->thread, NULL, timers_run, timers)) {
		free(timers);
		return BM_ENOMEM;
	}
	*out = timers;
	return 0;
}

static void timers_set(struct timers *timers, bool *flag)
{
	pthread_mutex_lock(&timers->lock);
	*flag = true;
	pthread_cond_signal(&timers->changed);
	pthread_mutex_unlock(&timers->lock);
}

void timers_close(struct timers *timers)
{
	if (!timers)
		return;
	timers_set(timers, &timers->closing);
	pthread_join(timers->thread, NULL);
	pthread_cond_destroy(&timers->changed);
	pthread_mutex_destroy(&timers->lock);
	free(timers);
}

void timers_hurry(struct timers *timers)
{
	timers_set(timers, &timers->hurry);
}

void timers_add(struct timers *timers, struct timer *timer)
{
	struct timer **at = &timers->first;

	pthread_mutex_lock(&timers->lock);
	while (*at && (*at)->due_ns <= timer->due_ns)
		at = &(*at)->next;
	timer->next = *at;
	*at = timer;
	if (at == &timers->first)
		pthread_cond_signal(&timers->changed);
	pthread_mutex_unlock(&timers->lock);
}

bool timers_remove(struct timers *timers, struct timer *timer)
{
	struct timer **at = &timers->first;
	bool found;

	pthread_mutex_lock(&timers->lock);
	while (*at && *at != timer)
		at = &(*at)->next;
	found = *at;
	if (found)
		*at = timer->next;
	pthread_mutex_unlock(&timers->lock);
	return found;
}
