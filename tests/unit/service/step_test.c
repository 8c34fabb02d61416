/* The step that follows from the count of a traveller's captures. */
#include "policy/step/step.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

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
	};

	return cmocka_run_group_tests_name("step", tests, NULL, NULL);
}
