/* Who may shake hands before whom. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "net/handshake_turns.h"

static void test_a_busy_address_waits(void **state)
{
	static struct net_turns turns;
	int64_t now = 1000 * CLOCK_NS_PER_SEC;

	(void)state;
	for (int i = 0; i < TURNS_BURST; i++)
		assert_true(net_turns_take(&turns, 1, now));
	for (int i = 0; i < 1000; i++)
		assert_false(net_turns_take(&turns, 1, now));
	assert_true(net_turns_take(&turns, 2, now));
	/* What it was refused does not count against it. */
	now += TURNS_EVERY_NS;
	assert_true(net_turns_take(&turns, 1, now));
	assert_false(net_turns_take(&turns, 1, now));
	now += 3600 * CLOCK_NS_PER_SEC;
	for (int i = 0; i < TURNS_BURST; i++)
		assert_true(net_turns_take(&turns, 1, now));
	assert_false(net_turns_take(&turns, 1, now));
}

static void test_order(void **state)
{
	static struct net_turns turns;
	struct net_turn answered = {0}, older = {0}, gone = {0}, newer = {0};
	struct net_turn busy_answered = {.is_behind = true}, busy = {.is_behind = true};

	(void)state;
	net_turns_add(&turns, &answered, true);
	net_turns_add(&turns, &older, false);
	net_turns_add(&turns, &gone, false);
	net_turns_add(&turns, &newer, false);
	net_turns_add(&turns, &busy_answered, true);
	net_turns_add(&turns, &busy, false);
	net_turns_remove(&gone);
	assert_ptr_equal(net_turns_next(&turns), &answered);
	net_turns_remove(&answered);
	assert_ptr_equal(net_turns_next(&turns), &newer);
	assert_ptr_equal(net_turns_next(&turns), &older);
	assert_ptr_equal(net_turns_next(&turns), &busy_answered);
	assert_ptr_equal(net_turns_next(&turns), &busy);
	assert_null(net_turns_next(&turns));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_a_busy_address_waits),
		cmocka_unit_test(test_order),
	};

	return cmocka_run_group_tests_name("turns", tests, NULL, NULL);
}
