/* The thread pool of batch.h: it admits items, and runs or drops them in the queue's order. */
#include "batch.h"

#include <assert.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/param.h>

#include "base/clock.h"
#include "base/log.h"
#include "base/priority.h"
#include "base/pulse.h"
#include "crew.h"
#include "queue.h"

/* Between tries of a thread that is not ready: doubled each time, from the first to the last. */
#define PAUSE_FIRST_NS (100 * CLOCK_NS_PER_MS)
#define PAUSE_LAST_NS  (5 * CLOCK_NS_PER_SEC)

struct batch_thread {
	struct batch_pool *pool;
	unsigned index;
	pthread_t id;
	void *state;
	int64_t pause_ns; /* 0 while ready */
	struct pulse pulse;
	int64_t limit_ns; /* for the item under way */
	size_t taken;     /* items that it serves beside its own; under the lock */
};

struct batch_pool {
	struct batch_pool_options options;
	pthread_mutex_t lock; /* all below, but for the threads' own fields */
	pthread_cond_t work;  /* an item came, or the end */
	pthread_cond_t pause; /* the end, for threads that are not ready */
	pthread_cond_t begun; /* a thread has run start */
	struct crew crew;
	struct queue queue;
	unsigned starting, running, busy, unready;
	unsigned bulk;     /* busy threads that do bulk work */
	int64_t joined_ns; /* that threads gave to others' items since the last one ended */
	int start_error;   /* the first */
	bool closing;
	unsigned n_threads; /* created */
	struct batch_thread threads[];
};

/* Whether this thread runs an item of bulk work. */
static _Thread_local bool thread_is_bulk;
static _Thread_local void *thread_own_state;

static void *thread_main(void *arg);

/* Under the lock. */
static int pool_add_thread(struct batch_pool *pool)
{
	struct batch_thread *thread = &pool->threads[pool->n_threads];

	thread->pool = pool;
	thread->index = pool->n_threads;
	pulse_init(&thread->pulse);
	if (pthread_create(&thread->id, NULL, thread_main, thread))
		return BM_ENOMEM;
	pool->n_threads++;
	pool->starting++;
	return 0;
}

/*
 * Counts a thread as busy. Starts the spare thread if bulk work occupies all others. The caller
 * holds the lock.
 */
static void pool_occupy(struct batch_pool *pool, bool is_bulk)
{
	pool->busy++;
	pool->bulk += is_bulk;
	if (!is_bulk || !pool->options.spare || pool->closing ||
	    pool->n_threads > pool->options.threads || pool->bulk < pool->running - pool->unready)
		return;
	if (pool_add_thread(pool))
		log_warning("pool_spare_not_started", "pool=%s", pool->options.name);
}

static void pool_release(struct batch_pool *pool, bool is_bulk)
{
	pool->busy--;
	pool->bulk -= is_bulk;
}

static bool pool_admits_urgent(const struct batch_pool *pool)
{
	return pool->busy - pool->bulk < pool->options.threads;
}

static bool pool_admits_bulk(const struct batch_pool *pool)
{
	return pool->busy < pool->options.threads;
}

/* 0, or why the item must not run. */
static int pool_given_up(const struct batch_pool *pool, const struct batch_item *item)
{
	if (clock_monotonic_ns() >= item->deadline_ns)
		return BM_EDEADLINE;
	if (pool->options.cancelled && pool->options.cancelled(pool->options.ctx, item))
		return BM_ECANCELLED;
	return 0;
}

/* Under the lock: an item that took so long, with those taken along, is over. */
static void pool_learn(struct batch_pool *pool, const struct batch_thread *thread, int64_t ns)
{
	queue_learn(&pool->queue, (ns + pool->joined_ns) / (int64_t)(1 + thread->taken));
	pool->joined_ns = 0;
}

/* When a thread that runs the item ought to be back at the latest. */
static int64_t thread_due(const struct batch_thread *thread, const struct batch_item *item)
{
	return item->deadline_ns < thread->limit_ns ? item->deadline_ns : thread->limit_ns;
}

