/* When a follower of the audit log counts as stopped, and why. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "service/audit/feeds/feed_health.h"

static void test_silence(void **state)
{
	struct feed_health health = {0};

	(void)state;
	feed_health_note(&health, &(struct feed_call){.at_ms = 100000, .interval_ms = 5000});
	assert_null(feed_health_cause(&health, 140000));
	assert_string_equal(feed_health_cause(&health, 140001), "silent");
	feed_health_note(&health, &(struct feed_call){.at_ms = 200000});
	assert_null(feed_health_cause(&health, 500000));
	assert_string_equal(feed_health_cause(&health, 500001), "silent");
}

static void test_a_cursor_that_does_not_move(void **state)
{
	struct feed_call call = {.cursor = 7, .interval_ms = 5000, .has_entries = true};
	struct feed_health health = {0};

	(void)state;
	for (; call.at_ms <= 50000; call.at_ms += 10000)
		feed_health_note(&health, &call);
	assert_string_equal(feed_health_cause(&health, call.at_ms), "stuck");
	call.cursor++;
	feed_health_note(&health, &call);
	assert_null(feed_health_cause(&health, call.at_ms));
}

int main(void)
{
	const struct CMUnitTest tests[] = {cmocka_unit_test(test_silence),
					   cmocka_unit_test(test_a_cursor_that_does_not_move)};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
