/* The order in which a pool serves, and whom it turns away: without threads, at times of our own.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "base/batch/queue.h"

#define MS      INT64_C(1000000)
#define WAIT_NS (100 * MS)

static struct batch_item item_of(enum batch_priority priority, uint64_t owner)
{
	return (struct batch_item){.priority = priority, .owner = owner};
}

static void assert_next(struct queue *queue, int64_t now_ns, const struct batch_item *expected,
			int expected_error)
{
	int error = 1;

	assert_ptr_equal(queue_pop(queue, now_ns, &error), expected);
	if (expected)
		assert_int_equal(error, expected_error);
}

/* A class taken empty and filled again keeps its order. */
static void test_classes_then_age(void **state)
{
	struct batch_item bulk = item_of(BATCH_BULK, 0), lane = item_of(BATCH_LANE, 0),
			  later = item_of(BATCH_LANE, 0);
	struct queue queue;

	(void)state;
	queue_init(&queue, 8, WAIT_NS);
	assert_next(&queue, 0, NULL, 0);
	for (int i = 0; i < 2; i++) {
		assert_int_equal(queue_push(&queue, &bulk, 1), 0);
		assert_int_equal(queue_push(&queue, &lane, 1), 0);
		assert_int_equal(queue_push(&queue, &later, 1), 0);
		assert_int_equal(queue_length(&queue), 3);
		assert_next(&queue, 0, &lane, 0);
		assert_next(&queue, 0, &later, 0);
		assert_next(&queue, 0, &bulk, 0);
		assert_int_equal(queue_length(&queue), 0);
	}
}

/* The turn goes on where it was: who was served comes behind who was not. */
static void test_turns_outlast_service(void **state)
{
	struct batch_item greedy[3], other = item_of(BATCH_KIOSK, 2);
	struct queue queue;

	(void)state;
	queue_init(&queue, 16, WAIT_NS);
	for (int i = 0; i < 3; i++) {
		greedy[i] = item_of(BATCH_KIOSK, 1);
		assert_int_equal(queue_push(&queue, &greedy[i], 1), 0);
	}
	assert_next(&queue, 0, &greedy[0], 0);
	assert_next(&queue, 0, &greedy[1], 0);
	assert_int_equal(queue_push(&queue, &other, 1), 0);
	assert_next(&queue, 0, &other, 0);
	assert_next(&queue, 0, &greedy[2], 0);
}

/* At 10 ms an item, one thread serves ten before the longest wait is over; two serve more. */
static void test_expected_wait(void **state)
{
	struct batch_item ahead[11], lane = item_of(BATCH_LANE, 0), bulk = item_of(BATCH_BULK, 0);
	struct queue queue;

	(void)state;
	queue_init(&queue, 64, WAIT_NS);
	for (int i = 0; i < 200; i++)
		queue_learn(&queue, 10 * MS + 10);
	for (int i = 0; i < 11; i++) {
		ahead[i] = item_of(BATCH_LANE, 0);
		assert_int_equal(queue_push(&queue, &ahead[i], 1), i < 10 ? 0 : BM_EBUSY);
	}
	assert_int_equal(queue_push(&queue, &lane, 2), 0);
	assert_int_equal(queue_push(&queue, &bulk, 1), 0);
	/* Nothing is known of the wait while no thread is ready. */
	assert_int_equal(queue_push(&queue, &ahead[10], 0), 0);
}

static void test_overtaken_too_long(void **state)
{
	struct batch_item kiosk = item_of(BATCH_KIOSK, 0), bulk = item_of(BATCH_BULK, 0),
			  lane = item_of(BATCH_LANE, 0);
	struct queue queue;

	(void)state;
	queue_init(&queue, 8, WAIT_NS);
	lane.queued_ns = WAIT_NS;
	assert_int_equal(queue_push(&queue, &bulk, 1), 0);
	assert_int_equal(queue_push(&queue, &kiosk, 1), 0);
	assert_int_equal(queue_push(&queue, &lane, 1), 0);
	assert_next(&queue, WAIT_NS + 1, &kiosk, BM_EBUSY);
	assert_next(&queue, WAIT_NS + 1, &lane, 0);
	assert_next(&queue, 9 * WAIT_NS, &bulk, 0);
}

static bool has_owner(const void *ctx, const struct batch_item *item)
{
	return item->owner == *(const uint64_t *)ctx;
}

/* What is left keeps its order, also when the last one was taken out and another one comes. */
static void test_select(void **state)
{
	struct batch_item items[5], another = item_of(BATCH_BULK, 0), *found;
	const uint64_t wanted = 7;
	struct queue queue;

	(void)state;
	queue_init(&queue, 8, WAIT_NS);
	for (int i = 0; i < 5; i++) {
		items[i] = item_of(BATCH_BULK, i % 2 ? 0 : wanted);
		assert_int_equal(queue_push(&queue, &items[i], 1), 0);
	}
	found = queue_select(&queue, BATCH_BULK, 2, has_owner, &wanted);
	assert_ptr_equal(found, &items[0]);
	assert_ptr_equal(found->next, &items[2]);
	assert_null(found->next->next);
	assert_null(queue_select(&queue, BATCH_LANE, 2, has_owner, &wanted));
	assert_ptr_equal(queue_select(&queue, BATCH_BULK, 9, has_owner, &wanted), &items[4]);
	assert_int_equal(queue_push(&queue, &another, 1), 0);
	assert_next(&queue, 0, &items[1], 0);
	assert_next(&queue, 0, &items[3], 0);
	assert_next(&queue, 0, &another, 0);
	assert_next(&queue, 0, NULL, 0);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_classes_then_age),
		cmocka_unit_test(test_turns_outlast_service),
		cmocka_unit_test(test_expected_wait),
		cmocka_unit_test(test_overtaken_too_long),
		cmocka_unit_test(test_select),
	};

	return cmocka_run_group_tests_name("queue", tests, NULL, NULL);
}
