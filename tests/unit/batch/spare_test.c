/* Bulk work never gets the last thread of a pool, however many it has. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <pthread.h>

#include "base/batch/batch.h"
#include "base/clock.h"

#define ITEMS 6

static struct {
	pthread_mutex_t lock;
	pthread_cond_t changed;
	struct batch_pool *pool;
	bool shares, is_open;
	unsigned held, lanes; /* threads that bulk work has got; lane items that have run */
} b = {.lock = PTHREAD_MUTEX_INITIALIZER, .changed = PTHREAD_COND_INITIALIZER};

static void hold(void *arg)
{
	(void)arg;
	pthread_mutex_lock(&b.lock);
	b.held++;
	pthread_cond_broadcast(&b.changed);
	while (!b.is_open)
		pthread_cond_wait(&b.changed, &b.lock);
	pthread_mutex_unlock(&b.lock);
}

static void run(void *ctx, void *state, struct batch_item *item)
{
	(void)ctx, (void)state;
	if (item->priority == BATCH_BULK && b.shares) {
		batch_pool_share(b.pool, hold, NULL);
	} else if (item->priority == BATCH_BULK) {
		hold(NULL);
	} else {
		pthread_mutex_lock(&b.lock);
		b.lanes++;
		pthread_cond_broadcast(&b.changed);
		pthread_mutex_unlock(&b.lock);
	}
}

static void drop(void *ctx, struct batch_item *item, int error)
{
	(void)ctx, (void)item;
	fail_msg("an item was dropped: %d", error);
}

static void await(const unsigned *count, unsigned n)
{
	pthread_mutex_lock(&b.lock);
	while (*count < n)
		pthread_cond_wait(&b.changed, &b.lock);
	assert_int_equal(*count, n);
	pthread_mutex_unlock(&b.lock);
}

static void submit(struct batch_item *item, enum batch_priority priority)
{
	*item = (struct batch_item){.priority = priority, .deadline_ns = CLOCK_FOREVER};
	assert_int_equal(batch_pool_submit(b.pool, item), 0);
}

static void check(unsigned threads, bool shares)
{
	const struct batch_pool_options options = {.name = "test",
						   .threads = threads,
						   .capacity = ITEMS,
						   .wait_ms = 600000,
						   .spare = true,
						   .run = run,
						   .drop = drop};
	struct batch_item bulk[ITEMS], lanes[ITEMS];

	b.shares = shares;
	b.is_open = false;
	b.held = b.lanes = 0;
	assert_int_equal(batch_pool_open(&options, &b.pool), 0);
	for (int i = 0; i < (shares ? 1 : ITEMS); i++)
		submit(&bulk[i], BATCH_BULK);
	await(&b.held, threads);
	for (unsigned i = 0; i < ITEMS; i++) {
		submit(&lanes[i], i % 2 ? BATCH_LANE : BATCH_KIOSK);
		await(&b.lanes, i + 1);
	}
	await(&b.held, threads);
	pthread_mutex_lock(&b.lock);
	b.is_open = true;
	pthread_cond_broadcast(&b.changed);
	pthread_mutex_unlock(&b.lock);
	batch_pool_close(b.pool);
	assert_int_equal(b.held, shares ? threads : ITEMS);
}

static void test_beside_items(void **state)
{
	(void)state;
	for (unsigned threads = 1; threads <= 3; threads++)
		check(threads, false);
}

static void test_beside_shared_work(void **state)
{
	(void)state;
	for (unsigned threads = 1; threads <= 3; threads++)
		check(threads, true);
}

int main(void)
{
	const struct CMUnitTest tests[] = {cmocka_unit_test(test_beside_items),
					   cmocka_unit_test(test_beside_shared_work)};

	return cmocka_run_group_tests_name("spare", tests, NULL, NULL);
}
