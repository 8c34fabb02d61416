#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "base/clock.h"
#include "base/priority.h"

static void test_makes_way_for_a_claim(void **state)
{
	const int64_t began_ns = clock_monotonic_ns(),
		      until_ns = clock_thread_ns() + 2 * CLOCK_NS_PER_MS;

	(void)state;
	priority_defer();
	priority_claim(CLOCK_FOREVER);
	while (clock_thread_ns() < until_ns)
		priority_offer();
	priority_offer();
	assert_true(clock_monotonic_ns() - began_ns >= 100 * CLOCK_NS_PER_MS);
}

int main(void)
{
	const struct CMUnitTest tests[] = {cmocka_unit_test(test_makes_way_for_a_claim)};

	return cmocka_run_group_tests_name("defer", tests, NULL, NULL);
}
