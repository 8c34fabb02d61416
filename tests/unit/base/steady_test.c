#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "base/steady.h"

#define MINUTE INT64_C(60000)
#define HOUR   (60 * MINUTE)
#define DAY    CLOCK_DAY_MS
#define BEGIN  (20000 * DAY)

/* Lets this much time pass under a clock that is wrong by so much. */
static struct steady steady_live(struct steady steady, int64_t *now, int64_t span, int64_t wrong)
{
	for (const int64_t end = *now + span; *now < end;) {
		*now += MINUTE;
		steady = steady_advance(steady, MINUTE, *now + wrong);
	}
	return steady;
}

static void test_an_hour_of_a_wrong_clock_leaves_nothing(void **state)
{
	static const int64_t wrongs[] = {8 * HOUR,  31 * DAY,  200 * DAY,  3650 * DAY,
					 -8 * HOUR, -31 * DAY, -3650 * DAY};

	(void)state;
	for (size_t i = 0; i < sizeof(wrongs) / sizeof(wrongs[0]); i++) {
		int64_t now = BEGIN;
		struct steady steady = steady_live((struct steady){now, 0}, &now, HOUR, wrongs[i]);
		const struct steady_times times = steady_judge(steady.ms, now + wrongs[i]);

		assert_true(times.leap_ms);
		assert_true(times.earliest_ms <= now + HOUR);
		assert_true(times.likely_ms >= now && times.latest_ms >= now);
		steady = steady_live(steady, &now, MINUTE, 0);
		assert_int_equal(steady.ms, now);
		assert_int_equal(steady.gained_ms, 0);
	}
}

static void test_a_month_off_is_made_up_in_a_month(void **state)
{
	int64_t now = BEGIN + 30 * DAY;
	struct steady steady = steady_live((struct steady){BEGIN, 0}, &now, 15 * DAY, 0);

	(void)state;
	assert_int_equal(steady_judge(steady.ms, now).earliest_ms, BEGIN + 30 * DAY);
	assert_int_equal(steady_judge(steady.ms, now).likely_ms, now);
	steady = steady_live(steady, &now, 15 * DAY, 0);
	assert_int_equal(steady.ms, now);
	/* That month is no credit for a clock that goes back later. */
	steady = steady_live(steady, &now, HOUR, -10 * DAY);
	assert_int_equal(steady.ms, now);
}

static void test_small_steps_do_not_add_up(void **state)
{
	struct steady steady = {BEGIN, 0};

	(void)state;
	for (int64_t second = 1; second <= 3600; second++)
		steady = steady_advance(steady, 1000, BEGIN + second * MINUTE);
	assert_int_equal(steady.ms, BEGIN + 2 * HOUR);
}

static void test_another_daemon_decides_only_between_the_two_times(void **state)
{
	const int64_t now = clock_machine_ms();

	(void)state;
	steady_begin((struct steady){now - 30 * DAY, 0});
	assert_int_equal(steady_vouch(), 0);
	steady_hear(now + 200 * DAY);
	assert_true(steady_tick().ms < now - 29 * DAY && clock_earliest_ms() < now - 29 * DAY);
	steady_hear(now);
	assert_true(steady_tick().ms >= now && steady_vouch() >= now);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_an_hour_of_a_wrong_clock_leaves_nothing),
		cmocka_unit_test(test_a_month_off_is_made_up_in_a_month),
		cmocka_unit_test(test_small_steps_do_not_add_up),
		cmocka_unit_test(test_another_daemon_decides_only_between_the_two_times),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
