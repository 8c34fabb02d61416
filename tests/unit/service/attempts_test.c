/* Counting attempts: the limit, the window, what is given back, and more names than there is room
 * for. */
#include "service/matching/standing/attempt_counts.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>
#include <string.h>

#include "base/clock.h"

#define LIMIT     3
#define WINDOW_MS 60000
#define SECOND    CLOCK_NS_PER_SEC

/* Any time will do; 1 is soon after a machine has started. */
#define BEGIN INT64_C(1)

static int setup(void **state)
{
	return attempt_counts_open((struct attempt_counts **)state);
}

static int teardown(void **state)
{
	attempt_counts_close(*state);
	return 0;
}

/* Names that compete for the same places. */
static const uint8_t *name_of(unsigned n)
{
	static uint8_t name[KEYS_PSEUDONYM_LEN];

	memset(name, 0xa5, sizeof(name));
	memcpy(name + 4, &n, sizeof(n));
	return name;
}

static uint32_t take(struct attempt_counts *attempts, unsigned n, int64_t now_ns)
{
	return attempt_counts_take(attempts, name_of(n), NULL, LIMIT, WINDOW_MS, now_ns);
}

static void take_all(struct attempt_counts *attempts, unsigned n, int64_t now_ns)
{
	for (int i = 0; i < LIMIT; i++)
		assert_int_equal(take(attempts, n, now_ns), 0);
}

static void test_limit_and_window(void **state)
{
	struct attempt_counts *attempts = *state;

	take_all(attempts, 1, BEGIN);
	assert_int_equal(take(attempts, 1, BEGIN), WINDOW_MS);
	assert_int_equal(take(attempts, 2, BEGIN), 0);
	assert_int_equal(take(attempts, 1, BEGIN + 59 * SECOND), 1000);
	assert_int_equal(take(attempts, 1, BEGIN + 60 * SECOND - 1), 1);
	take_all(attempts, 1, BEGIN + 60 * SECOND);
	assert_int_equal(take(attempts, 1, BEGIN + 61 * SECOND), 59000);
}

static void test_given_back_and_cleared(void **state)
{
	struct attempt_counts *attempts = *state;

	take_all(attempts, 1, BEGIN);
	attempt_counts_return(attempts, name_of(1), NULL);
	attempt_counts_return(attempts, name_of(2), NULL); /* nobody's */
	assert_int_equal(take(attempts, 1, BEGIN), 0);
	assert_true(take(attempts, 1, BEGIN) > 0);
	attempt_counts_clear(attempts, name_of(1));
	attempt_counts_return(attempts, name_of(1), NULL);
	take_all(attempts, 1, BEGIN);
	assert_true(take(attempts, 1, BEGIN) > 0);
}

/* No flood of other names brings attempts back, nor do matches among them. */
static void test_never_too_low(void **state)
{
	struct attempt_counts *attempts = *state;

	for (unsigned n = 1; n <= 8; n++)
		take_all(attempts, n, BEGIN);
	for (unsigned n = 9; n < 1000; n++) {
		assert_true(take(attempts, n, BEGIN + SECOND) > 0);
		attempt_counts_return(attempts, name_of(n), NULL);
		attempt_counts_clear(attempts, name_of(n));
	}
	for (unsigned n = 1; n <= 8; n++)
		assert_true(take(attempts, n, BEGIN + 2 * SECOND) > 0);
	/* Whoever took a place over waits no longer than a window of its own. */
	take_all(attempts, 2000, BEGIN + 62 * SECOND);
}

/* Those that other daemons count are no more than counted here, and no fewer. */
static void test_shared(void **state)
{
	struct attempt_counts *attempts = *state;

	assert_int_equal(take(attempts, 1, BEGIN), 0);
	assert_int_equal(attempt_counts_keep(attempts, name_of(1), NULL),
			 BEGIN + WINDOW_MS * CLOCK_NS_PER_MS);
	assert_int_equal(attempt_counts_keep(attempts, name_of(1), NULL), 0);
	attempt_counts_set_shared(attempts, name_of(1), LIMIT - 1, BEGIN + 5 * SECOND, BEGIN);
	assert_int_equal(take(attempts, 1, BEGIN), 0);
	assert_true(take(attempts, 1, BEGIN) > 0);
	attempt_counts_return(attempts, name_of(1), NULL);
	attempt_counts_return(attempts, name_of(1), NULL); /* not what others count */
	assert_int_equal(take(attempts, 1, BEGIN), 0);
	assert_true(take(attempts, 1, BEGIN) > 0);
	assert_true(attempt_counts_clear(attempts, name_of(1)));
	assert_false(attempt_counts_clear(attempts, name_of(1)));
	take_all(attempts, 1, BEGIN);
	/* One that begins elsewhere ends with its window. */
	attempt_counts_set_shared(attempts, name_of(2), LIMIT, BEGIN + 5 * SECOND, BEGIN);
	assert_int_equal(take(attempts, 2, BEGIN), 5000);
	take_all(attempts, 2, BEGIN + 5 * SECOND);
	attempt_counts_set_shared(attempts, name_of(3), 0, BEGIN + 5 * SECOND, BEGIN);
	take_all(attempts, 3, BEGIN);
}

static uint32_t take_for(struct attempt_counts *attempts, const uint8_t *request)
{
	return attempt_counts_take(attempts, name_of(1), request, 1, WINDOW_MS, BEGIN);
}

/* A repeat that is under way keeps the attempt, even if the first call is given up. */
static void test_repeats_share_an_attempt(void **state)
{
	static const uint8_t first[KEYS_PSEUDONYM_LEN] = {1}, other[KEYS_PSEUDONYM_LEN] = {2};
	struct attempt_counts *attempts = *state;

	for (int i = 0; i < 4; i++)
		assert_int_equal(take_for(attempts, first), 0);
	attempt_counts_return(attempts, name_of(1), first);
	assert_true(take_for(attempts, other) > 0);
	assert_true(attempt_counts_keep(attempts, name_of(1), first) > 0);
	assert_int_equal(attempt_counts_keep(attempts, name_of(1), first), 0);
	attempt_counts_return(attempts, name_of(1), first);
	assert_int_equal(attempt_counts_get(attempts, name_of(1)), 1);
	assert_true(take_for(attempts, other) > 0);
	/* Another node counts the request while it is under way here. */
	attempt_counts_clear(attempts, name_of(1));
	assert_int_equal(take_for(attempts, other), 0);
	attempt_counts_set_shared(attempts, other, 1, BEGIN + SECOND, BEGIN);
	attempt_counts_set_shared(attempts, name_of(1), 1, BEGIN + SECOND, BEGIN);
	assert_int_equal(attempt_counts_keep(attempts, name_of(1), other), 0);
	assert_int_equal(attempt_counts_get(attempts, name_of(1)), 1);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup_teardown(test_limit_and_window, setup, teardown),
		cmocka_unit_test_setup_teardown(test_given_back_and_cleared, setup, teardown),
		cmocka_unit_test_setup_teardown(test_never_too_low, setup, teardown),
		cmocka_unit_test_setup_teardown(test_shared, setup, teardown),
		cmocka_unit_test_setup_teardown(test_repeats_share_an_attempt, setup, teardown),
	};

	return cmocka_run_group_tests_name("attempts", tests, NULL, NULL);
}
