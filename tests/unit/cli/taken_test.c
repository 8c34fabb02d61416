/* The time of capture in EXIF data, whole and damaged. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <stdlib.h>

#include "cli/import/taken.h"

static const uint8_t exif[] = "Exif\0\0II*\0\x08\0\0\0"
			      "\x01\0\x69\x87\x04\0\x01\0\0\0\x16\0\0\0"
			      "\x02\0\x03\x90\x02\0\x14\0\0\0\x37\0\0\0"
			      "\x11\x90\x02\0\x07\0\0\0\x30\0\0\0"
			      "+08:00\0"
			      "2026:01:31 08:00:00";

static void test_cut_and_changed(void **state)
{
	const size_t whole = sizeof(exif) - 1;
	unsigned seed = 1;
	int64_t seconds;

	(void)state;
	assert_true(taken_at((struct bytes){exif, whole}, &seconds));
	assert_int_equal(seconds, 1769817600);
	for (size_t i = 0; i < 20000; i++) {
		const size_t len = 1 + i % whole;
		uint8_t *copy = memcpy(malloc(len), exif, len);

		assert_int_equal(taken_at((struct bytes){copy, len}, &seconds), len == whole);
		copy[(size_t)rand_r(&seed) % len] = (uint8_t)rand_r(&seed);
		if (taken_at((struct bytes){copy, len}, &seconds))
			assert_true(seconds >= -2209075200); /* 1900 */
		free(copy);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {cmocka_unit_test(test_cut_and_changed)};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
