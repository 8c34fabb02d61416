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

#define DAY 1769817600 /* 2026-01-31 */

static int64_t parsed(const char *text, enum date_order order)
{
	int64_t seconds = 0;

	if (date_parse(text, order, &seconds))
		fail_msg("%s is refused", text);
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
		assert_int_equal(parsed(days[i], DATE_UNKNOWN), DAY);
	assert_int_equal(parsed("01.02.2026", DATE_UNKNOWN), DAY + 86400);
	assert_int_equal(parsed("1 Sept 2026", DATE_UNKNOWN), parsed("2026-09-01", DATE_UNKNOWN));
}

static void test_midnight(void **state)
{
	static const char *const texts[] = {"2026-01-31 00:00:00", "1/31/2026 12:00 AM",
					    "31.01.2026 0:00", "202601310000"};
	int64_t seconds;

	(void)state;
	assert_int_equal(setenv("TZ", "HKT-8", 1), 0);
	for (size_t i = 0; i < sizeof(texts) / sizeof(texts[0]); i++) {
		assert_int_equal(parsed(texts[i], DATE_UNKNOWN), DAY - 8 * 3600);
		assert_false(date_has_time(texts[i]));
		assert_int_equal(date_parse_cell(texts[i], DATE_UNKNOWN, true, &seconds),
				 DATE_GOOD);
		assert_int_equal(seconds, DAY);
	}
	assert_true(date_has_time("01/02/2026 00:01") && date_has_time("1/31/2026 12:00 PM"));
	assert_false(date_has_time("2026-01-31") || date_has_time("noon"));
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
		cmocka_unit_test(test_forms),
		cmocka_unit_test(test_midnight),
		cmocka_unit_test(test_faults),
		cmocka_unit_test(test_random_days),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
