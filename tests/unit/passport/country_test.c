/* The countries of rules, as people write them. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "passport/rules.h"
#include "passport/states.h"

static void test_codes(void **state)
{
	static const char *const choices[] = {"soft", "hard", NULL};
	struct rules rules;
	char wrong[32];

	(void)state;
	assert_int_equal(rules_parse("UK=hard EL=hard GR=soft", choices, 0, &rules, wrong), 0);
	assert_int_equal(rules_for(&rules, "GB"), 1);
	assert_int_equal(rules_for(&rules, "GR"), 0);
	assert_int_equal(rules_for(&rules, "UA"), 0);
	assert_true(states_has_country("JP"));
	assert_false(states_has_country("JA"));
}

int main(void)
{
	const struct CMUnitTest tests[] = {cmocka_unit_test(test_codes)};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
