/* Streams into memory: all of the text, or an error. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <stdlib.h>
#include <string.h>

#include "base/memstream.h"

static void test_nothing_is_an_empty_text(void **state)
{
	char *text = NULL;
	size_t len = 1;
	FILE *out = memstream_open(&text, &len);

	(void)state;
	assert_int_equal(fclose(out), 0);
	assert_string_equal(text, "");
	assert_int_equal(len, 0);
	free(text);
}

static void test_it_grows_and_begins_again(void **state)
{
	char *text = NULL;
	size_t len;
	FILE *out = memstream_open(&text, &len);

	(void)state;
	for (int i = 0; i < 10000; i++)
		fprintf(out, "%04d\n", i);
	assert_int_equal(ftell(out), 50000);
	assert_int_equal(fflush(out), 0);
	assert_int_equal(len, 50000);
	assert_string_equal(text + 49990, "9998\n9999\n");
	rewind(out);
	fputs("again", out);
	assert_int_equal(fclose(out), 0);
	assert_string_equal(text, "again");
	assert_int_equal(len, 5);
	free(text);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_nothing_is_an_empty_text),
		cmocka_unit_test(test_it_grows_and_begins_again),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
