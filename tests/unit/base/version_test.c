#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "base/version.h"

static void test_peers_before_the_previous_release_are_too_old(void **state)
{
	(void)state;
	assert_true(version_is_too_old("0.1.0"));
	assert_true(version_is_too_old("1.6.0+git20270105.124054.1a3e8d9"));
	assert_false(version_is_too_old(VERSION_OLDEST_PEER));
	assert_false(version_is_too_old(VERSION_OLDEST_PEER "+git20270105.080000.1234567"));
	assert_false(version_is_too_old(bm_version));
	/* The parts are numbers, and not text. */
	assert_false(version_is_too_old("2.10.0"));
	assert_false(version_is_too_old("10.0.0"));
}

static void test_a_copy_ends_with_the_version(void **state)
{
	char out[VERSION_SIZE], endless[2 * VERSION_SIZE];

	(void)state;
	version_copy("1.5.0+git20270103.101500.ecd608f more", 37, out);
	assert_string_equal(out, "1.5.0+git20270103.101500.ecd608f");
	version_copy("1.5.0\"}", 7, out);
	assert_string_equal(out, "1.5.0");
	version_copy("1.5.0", 3, out);
	assert_string_equal(out, "1.5");
	memset(endless, '1', sizeof(endless));
	version_copy(endless, sizeof(endless), out);
	assert_int_equal(strlen(out), VERSION_SIZE - 1);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_peers_before_the_previous_release_are_too_old),
		cmocka_unit_test(test_a_copy_ends_with_the_version)};

	return cmocka_run_group_tests_name("version", tests, NULL, NULL);
}
