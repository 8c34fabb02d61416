#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "base/backoff.h"

static void test_grows_and_spreads(void **state)
{
	static const uint32_t least[] = {100, 200, 400, 500, 500};

	(void)state;
	for (unsigned failures = 0; failures < 5; failures++) {
		uint32_t low = UINT32_MAX, high = 0;

		for (int i = 0; i < 1000; i++) {
			const uint32_t ms = backoff_ms(100, 500, failures);

			low = ms < low ? ms : low;
			high = ms > high ? ms : high;
		}
		assert_in_range(low, least[failures], least[failures] * 11 / 10);
		assert_in_range(high, least[failures] * 14 / 10, least[failures] * 15 / 10);
	}
	assert_in_range(backoff_ms(100, 500, UINT32_MAX), 500, 750);
	assert_int_equal(backoff_jitter_ms(UINT32_MAX), UINT32_MAX);
	assert_int_equal(backoff_jitter_ms(0), 0);
}

int main(void)
{
	const struct CMUnitTest tests[] = {cmocka_unit_test(test_grows_and_spreads)};

	return cmocka_run_group_tests_name("backoff", tests, NULL, NULL);
}
