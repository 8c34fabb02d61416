/* Ids that a spreadsheet has changed, and lists that only look so. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <stdio.h>
#include <string.h>

#include "cli/core/subject_damage.h"

struct row {
	const char *path, *id;
	const char *cause; /* NULL if the row passes */
};

static void check_list(const struct row *rows, size_t n)
{
	struct subject_damage list = {0};
	char message[256];

	for (size_t i = 0; i < n; i++)
		subject_damage_survey(&list, rows[i].id, rows[i].path);
	for (size_t i = 0; i < n; i++) {
		const bool is_found = subject_damage_find(&list, rows[i].id, rows[i].path, message,
							  sizeof(message));

		if (is_found != (rows[i].cause != NULL) ||
		    (is_found && !strstr(message, rows[i].cause)))
			fail_msg("%s,%s: %s", rows[i].path, rows[i].id,
				 is_found ? message : "passes");
	}
}

#define CHECK_LIST(...)                                                                            \
	check_list((const struct row[]){__VA_ARGS__},                                              \
		   sizeof((const struct row[]){__VA_ARGS__}) / sizeof(struct row))

static void test_single_rows(void **state)
{
	static const struct row rows[] = {
		{"000123.jpg", "123", "zeros"},
		{"000123.jpg", "0123", "zeros"},
		{"C:\\staff\\000123\\01.JPG", "123", "zeros"},
		{"emp_000123-front.jpg", "123", "zeros"},
		{"110105199001011234.jpg", "110105199001011000", "rounded"},
		{"110105199001011234.jpg", "110105199001011232", "rounded"},
		{"123456789012.jpg", "123457000000", "rounded"},
		{"12E3.jpg", "12000", "number"},
		{"1.10.jpg", "1.1", "number"},
		{"+85291234567.jpg", "85291234567", "number"},
		{"1-2.jpg", "02-Jan", "date"},
		{"1-2.jpg", "1/2/2026", "date"},
		{"1-2.jpg", "46024", "date"},
		{"3-4-5/a.jpg", "03.04.2005", "date"},
		{"2024-01-05.jpg", "1/5/2024", "date"},
		{"MARCH1.jpg", "2026-03-01", "date"},
		{"0001.jpg", "1-Mar", "date"},
		{"0001.jpg", "Dec-24", "date"},
		{"", "1月2日", "date"},
		{"", "2026-01-02 00:00:00", "date"},
		{"000123.jpg", "000123", NULL},
		{"123.jpg", "000123", NULL},
		{"0001.jpg", "P1234567", NULL},
		{"0001.jpg", "4711", NULL},
		{"E000123.jpg", "123", NULL},
		{"IMG_0001.jpg", "1", NULL},
		{"1/0001.jpg", "1", NULL},
		{"123456789012.jpg", "123456789013", NULL},
		{"0001.jpg", "110105199001011000", NULL},
		{"2024-01-05/0001.jpg", "20240107", NULL},
		{"0001.jpg", "2024/01/15", NULL},
		{"Mar-01.jpg", "Mar-01", NULL},
		{"0001.jpg", "MAR-01", NULL},
		{"1-2.jpg", "46100", NULL},
		{"", "", NULL},
	};

	(void)state;
	for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++)
		check_list(&rows[i], 1);
}

static void test_other_rows_decide(void **state)
{
	(void)state;
	CHECK_LIST({"0001.jpg", "17", NULL}, {"0002.jpg", "2", NULL}, {"0003.jpg", "40", NULL});
	CHECK_LIST({"0001.jpg", "17", NULL}, {"0002.jpg", "18", NULL},
		   {"000123.jpg", "123", "zeros"});
	CHECK_LIST({"0001.jpg", "P1", NULL}, {"0002.jpg", "P2", NULL},
		   {"0123.jpg", "123", "zeros"});
	CHECK_LIST({"000001/1.jpg", "1", "zeros"}, {"000002/1.jpg", "2", "zeros"},
		   {"100003/1.jpg", "100003", NULL});
	CHECK_LIST({"", "110105199001011000", "15 digits"}, {"", "110105198512305000", "15 digits"},
		   {"", "11010519851230502X", NULL});
	CHECK_LIST({"", "110105199001011000", NULL}, {"", "110105198512305000", NULL},
		   {"", "110105198512305021", NULL});
}

/* Ten seeded lists have lost their zeros. In ten others, a number fits its id only by chance. */
static void test_registers(void **state)
{
	static char paths[1000][16], ids[1000][16];
	uint32_t seed = 1;
	size_t wrong = 0;

	(void)state;
	for (int round = 0; round < 20; round++) {
		const bool is_damaged = round % 2;
		struct subject_damage list = {0};
		char message[256];

		for (unsigned i = 0; i < 1000; i++) {
			seed = seed * 1664525 + 1013904223;
			snprintf(ids[i], sizeof(ids[i]), "%u", 1 + (seed >> 8) % 999);
			snprintf(paths[i], sizeof(paths[i]), "%04u.jpg",
				 is_damaged ? 1 + (seed >> 8) % 999 : i);
			subject_damage_survey(&list, ids[i], paths[i]);
		}
		for (size_t i = 0; i < 1000; i++)
			wrong += subject_damage_find(&list, ids[i], paths[i], message,
						     sizeof(message)) != is_damaged;
	}
	assert_int_equal(wrong, 0);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_single_rows),
		cmocka_unit_test(test_other_rows_decide),
		cmocka_unit_test(test_registers),
	};

	return cmocka_run_group_tests_name("subject_damage", tests, NULL, NULL);
}
