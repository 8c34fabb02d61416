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

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_a_busy_address_waits),
	};

	return cmocka_run_group_tests_name("turns", tests, NULL, NULL);
}
