/* Which form of an answer the header Accept asks for. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <stdlib.h>
#include <string.h>

#include "gateway/osia/accept.h"

static void test_weights(void **state)
{
	static const char *const csv[] = {"text/csv",
					  "TEXT/CSV; charset=utf-8",
					  "text/csv, application/json",
					  "application/json;q=0.5, text/csv",
					  "*/*;q=0.1,text/*",
					  NULL};
	static const char *const json[] = {"",
					   "*/*",
					   "application/json, text/csv",
					   "text/csv;q=0",
					   "text/csv; a=b; q=0.5, */*",
					   "text/csvx",
					   NULL};

	(void)state;
	for (size_t i = 0; csv[i]; i++)
		assert_true(accept_prefers_csv(csv[i]));
	for (size_t i = 0; json[i]; i++)
		assert_false(accept_prefers_csv(json[i]));
}

/* Whatever follows, the first mention of each type decides. */
static void test_any_tail(void **state)
{
	static const char *const parts[] = {",", ";",   " ",        "q=", "0",
					    "1", "nan", "text/csv", "*/*"};
	unsigned seed = 1;

	(void)state;
	for (int i = 0; i < 5000; i++) {
		char header[256] = "text/csv;q=0,";

		for (int n = rand_r(&seed) % 16; n; n--)
			strcat(header, parts[rand_r(&seed) % 9]);
		assert_false(accept_prefers_csv(header));
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_weights),
		cmocka_unit_test(test_any_tail),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
