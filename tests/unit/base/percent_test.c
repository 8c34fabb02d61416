/* Percent-encoding. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "base/percent.h"

static void test_encodes(void **state)
{
	char out[64];

	(void)state;
	assert_int_equal(*percent_encode(bytes_of_text("a/b ~?%\n\xc3\x84"), PERCENT_PATH, out), 0);
	assert_string_equal(out, "a/b%20~%3F%25%0A%C3%84");
}

static void test_decodes(void **state)
{
	static const struct {
		const char *text, *plain;
		int error;
	} cases[] = {
		{"a%2fb%2F", "a/b/", 0},       {"%2541", "%41", 0},
		{"%zz%41", "%zzA", BM_EINVAL}, {"a%4", "a%4", BM_EINVAL},
		{"%00", "%00", BM_EINVAL},     {"12345678", "1234567", BM_EINVAL},
	};
	char out[8];
	size_t len;

	(void)state;
	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		len = sizeof(out);
		assert_int_equal(percent_decode(bytes_of_text(cases[i].text), false, out, &len),
				 cases[i].error);
		assert_string_equal(out, cases[i].plain);
	}
	len = sizeof(out);
	assert_int_equal(percent_decode(bytes_of_text("%00a"), true, out, &len), 0);
	assert_int_equal(len, 2);
	assert_memory_equal(out, "\0a", 3);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_encodes),
		cmocka_unit_test(test_decodes),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