/* Under the lock, let go of meanwhile. */
static void thread_run(struct batch_thread *thread, struct batch_item *item, int error)
{
	struct batch_pool *pool = thread->pool;
	const struct batch_pool_options *options = &pool->options;
	const bool is_bulk = item->priority == BATCH_BULK;
	int64_t began = clock_monotonic_ns();

	item->thread = thread;
	thread->taken = 0;
	thread_is_bulk = is_bulk;
	pool_occupy(pool, is_bulk);
	pthread_mutex_unlock(&pool->lock);
	if (!error)
		error = pool_given_up(pool, item);
	thread->limit_ns = clock_monotonic_ns() + options->item_ms * CLOCK_NS_PER_MS;
	pulse_expect(&thread->pulse, error ? clock_monotonic_ns() : thread_due(thread, item));
	if (error)
		options->drop(options->ctx, item, error);
	else
		options->run(options->ctx, thread->state, item);
	pthread_mutex_lock(&pool->lock);
	pool_release(pool, is_bulk);
	/* With a spare thread, no other item waits for bulk work, however long that takes. */
	if (!error && !(is_bulk && options->spare))
		pool_learn(pool, thread, clock_monotonic_ns() - began);
}

static bool pool_wants_any(const void *ctx, const struct batch_item *item)
{
	(void)ctx, (void)item;
	return true;
}

/* Under the lock, let go of meanwhile: takes out every item and drops it for this reason. */
static void pool_drop_all(struct batch_pool *pool, int error)
{
	struct batch_item *items[BATCH_PRIORITIES];

	for (int i = 0; i < BATCH_PRIORITIES; i++)
		items[i] = queue_select(&pool->queue, (enum batch_priority)i, SIZE_MAX,
					pool_wants_any, pool);
	pthread_mutex_unlock(&pool->lock);
	for (int i = 0; i < BATCH_PRIORITIES; i++) {
		for (struct batch_item *item = items[i], *next; item; item = next) {
			next = item->next;
			pool->options.drop(pool->options.ctx, item, error);
		}
	}
	pthread_mutex_lock(&pool->lock);
}

/* Under the lock: no thread can run an item now. */
static bool pool_is_unready(const struct batch_pool *pool)
{
	return pool->unready && pool->unready == pool->running;
}

/* Under the lock, held again on return. */
static void thread_pause(struct batch_thread *thread)
{
	struct batch_pool *pool = thread->pool;
	int64_t until = clock_monotonic_ns() + thread->pause_ns;
	struct timespec ts = {until / CLOCK_NS_PER_SEC, until % CLOCK_NS_PER_SEC};

	pulse_expect(&thread->pulse, until);
	/* The last to fail turns away what waits: elsewhere it may be served at once. */
	if (pool_is_unready(pool))
		pool_drop_all(pool, BM_ENOWORKER);
	while (!pool->closing && clock_monotonic_ns() < until)
		pthread_cond_clockwait(&pool->pause, &pool->lock, CLOCK_MONOTONIC, &ts);
}

/* Under the lock, let go of for the call. False after a failure and its pause. */
static bool thread_make_ready(struct batch_thread *thread)
{
	struct batch_pool *pool = thread->pool;
	int error;

	if (!pool->options.ready)
		return true;
	/* Getting ready may take long, and the wake-up for an item may have come here. */
	if (queue_length(&pool->queue))
		pthread_cond_signal(&pool->work);
	pthread_mutex_unlock(&pool->lock);
	pulse_expect(&thread->pulse,
		     clock_monotonic_ns() + pool->options.ready_ms * CLOCK_NS_PER_MS);
	error = pool->options.ready(pool->options.ctx, thread->state);
	pthread_mutex_lock(&pool->lock);
	if (!error) {
		pool->unready -= thread->pause_ns ? 1 : 0;
		thread->pause_ns = 0;
		return true;
	}
	if (thread->pause_ns) {
		if (thread->pause_ns < PAUSE_LAST_NS)
			thread->pause_ns *= 2;
	} else {
		thread->pause_ns = PAUSE_FIRST_NS;
		pool->unready++;
		log_warning("pool_thread_unready", "pool=%s thread=%u reason=%s",
			    pool->options.name, thread->index, bm_error_reason(error));
	}
	thread_pause(thread);
	return false;
}

