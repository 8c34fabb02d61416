#include "errand.h"

#include <signal.h>
#include <stdbool.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "bytes.h"
#include "clock.h"

/* The caller frees it, or the thread if it is abandoned. */
struct errand_copy {
	struct errand_queue *queue;
	void (*run)(void *data);
	bool is_done, is_abandoned;
	size_t size;
	max_align_t data[];
};

void errand_queue_init(struct errand_queue *queue)
{
	pthread_mutex_init(&queue->lock, NULL);
	pthread_cond_init(&queue->ended, NULL);
	queue->due_ns = 0;
}

static void errand_free(struct errand_copy *copy)
{
	bytes_wipe(copy->data, copy->size);
	free(copy);
}

static void *errand_work(void *arg)
{
	struct errand_copy *copy = arg;
	struct errand_queue *queue = copy->queue;

	copy->run(copy->data);
	pthread_mutex_lock(&queue->lock);
	queue->due_ns = 0;
	copy->is_done = true;
	if (copy->is_abandoned)
		errand_free(copy);
	pthread_mutex_unlock(&queue->lock);
	pthread_cond_broadcast(&queue->ended);
	return NULL;
}

/* Returns false if the time has passed already. */
static bool errand_wait(struct errand_queue *queue, int64_t until_ns)
{
	const struct timespec until = {until_ns / CLOCK_NS_PER_SEC, until_ns % CLOCK_NS_PER_SEC};

	if (clock_monotonic_ns() >= until_ns)
		return false;
	(void)pthread_cond_clockwait(&queue->ended, &queue->lock, CLOCK_MONOTONIC, &until);
	return true;
}

/* The thread gets none of the program's signals, and no SIGPIPE from the library's socket. */
static int errand_start(struct errand_copy *copy, int64_t until_ns, pthread_t *thread)
{
	sigset_t all, before;
	int failed;

	while (copy->queue->due_ns) {
		if (!errand_wait(copy->queue, MIN(until_ns, copy->queue->due_ns)))
			return BM_EDEADLINE;
	}
	sigfillset(&all);
	pthread_sigmask(SIG_SETMASK, &all, &before);
	failed = pthread_create(thread, NULL, errand_work, copy);
	pthread_sigmask(SIG_SETMASK, &before, NULL);
	return failed ? BM_ENOMEM : 0;
}

/* The caller holds the lock, which this releases. */
static int errand_finish(struct errand_copy *copy, int64_t until_ns, pthread_t thread, void *out)
{
	bool is_done;

	while (!copy->is_done && errand_wait(copy->queue, until_ns))
		;
	is_done = copy->is_done;
	copy->is_abandoned = !is_done;
	pthread_mutex_unlock(&copy->queue->lock);
	if (!is_done) {
		pthread_detach(thread);
		return BM_EDEADLINE;
	}
	pthread_join(thread, NULL);
	memcpy(out, copy->data, copy->size);
	errand_free(copy);
	return 0;
}

int errand_run(struct errand_queue *queue, const struct errand *errand)
{
	const int64_t until_ns = clock_monotonic_ns() + errand->wait_ms * CLOCK_NS_PER_MS;
	struct errand_copy *copy = malloc(sizeof(*copy) + errand->size);
	pthread_t thread;
	int error;

	if (!copy)
		return BM_ENOMEM;
	*copy = (struct errand_copy){.queue = queue, .run = errand->run, .size = errand->size};
	memcpy(copy->data, errand->data, errand->size);
	pthread_mutex_lock(&queue->lock);
	error = errand_start(copy, until_ns, &thread);
	if (error) {
		pthread_mutex_unlock(&queue->lock);
		errand_free(copy);
		return error;
	}
	queue->due_ns = clock_monotonic_ns() + errand->overdue_ms * CLOCK_NS_PER_MS;
	return errand_finish(copy, until_ns, thread, errand->data);
}
