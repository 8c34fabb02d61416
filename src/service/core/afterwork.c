#include "afterwork.h"

#include <stdlib.h>

#include "base/clock.h"

/* This many calls may wait, each with its pictures. Further calls skip the slow part. */
#define AFTERWORK_CALLS 64
/* A reader of the results waits at most this long for pending work. */
#define AFTERWORK_WAIT_NS (2 * CLOCK_NS_PER_SEC)

struct afterwork {
	struct batch_pool *pool;
	pthread_mutex_t lock;
	pthread_cond_t progress;
	uint64_t announced, done; /* calls */
};

static void afterwork_do(struct afterwork *afterwork, struct batch_item *item, bool has_time)
{
	struct service_call *call = (void *)((char *)item - offsetof(struct service_call, item));

	call->afterwork(call, has_time);
	pthread_mutex_lock(&afterwork->lock);
	afterwork->done++;
	pthread_cond_broadcast(&afterwork->progress);
	pthread_mutex_unlock(&afterwork->lock);
	call_release(call);
}

static void afterwork_run(void *ctx, void *state, struct batch_item *item)
{
	(void)state;
	afterwork_do(ctx, item, true);
}

static void afterwork_drop(void *ctx, struct batch_item *item, int error)
{
	(void)error;
	afterwork_do(ctx, item, false);
}

int afterwork_open(struct afterwork **out)
{
	struct afterwork *afterwork = calloc(1, sizeof(*afterwork));
	const struct batch_pool_options pool = {
		.name = "afterwork",
		.threads = 1,
		.capacity = AFTERWORK_CALLS,
		.item_ms = UINT32_MAX,
		.ctx = afterwork,
		.run = afterwork_run,
		.drop = afterwork_drop,
	};

	if (!afterwork)
		return BM_ENOMEM;
	pthread_mutex_init(&afterwork->lock, NULL);
	pthread_cond_init(&afterwork->progress, NULL);
	*out = afterwork;
	return batch_pool_open(&pool, &afterwork->pool);
}

void afterwork_close(struct afterwork *afterwork)
{
	if (!afterwork)
		return;
	if (afterwork->pool)
		batch_pool_close(afterwork->pool);
	pthread_cond_destroy(&afterwork->progress);
	pthread_mutex_destroy(&afterwork->lock);
	free(afterwork);
}

void afterwork_announce(struct service_call *call)
{
	struct afterwork *afterwork = call->service->afterwork;

	pthread_mutex_lock(&afterwork->lock);
	afterwork->announced++;
	pthread_mutex_unlock(&afterwork->lock);
}

void afterwork_submit(struct service_call *call)
{
	struct afterwork *afterwork = call->service->afterwork;
	int error;

	call->item = (struct batch_item){.priority = BATCH_BULK, .deadline_ns = CLOCK_FOREVER};
	/* The call may end at once. The lock keeps the service open until the pool has returned. */
	pthread_mutex_lock(&afterwork->lock);
	error = batch_pool_submit(afterwork->pool, &call->item);
	pthread_mutex_unlock(&afterwork->lock);
	if (error)
		afterwork_do(afterwork, &call->item, false);
}

void afterwork_await(struct service *service)
{
	const int64_t end_ns = clock_monotonic_ns() + AFTERWORK_WAIT_NS;
	const struct timespec until = {end_ns / CLOCK_NS_PER_SEC, end_ns % CLOCK_NS_PER_SEC};
	struct afterwork *afterwork = service->afterwork;
	uint64_t announced;

	pthread_mutex_lock(&afterwork->lock);
	announced = afterwork->announced;
	while (afterwork->done < announced &&
	       !pthread_cond_clockwait(&afterwork->progress, &afterwork->lock, CLOCK_MONOTONIC,
				       &until))
		;
	pthread_mutex_unlock(&afterwork->lock);
}
