/* Dates as offices write them. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "base/text/date.h"

#define DAY  1769817600 /* 2026-01-31 */
#define EAST (8 * 3600)

static int64_t parsed(const char *text, enum date_order order)
{
	int64_t seconds = 0;

	if (date_parse(text, order, &seconds))
		fail_msg("%s is refused", text);
	return seconds;
}

static int64_t parsed_as(const char *text, enum date_edge edge)
{
	int64_t seconds = 0;

	assert_int_equal(date_parse_as(text, DATE_UNKNOWN, edge, &seconds), DATE_GOOD);
	return seconds;
}

static void test_forms(void **state)
{
	static const char *const days[] = {"2026-01-31",
					   "2026/1/31",
					   "20260131",
					   "31.01.2026",
					   "31. 1. 2026",
					   "31/01/2026",
					   "1/31/2026",
					   "31-Jan-2026",
					   "January 31st, 2026",
					   "Jan. 31, 2026",
					   "2026-Jan-31",
					   "31JAN2026",
					   "2026年1月31日",
					   "2026. 1. 31.",
					   "2026:01:31 08:00:00",
					   "2026-01-30T19:00:00.000-05:00",
					   "1/30/2026 11:00 PM GMT-01",
					   "20260131080000",
					   "202601310800",
					   "20260130T230000-0100",
					   "2026/1/31 上午 08:00:00",
					   "2026/1/30 下午 11:00:00 GMT-01",
					   "2026-01-31T08:00:00,123456789+08:00",
					   "2026-01-31T00:00:00Z"};

	(void)state;
	assert_int_equal(setenv("TZ", "HKT-8", 1), 0);
	for (size_t i = 0; i < sizeof(days) / sizeof(days[0]); i++)
		assert_int_equal(parsed(days[i], DATE_UNKNOWN),
				 date_has_time(days[i]) || strchr(days[i], 'Z') ? DAY : DAY - EAST);
	assert_int_equal(parsed("01.02.2026", DATE_UNKNOWN), DAY - EAST + 86400);
	assert_int_equal(parsed("1 Sept 2026", DATE_UNKNOWN), parsed("2026-09-01", DATE_UNKNOWN));
}

static void test_midnight(void **state)
{
	static const char *const texts[] = {"2026-01-31 00:00:00", "1/31/2026 12:00 AM",
					    "31.01.2026 0:00", "202601310000"};

	(void)state;
	assert_int_equal(setenv("TZ", "HKT-8", 1), 0);
	for (size_t i = 0; i < sizeof(texts) / sizeof(texts[0]); i++) {
		assert_int_equal(parsed(texts[i], DATE_UNKNOWN), DAY - 8 * 3600);
		assert_false(date_has_time(texts[i]));
		assert_int_equal(parsed_as(texts[i], DATE_END), DAY - EAST);
		assert_int_equal(parsed_as(texts[i], DATE_END_AMONG_DAYS), DAY - EAST + 86399);
	}
	assert_int_equal(parsed_as("2026-01-31T00:00Z", DATE_END_AMONG_DAYS), DAY);
	assert_true(date_has_time("01/02/2026 00:01") && date_has_time("1/31/2026 12:00 PM"));
	assert_false(date_has_time("2026-01-31") || date_has_time("noon"));
}