/* Under the lock, let go of during the work. */
static void thread_join_crew(struct batch_thread *thread, struct crew_work *work)
{
	struct batch_pool *pool = thread->pool;
	const bool is_bulk = work->is_bulk;
	int64_t began = clock_monotonic_ns();

	pulse_expect(&thread->pulse, began + pool->options.item_ms * CLOCK_NS_PER_MS);
	pool_occupy(pool, is_bulk);
	crew_join(&pool->crew, work);
	pool_release(pool, is_bulk);
	if (!(is_bulk && pool->options.spare))
		pool->joined_ns += clock_monotonic_ns() - began;
}

/* Under the lock: until there may be something to do, or it is time for a sign of life. */
static void thread_wait(struct batch_thread *thread)
{
	struct batch_pool *pool = thread->pool;

	pulse_wait(&thread->pulse, &pool->work, &pool->lock, PULSE_IDLE_NS);
}

/* Returns the next item that may run now, or NULL. The caller holds the lock. */
static struct batch_item *pool_next_item(struct batch_pool *pool, int *error)
{
	if (queue_has_urgent(&pool->queue) ? !pool_admits_urgent(pool) : !pool_admits_bulk(pool))
		return NULL;
	return queue_pop(&pool->queue, clock_monotonic_ns(), error);
}

/* Under the lock, let go of while an item runs. */
static void thread_work(struct batch_thread *thread)
{
	struct batch_pool *pool = thread->pool;

	for (;;) {
		struct batch_item *item;
		struct crew_work *shared;
		int error = 0;

		if (!thread_make_ready(thread)) {
			if (pool->closing)
				return;
			continue;
		}
		item = pool_next_item(pool, &error);
		shared = !item && pool_admits_urgent(pool)
				 ? crew_find(&pool->crew, pool_admits_bulk(pool))
				 : NULL;
		if (shared) {
			thread_join_crew(thread, shared);
			continue;
		}
		if (!item) {
			if (pool->closing)
				return;
			thread_wait(thread);
			continue;
		}
		thread_run(thread, item, error);
	}
}

/* Under the lock: the last thread to leave answers for what it leaves behind. */
static void thread_leave(struct batch_thread *thread)
{
	struct batch_pool *pool = thread->pool;

	pool->unready -= thread->pause_ns ? 1 : 0;
	if (!--pool->running)
		pool_drop_all(pool, BM_EDRAIN);
}

static void *thread_main(void *arg)
{
	struct batch_thread *thread = arg;
	struct batch_pool *pool = thread->pool;
	const struct batch_pool_options *options = &pool->options;
	char name[16];
	int error = 0;

	snprintf(name, sizeof(name), "%.12s-%u", options->name, thread->index % 100);
	pthread_setname_np(pthread_self(), name);
	if (options->prompt)
		priority_prompt();
	if (options->start)
		error = options->start(options->ctx, thread->index, &thread->state);
	thread_own_state = thread->state;
	pthread_mutex_lock(&pool->lock);
	if (error && !pool->start_error)
		pool->start_error = error;
	pool->starting--;
	pool->running++;
	pthread_cond_signal(&pool->begun);
	if (!error)
		thread_work(thread);
	pulse_end(&thread->pulse);
	thread_leave(thread);
	pthread_mutex_unlock(&pool->lock);
	if (!error && options->stop)
		options->stop(options->ctx, thread->state);
	return NULL;
}

static void batch_free(struct batch_pool *pool)
{
	crew_deinit(&pool->crew);
	pthread_cond_destroy(&pool->begun);
	pthread_cond_destroy(&pool->pause);
	pthread_cond_destroy(&pool->work);
	pthread_mutex_destroy(&pool->lock);
	free(pool);
}

static struct batch_pool *batch_new(const struct batch_pool_options *options)
{
	struct batch_pool *pool =
		calloc(1, sizeof(*pool) + (options->threads + 1) * sizeof(pool->threads[0]));

	if (!pool)
		return NULL;
	pool->options = *options;
	queue_init(&pool->queue, options->capacity, options->wait_ms * CLOCK_NS_PER_MS);
	pthread_mutex_init(&pool->lock, NULL);
	pthread_cond_init(&pool->work, NULL);
	pthread_cond_init(&pool->begun, NULL);
	crew_init(&pool->crew, &pool->lock);
	pthread_cond_init(&pool->pause, NULL);
	return pool;
}

