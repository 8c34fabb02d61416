/* Texts that look the same, and mistyped names. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "base/text/spelling.h"

static void test_odd_spellings(void **state)
{
	static const char *const cases[][3] = {
		{"HK1\r", "HK1", "a carriage return (U+000D) at its end"},
		{"HK1 ", "HK1", "a space (U+0020) at its end"},
		{"\tHK1", "HK1", "a tab (U+0009) at its start"},
		{"HK\u00a01", "HK 1", "write an ordinary space"},
		{"\ufeffHK1", "HK1", "byte order mark"},
		{"HK\u200b1", "HK1", "invisible"},
		{"Peru\u0301", "Per\u00fa", "NFC"},
		{"ＨＫ１", "HK1", "full-width"},
		{"九龍 塘 ", "九龍 塘", "space"},
		{"\u0645\u200c\u062e\n", "\u0645\u200c\u062e", "line feed"},
	};
	char plain[32], cause[SPELLING_CAUSE_LEN];

	(void)state;
	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		assert_true(spelling_is_odd(cases[i][0], cause));
		assert_non_null(strstr(cause, cases[i][2]));
		assert_int_equal(spelling_plain(cases[i][0], plain, sizeof(plain)), 0);
		assert_string_equal(plain, cases[i][1]);
	}
	assert_int_equal(spelling_plain("M\xfcller", plain, sizeof(plain)), BM_EINVAL);
	assert_int_equal(spelling_plain("four", plain, 4), BM_EINVAL);
	assert_int_equal(spelling_plain("九", plain, 4), 0);
}

static void test_odd_means_not_plain(void **state)
{
	static const char *const parts[] = {"a",      " ",  "\r", "\u0301", "\u200d",
					    "\u200b", "Ａ", "九", "\u3000"};
	unsigned seed = 1;

	(void)state;
	for (int i = 0; i < 20000; i++) {
		char text[32] = "", plain[32], cause[SPELLING_CAUSE_LEN];

		for (int n = rand_r(&seed) % 8; n; n--)
			strcat(text, parts[rand_r(&seed) % 9]);
		assert_int_equal(spelling_plain(text, plain, sizeof(plain)), 0);
		assert_int_equal(spelling_is_odd(text, cause), strcmp(text, plain) != 0);
		assert_false(spelling_is_odd(plain, cause));
	}
}

static void test_names(void **state)
{
	static const char *const names[] = {"lo-wu-2", "lo-wu", "zürich", "REFUSED", NULL};

	(void)state;
	assert_string_equal(spelling_nearest("Lo Wu", names), "lo-wu");
	assert_string_equal(spelling_nearest("ZÜRICH", names), "zürich");
	assert_string_equal(spelling_nearest("refusd", names), "REFUSED");
	assert_null(spelling_nearest("airport", names));
	assert_false(spelling_alike("gate-1", "gate-2"));
	assert_false(spelling_alike("#", ""));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_odd_spellings),
		cmocka_unit_test(test_odd_means_not_plain),
		cmocka_unit_test(test_names),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