static void test_a_day_is_local(void **state)
{
	/* The clocks of Havana skip a midnight in spring, and repeat one in autumn. */
	static const char berlin[] = "CET-1CEST,M3.5.0,M10.5.0/3",
			  havana[] = "CST5CDT,M3.2.0/0,M11.1.0/1",
			  santiago[] = "CLT4CLST,M9.1.6/24,M4.1.6/24";
	static const struct {
		const char *zone, *day, *begins;
		int hours;
	} days[] = {
		{"UTC0", "2026-01-31", "2026-01-31T00:00Z", 24},
		{"HKT-8", "2026-01-31", "2026-01-30T16:00Z", 24},
		{"LINT-14", "2026-01-31", "2026-01-30T10:00Z", 24},
		{"HST10", "2026-12-31", "2026-12-31T10:00Z", 24},
		{berlin, "2026-03-29", "2026-03-28T23:00Z", 23},
		{berlin, "2026-10-25", "2026-10-24T22:00Z", 25},
		{havana, "2026-03-07", "2026-03-07T05:00Z", 24},
		{havana, "2026-03-08", "2026-03-08T05:00Z", 23},
		{havana, "2026-10-31", "2026-10-31T04:00Z", 24},
		{havana, "2026-11-01", "2026-11-01T04:00Z", 25},
		{santiago, "2026-04-04", "2026-04-04T03:00Z", 25},
	};

	(void)state;
	for (size_t i = 0; i < sizeof(days) / sizeof(days[0]); i++) {
		const int64_t begins = parsed(days[i].begins, DATE_UNKNOWN);

		assert_int_equal(setenv("TZ", days[i].zone, 1), 0);
		assert_int_equal(parsed(days[i].day, DATE_UNKNOWN), begins);
		assert_int_equal(parsed_as(days[i].day, DATE_END),
				 begins + days[i].hours * 3600 - 1);
		assert_true(date_is_filler(parsed_as("1900-01-01", DATE_END)));
		assert_true(date_is_filler(parsed_as("1970-01-01", DATE_END)));
		assert_false(date_is_filler(parsed("1969-12-31", DATE_UNKNOWN)));
		assert_false(date_is_filler(parsed("1970-01-02", DATE_UNKNOWN)));
		assert_true(parsed_as("9999-12-31", DATE_END) <=
			    parsed("9999-12-31T23:59:59Z", DATE_UNKNOWN));
	}
}

static void test_faults(void **state)
{
	static const struct {
		const char *text;
		enum date_order order;
		enum date_fault fault;
	} cases[] = {
		{"01/02/2026", DATE_UNKNOWN, DATE_AMBIGUOUS},
		{"01/02/2026", DATE_MIXED, DATE_AMBIGUOUS},
		{"01.02.2026", DATE_MONTH_FIRST, DATE_AMBIGUOUS},
		{"31-12-26", DATE_UNKNOWN, DATE_SHORT_YEAR},
		{"31.06.2026", DATE_UNKNOWN, DATE_NO_SUCH_DAY},
		{"1/31/2026", DATE_DAY_FIRST, DATE_NO_SUCH_DAY},
		{"0026-01-31", DATE_UNKNOWN, DATE_NO_SUCH_DAY},
		{"2026-13-01", DATE_UNKNOWN, DATE_NO_SUCH_DAY},
		{"2026131", DATE_UNKNOWN, DATE_MALFORMED},
		{"2026-01-31 13:4", DATE_UNKNOWN, DATE_MALFORMED},
		{"202601310860", DATE_UNKNOWN, DATE_MALFORMED},
		{"46053", DATE_UNKNOWN, DATE_MALFORMED},
		{"1 jui 2026", DATE_UNKNOWN, DATE_MALFORMED},
		{"2026-01-31 25:00", DATE_UNKNOWN, DATE_MALFORMED},
		{"2026-01-31 10:00 EST", DATE_UNKNOWN, DATE_MALFORMED},
		{"", DATE_UNKNOWN, DATE_MALFORMED},
	};
	int64_t seconds;

	(void)state;
	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++)
		assert_int_equal(date_parse(cases[i].text, cases[i].order, &seconds),
				 cases[i].fault);
}

static void test_random_days(void **state)
{
	unsigned seed = 1;

	(void)state;
	assert_int_equal(setenv("TZ", "UTC0", 1), 0);
	for (int i = 0; i < 5000; i++) {
		const time_t day = (time_t)(rand_r(&seed) % 50000 - 25000) * 86400;
		const struct tm tm = *gmtime(&day);
		int64_t seconds;
		char text[32];

		strftime(text, sizeof(text), "%d %B %Y", &tm);
		assert_int_equal(parsed(text, DATE_MONTH_FIRST), day);
		strftime(text, sizeof(text), "%m/%d/%Y", &tm);
		assert_int_equal(parsed(text, DATE_MONTH_FIRST), day);
		assert_int_equal(date_order_of(text),
				 tm.tm_mday > 12 ? DATE_MONTH_FIRST : DATE_UNKNOWN);
		assert_true(date_parse(text, DATE_UNKNOWN, &seconds) == DATE_AMBIGUOUS ||
			    seconds == day);
		text[rand_r(&seed) % 10] = (char)(128 + rand_r(&seed) % 128);
		assert_int_equal(date_parse(text, DATE_UNKNOWN, &seconds), DATE_MALFORMED);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_forms),          cmocka_unit_test(test_midnight),
		cmocka_unit_test(test_a_day_is_local), cmocka_unit_test(test_faults),
		cmocka_unit_test(test_random_days),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