int batch_pool_open(const struct batch_pool_options *options, struct batch_pool **out)
{
	struct batch_pool *pool;
	int error;

	assert(options->threads && options->capacity && options->run && options->drop);
	pool = batch_new(options);
	if (!pool)
		return BM_ENOMEM;
	pthread_mutex_lock(&pool->lock);
	while (!pool->start_error && pool->n_threads < options->threads)
		pool->start_error = pool_add_thread(pool);
	while (pool->starting)
		pthread_cond_wait(&pool->begun, &pool->lock);
	error = pool->start_error;
	pthread_mutex_unlock(&pool->lock);
	if (error)
		batch_pool_close(pool);
	else
		*out = pool;
	return error;
}

void batch_pool_close(struct batch_pool *pool)
{
	pthread_mutex_lock(&pool->lock);
	pool->closing = true;
	pthread_cond_broadcast(&pool->work);
	pthread_cond_broadcast(&pool->pause);
	pthread_mutex_unlock(&pool->lock);
	for (unsigned i = 0; i < pool->n_threads; i++)
		pthread_join(pool->threads[i].id, NULL);
	batch_free(pool);
}

int batch_pool_submit(struct batch_pool *pool, struct batch_item *item)
{
	int error;

	assert(item->priority < BATCH_PRIORITIES);
	item->queued_ns = clock_monotonic_ns();
	pthread_mutex_lock(&pool->lock);
	if (pool->closing)
		error = BM_EDRAIN;
	else if (pool_is_unready(pool))
		error = BM_ENOWORKER;
	else
		error = queue_push(&pool->queue, item,
				   MIN(pool->running - pool->unready, pool->options.threads));
	pthread_mutex_unlock(&pool->lock);
	/* Under the lock, who wakes would run into it. */
	if (!error)
		pthread_cond_signal(&pool->work);
	return error;
}

/* What a leader takes along. */
struct company {
	const struct batch_pool *pool;
	const struct batch_item *leader;
	bool (*alike)(const struct batch_item *leader, const struct batch_item *item);
};

static bool company_wants(const void *ctx, const struct batch_item *item)
{
	const struct company *company = ctx;

	return !pool_given_up(company->pool, item) && company->alike(company->leader, item);
}

size_t batch_pool_take(struct batch_pool *pool, const struct batch_item *leader,
		       bool (*alike)(const struct batch_item *leader,
				     const struct batch_item *item),
		       struct batch_item **items, size_t max)
{
	const struct company company = {pool, leader, alike};
	struct batch_item *item;
	size_t n = 0;

	pthread_mutex_lock(&pool->lock);
	item = queue_select(&pool->queue, leader->priority, max, company_wants, &company);
	for (; item; item = item->next) {
		pulse_extend(&leader->thread->pulse, thread_due(leader->thread, item));
		items[n++] = item;
	}
	leader->thread->taken += n;
	pthread_mutex_unlock(&pool->lock);
	return n;
}

void batch_pool_share(struct batch_pool *pool, void (*part)(void *arg), void *arg)
{
	struct crew_work work = {.part = part, .arg = arg, .is_bulk = thread_is_bulk};

	pthread_mutex_lock(&pool->lock);
	crew_begin(&pool->crew, &work);
	if (pool->busy < pool->running)
		pthread_cond_broadcast(&pool->work);
	pthread_mutex_unlock(&pool->lock);
	part(arg);
	pthread_mutex_lock(&pool->lock);
	crew_end(&pool->crew, &work);
	pthread_mutex_unlock(&pool->lock);
}

void *batch_thread_state(void)
{
	return thread_own_state;
}

static uint32_t pool_late_ms(const struct batch_pool *pool)
{
	int64_t now = clock_monotonic_ns();
	uint32_t most = 0;

	for (unsigned i = 0; i < pool->n_threads; i++) {
		uint32_t late = pulse_late_ms(&pool->threads[i].pulse, now);

		most = late > most ? late : most;
	}
	return most;
}

void batch_pool_stat(struct batch_pool *pool, struct batch_stat *out)
{
	pthread_mutex_lock(&pool->lock);
	*out = (struct batch_stat){
		.waiting = queue_length(&pool->queue),
		.threads = pool->n_threads,
		.busy = pool->busy,
		.unready = pool->unready,
		.late_ms = pool_late_ms(pool),
	};
	pthread_mutex_unlock(&pool->lock);
}
