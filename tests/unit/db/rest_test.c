/* The share of its time that the reader of a snapshot works, on a clock that is played. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "store/db/rest.h"

#define STEP_NS (CLOCK_NS_PER_MS / 10)

static struct rest rest;
static size_t commit = 1000000;
static int64_t now_ns = CLOCK_NS_PER_SEC;

/* Plays ten seconds, and returns the per cent of work. */
static uint64_t work_beside(int64_t commits_a_second)
{
	const int64_t began_ns = now_ns;
	const size_t first = commit;
	int64_t worked_ns = 0;

	for (; now_ns - began_ns < 10 * CLOCK_NS_PER_SEC; worked_ns += STEP_NS) {
		now_ns += STEP_NS;
		commit =
			first + (size_t)((now_ns - began_ns) * commits_a_second / CLOCK_NS_PER_SEC);
		now_ns += rest_due_ns(&rest, commit, now_ns);
	}
	return (uint64_t)(100 * worked_ns / (now_ns - began_ns));
}

static void test_follows_the_load(void **state)
{
	(void)state;
	assert_int_equal(work_beside(0), 100);
	assert_in_range(work_beside(10), 95, 96);
	assert_in_range(work_beside(100), 59, 60);
	assert_int_equal(work_beside(5000), 33);
	assert_int_equal(work_beside(0), 99);
}

int main(void)
{
	const struct CMUnitTest tests[] = {cmocka_unit_test(test_follows_the_load)};

	return cmocka_run_group_tests_name("rest", tests, NULL, NULL);
}
