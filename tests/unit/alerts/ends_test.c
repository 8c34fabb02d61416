#include <stdio.h>

#include "base/clock.h"
#include "watch/alerts/ends.h"

#define NOW (20000 * CLOCK_DAY_MS)

static void add(struct ends *list, enum ends_what what, const char *group, const char *name,
		int left, int lifetime)
{
	ends_add(list, &(struct ends_thing){what, group, name, NOW + left * CLOCK_DAY_MS,
					    lifetime * CLOCK_DAY_MS, false});
}

static void test_a_short_certificate_hides_none_that_is_due(void **state)
{
	static struct ends list = {.now_ms = NOW};

	(void)state;
	add(&list, ENDS_SERVER, NULL, "server", 3, 7);
	add(&list, ENDS_ENDPOINT, "lane", "weekly", 3, 7);
	add(&list, ENDS_ENDPOINT, "lane", "yearly", 44, 365);
	add(&list, ENDS_ENDPOINT, "lane", "daily", 1, 1);
	add(&list, ENDS_ENDPOINT, "lane", "long gone", -46, 365);
	ends_sort(&list);
	assert_string_equal(list.lines[0].name, "yearly");
	assert_int_equal(list.lines[0].due, 1);
	assert_int_equal(list.lines[0].count, 3);
	assert_int_equal(list.lines[1].due, 0);
}

static void test_a_full_list_loses_nothing(void **state)
{
	static struct ends list = {.now_ms = NOW};
	unsigned due = 0;
	char name[16];

	(void)state;
	for (int i = 0; i < 1000 * ENDS_KINDS; i++) {
		snprintf(name, sizeof(name), "%d", i);
		add(&list, (enum ends_what)(i / 1000), name, name, 31, 365);
	}
	assert_in_range(list.n, 1, ENDS_MAX);
	for (size_t i = 0; i < list.n; i++)
		due += list.lines[i].due;
	assert_int_equal(due, 1000 * ENDS_KINDS);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_a_short_certificate_hides_none_that_is_due),
		cmocka_unit_test(test_a_full_list_loses_nothing),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
