/* What a verdict says of the recognisability check, and how a pack's version is derived. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <stdlib.h>
#include <string.h>

#include "base/memstream.h"
#include "tools/calibrate/gate.h"

static void assert_says(const struct gate_total *total, const char *part)
{
	char *text = NULL;
	size_t len;
	FILE *to = memstream_open(&text, &len);

	assert_non_null(to);
	gate_print_total(to, total);
	assert_int_equal(fclose(to), 0);
	if (!strstr(text, part))
		fail_msg("\"%s\" is not in: %s", part, text);
	free(text);
}

static void judges_all_faults_together(void **state)
{
	static const char *const faults[] = {"a", "b", "c", "d", "e", "f"};
	struct gate_total total = {.target = 1e-4};

	(void)state;
	gate_add_to_total(&total, "none", 0, 1000);
	assert_says(&total, "Too few pairs");
	gate_add_to_total(&total, "rare", 1, 39000);
	assert_says(&total, "check met its target, an FMR of 1e-04.\n");
	assert_false(gate_missed_target(&total));
	for (size_t i = 0; i < 6; i++)
		gate_add_to_total(&total, faults[i], 2 + i * 5 % 6, 10000);
	assert_true(gate_missed_target(&total));
	assert_says(&total, "missed its target, an FMR of 1e-04, by 2.8 times");
	assert_says(&total, "in 28 of 100000 pairs");
	assert_says(&total,
		    ": b (7 of 10000), c (6 of 10000), d (5 of 10000), e (4 of 10000), f (3 of "
		    "10000).\n");
}

#define MANIFEST(head, version, source, margin, id)                                                \
	head "\nversion: \"" version "\"\ncrowds:\n  - source: " source "\n    margin: " margin    \
	     "\ncalibration:\n  id: " id "\n"

static void derives_the_version(void **state)
{
	char first[] = MANIFEST(VERSION_HEAD, VERSION_NONE, "a", "0.1", "p-" VERSION_NONE);
	char renamed[] = MANIFEST(VERSION_HEAD, "1234abcd", "b", "0.1", "own-id");
	char changed[] = MANIFEST(VERSION_HEAD, VERSION_NONE, "a", "0.2", "p-" VERSION_NONE);
	char by_hand[] = MANIFEST("# Ours.", "20260101", "a", "0.1", "p-20260101");
	const size_t at = strlen(VERSION_HEAD "\nversion: \""), len = strlen(VERSION_NONE);

	(void)state;
	assert_int_equal(version_renew(first) | version_renew(renamed) | version_renew(changed) |
				 version_renew(by_hand),
			 0);
	assert_memory_equal(first + at, renamed + at, len);
	assert_memory_not_equal(first + at, changed + at, len);
	assert_memory_equal(first + at, strstr(first, "id: p-") + 6, len);
	assert_non_null(strstr(renamed, "id: own-id\n"));
	assert_string_equal(by_hand, MANIFEST("# Ours.", "20260101", "a", "0.1", "p-20260101"));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(judges_all_faults_together),
		cmocka_unit_test(derives_the_version),
	};

	return cmocka_run_group_tests_name("verdict", tests, NULL, NULL);
}
