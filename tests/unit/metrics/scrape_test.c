/* A scrape keeps each family in one piece, in whatever order its samples come. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <stdlib.h>
#include <string.h>

#include "watch/metrics/scrape.h"

/* Returns the page, for free. */
static char *page_of(struct scrape *scrape)
{
	char *text;
	size_t len;
	FILE *out = open_memstream(&text, &len);

	assert_non_null(out);
	assert_int_equal(scrape_close(scrape, out), 0);
	assert_int_equal(fclose(out), 0);
	return text;
}

static void test_a_family_stays_in_one_piece(void **state)
{
	struct scrape *scrape;
	char *text;

	(void)state;
	assert_int_equal(scrape_open(&scrape), 0);
	metric_cases(scrape, "gate", "open", 2);
	metric_draining(scrape, 1);
	metric_cases_time_used_ratio(scrape, "gate", 0.5);
	metric_cases(scrape, "desk", "claimed", 3);
	text = page_of(scrape);
	assert_non_null(strstr(text,
			       "\n# TYPE biomatch_cases gauge\n"
			       "biomatch_cases{purpose=\"gate\",state=\"open\"} 2\n"
			       "biomatch_cases{purpose=\"desk\",state=\"claimed\"} 3\n# HELP "));
	assert_non_null(strstr(text, "\n# TYPE biomatch_draining gauge\nbiomatch_draining 1\n"));
	free(text);
}

static void test_families_without_samples(void **state)
{
	struct scrape *scrape;
	char *text;

	(void)state;
	assert_int_equal(scrape_open(&scrape), 0);
	text = page_of(scrape);
	assert_non_null(strstr(text, "\n# TYPE biomatch_camera_differs gauge\n"));
	assert_null(strstr(text, "biomatch_draining"));
	assert_null(strstr(text, "biomatch_cases"));
	free(text);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_a_family_stays_in_one_piece),
		cmocka_unit_test(test_families_without_samples),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
