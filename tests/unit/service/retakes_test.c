/* The count of a traveller's captures, and the step that follows from it. */
#include "service/next/retakes.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include "policy/step/step.h"

#define PAUSE 100

static int setup(void **state)
{
	return retakes_open((struct retakes **)state);
}

static int teardown(void **state)
{
	retakes_close(*state);
	return 0;
}

/* Counts a try that fails, and returns its number. */
static unsigned miss(void **state, uint64_t former, uint64_t traveller, uint64_t capture,
		     int64_t now_ns)
{
	const struct retake try = {traveller, former, capture, now_ns, PAUSE};
	const unsigned number = retakes_number(*state, &try);

	retakes_count(*state, &try, number >= STEP_TRIES);
	return number;
}

static void test_a_repeat_keeps_its_number(void **state)
{
	static const unsigned captures[] = {1, 1, 2, 3, 3, 4}, numbers[] = {1, 1, 2, 3, 3, 1};

	for (size_t i = 0; i < sizeof(captures) / sizeof(*captures); i++)
		assert_int_equal(miss(state, 7, 7, captures[i], 1), numbers[i]);
}

static void test_a_pause_ends_the_count(void **state)
{
	assert_int_equal(miss(state, 7, 7, 1, 1), 1);
	assert_int_equal(miss(state, 7, 7, 2, PAUSE), 2);
	assert_int_equal(miss(state, 7, 7, 3, PAUSE + PAUSE), 1);
}

static void test_a_passage_continues_the_one_that_it_replaces(void **state)
{
	assert_int_equal(miss(state, 9, 1, 0, 1), 1);
	assert_int_equal(miss(state, 9, 2, 0, 1), 1);
	assert_int_equal(miss(state, 1, 3, 0, 1), 2);
	assert_int_equal(miss(state, 3, 4, 0, 1), 3);
}

static void test_nobody_inherits_a_count_in_a_full_table(void **state)
{
	for (uint64_t traveller = 1; traveller < 50000; traveller++)
		assert_int_equal(miss(state, traveller, traveller, 0, 1), 1);
}

/* The numbers include reasons that a later version may add. */
static void test_no_reason_passes_or_goes_on_for_ever(void **state)
{
	(void)state;
	for (Biomatch__V1__Reason reason = 0; reason < 64; reason++) {
		struct step_facts facts = {.reason = reason, .tries = 1, .attempts_left = 1};
		const struct step_choice first = step_decide(&facts);

		assert_int_not_equal(first.step, NEXT_STEP(GO_ON));
		assert_true(first.hint);
		assert_int_equal(first.attempts_left, first.step == NEXT_STEP(CAPTURE_AGAIN));
		facts.tries = STEP_TRIES;
		assert_int_equal(step_decide(&facts).step, NEXT_STEP(CALL_OFFICER));
		facts.has_case = true;
		assert_int_equal(step_decide(&facts).step, NEXT_STEP(WAIT_FOR_CASE));
		facts.is_document_untrusted = true;
		assert_int_equal(step_decide(&facts).step, NEXT_STEP(CALL_OFFICER));
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_no_reason_passes_or_goes_on_for_ever),
		cmocka_unit_test_setup_teardown(test_a_repeat_keeps_its_number, setup, teardown),
		cmocka_unit_test_setup_teardown(test_a_pause_ends_the_count, setup, teardown),
		cmocka_unit_test_setup_teardown(test_a_passage_continues_the_one_that_it_replaces,
						setup, teardown),
		cmocka_unit_test_setup_teardown(test_nobody_inherits_a_count_in_a_full_table, setup,
						teardown),
	};

	return cmocka_run_group_tests_name("retakes", tests, NULL, NULL);
}
