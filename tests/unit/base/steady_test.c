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

static struct steady steady_at(int64_t ms)
{
	return (struct steady){.ms = ms, .machine_ms = ms};
}

static struct steady steady_restart(struct steady saved, int64_t machine_ms)
{
	return steady_advance(steady_resume(saved, machine_ms), 0, machine_ms);
}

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
		struct steady steady = steady_live(steady_at(now), &now, HOUR, wrongs[i]);
		const struct steady_times times = steady_judge(steady.ms, now + wrongs[i]);

		assert_true(times.leap_ms);
		assert_true(times.earliest_ms <= now);
		assert_true(times.likely_ms >= now && times.latest_ms >= now);
		steady = steady_live(steady, &now, MINUTE, 0);
		assert_int_equal(steady.ms, now);
		assert_int_equal(steady.believed_ms, 0);
	}
}

static void test_ten_years_of_nights_add_no_delay(void **state)
{
	(void)state;
	for (int64_t doubted = 0; doubted <= 5 * DAY; doubted += 5 * DAY) {
		int64_t now = BEGIN + doubted;
		struct steady steady = steady_restart(steady_at(BEGIN), now);

		for (int day = 1; day <= 2610; day++) {
			steady = steady_live(steady, &now, 10 * HOUR, 0);
			now += 14 * HOUR + (day % 5 ? 0 : 2 * DAY);
			steady = steady_restart(steady, now);
			assert_int_equal(steady.ms, now - doubted);
		}
		/* Those nights are no credit for a clock that goes far back. */
		assert_int_equal(steady_restart(steady, now - 10 * DAY).ms, now - doubted);
	}
}

static void test_no_restart_and_no_wait_ends_a_doubt(void **state)
{
	static const int64_t wrongs[] = {HOUR, 2 * DAY, 30 * DAY, -HOUR, -2 * DAY};

	(void)state;
	for (size_t i = 0; i < sizeof(wrongs) / sizeof(wrongs[0]); i++) {
		int64_t now = BEGIN;
		struct steady steady = steady_live(steady_at(now), &now, 40 * DAY, wrongs[i]);

		for (int64_t stop = 0; stop <= 3 * DAY; stop += 3 * DAY) {
			now += stop;
			steady = steady_restart(steady, now + wrongs[i]);
			assert_int_equal(steady.ms, now);
		}
		assert_int_equal(steady_restart(steady, now).ms, now);
	}
}

static void test_a_correction_takes_a_believed_stop_back(void **state)
{
	int64_t now = BEGIN;
	struct steady steady = steady_restart(steady_at(now), now + 4 * DAY);

	(void)state;
	assert_int_equal(steady_restart(steady_at(now), now + 4 * DAY + HOUR).ms, now);
	steady = steady_live(steady, &now, 20 * DAY, 4 * DAY);
	steady = steady_restart(steady, now + 4 * DAY);
	assert_int_equal(steady.ms, now + 4 * DAY);
	assert_int_equal(steady_restart(steady, now + HOUR).ms, now + HOUR);
	steady = steady_advance(steady, 0, now);
	assert_int_equal(steady.ms, now);
	assert_int_equal(steady_advance(steady, 0, now - HOUR).ms, now);
}

static void test_a_peer_undoes_a_stop_unless_another_has_agreed(void **state)
{
	const int64_t now = clock_machine_ms();

	(void)state;
	for (int is_backed = 0; is_backed <= 1; is_backed++) {
		steady_begin(steady_at(now - 3 * DAY), true);
		steady_tick();
		assert_true(!steady_read().leap_ms && clock_earliest_ms() < now - 2 * DAY);
		if (is_backed)
			steady_hear(now);
		steady_hear(now - 2 * DAY);
		assert_int_equal(steady_tick().ms > now - DAY, is_backed);
		assert_int_equal(clock_earliest_ms() > now - DAY, is_backed);
		assert_int_equal(!steady_read().leap_ms, is_backed);
	}
}

static void test_a_peer_undoes_a_false_correction(void **state)
{
	const int64_t now = clock_machine_ms();

	(void)state;
	steady_begin(steady_resume(steady_at(now - DAY), now + DAY), true);
	assert_true(steady_tick().ms < now + HOUR);
	steady_hear(now + DAY);
	assert_true(steady_tick().ms > now + HOUR && steady_read().leap_ms < 0);
}

static void test_a_far_clock_dates_records_only_after_a_call(void **state)
{
	const int64_t now = clock_machine_ms();

	(void)state;
	steady_begin(steady_at(now - 200 * DAY), false);
	assert_true(clock_wall_ms() < now - 199 * DAY);
	steady_witness();
	steady_begin(steady_tick(), false);
	assert_true(clock_wall_ms() >= now && clock_earliest_ms() < now - 199 * DAY);
}

static void test_small_steps_do_not_add_up(void **state)
{
	struct steady steady = steady_at(BEGIN);

	(void)state;
	for (int64_t second = 1; second <= 3600; second++)
		steady = steady_advance(steady, 1000, BEGIN + second * MINUTE);
	assert_in_range(steady.ms, BEGIN + HOUR, BEGIN + HOUR + MINUTE);
}

static void test_another_daemon_decides_only_between_the_two_times(void **state)
{
	const int64_t now = clock_machine_ms();

	(void)state;
	steady_begin(steady_at(now - 30 * DAY), true);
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
		cmocka_unit_test(test_ten_years_of_nights_add_no_delay),
		cmocka_unit_test(test_no_restart_and_no_wait_ends_a_doubt),
		cmocka_unit_test(test_a_correction_takes_a_believed_stop_back),
		cmocka_unit_test(test_a_peer_undoes_a_stop_unless_another_has_agreed),
		cmocka_unit_test(test_a_peer_undoes_a_false_correction),
		cmocka_unit_test(test_a_far_clock_dates_records_only_after_a_call),
		cmocka_unit_test(test_small_steps_do_not_add_up),
		cmocka_unit_test(test_another_daemon_decides_only_between_the_two_times),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
