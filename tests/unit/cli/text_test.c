/* What people type, and what strangers' strings may do to a terminal. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "base/text/spelling.h"
#include "cli/command.h"
#include "cli/core/subject_cell.h"

static void test_times(void **state)
{
	static const struct {
		const char *text;
		int64_t seconds; /* 0 for one that is refused */
	} times[] = {
		{"2024-02-29", 1709136000},
		{"2024-02-29T13:45:07Z", 1709214307},
		{"1969-12-31", -115200},
		{"2023-02-29", 0},
		{"2024-04-31", 0},
		{"2024-13-01", 0},
		{"2024-02-29 13:45", 1709185500},
		{"2024-02-29T13:45:07.250+01:00", 1709210707},
		{"1800-01-01", -5364691200},
		{"01/02/2024", 0},
		{"6h", 0},
		{"", 0},
		{"31-12-26", 0},
		{"0026-12-31", 0},
	};
	int64_t midnight;

	(void)state;
	assert_int_equal(setenv("TZ", "HKT-8", 1), 0);
	for (size_t i = 0; i < sizeof(times) / sizeof(times[0]); i++) {
		Google__Protobuf__Timestamp time = GOOGLE__PROTOBUF__TIMESTAMP__INIT;
		int64_t seconds = 0;
		char text[32];

		assert_int_equal(time_parse(times[i].text, false, &seconds),
				 times[i].seconds ? 0 : BM_EINVAL);
		if (!times[i].seconds)
			continue;
		assert_true(seconds == times[i].seconds);
		time.seconds = seconds;
		time_format(&time, text);
		assert_memory_equal(text, times[i].text, 10);
	}
	assert_int_equal(time_parse("2024-02-29 00:00", false, &midnight), 0);
	assert_int_equal(midnight, 1709164800 - 8 * 3600);
}

static void test_a_day_is_printed_as_typed(void **state)
{
	static const char *const zones[][3] = {
		{"UTC0", "2027-07-30T00:00:00Z", "2027-07-30T23:59:59Z"},
		{"HKT-8", "2027-07-30T00:00:00+08:00", "2027-07-30T23:59:59+08:00"},
		{"NST3:30", "2027-07-30T00:00:00-03:30", "2027-07-30T23:59:59-03:30"},
		{"LMT-7:36:42", "2027-07-29T16:23:18Z", "2027-07-30T16:23:17Z"},
	};

	(void)state;
	for (size_t i = 0; i < sizeof(zones) / sizeof(zones[0]); i++) {
		assert_int_equal(setenv("TZ", zones[i][0], 1), 0);
		for (int is_end = 0; is_end < 2; is_end++) {
			Google__Protobuf__Timestamp time = GOOGLE__PROTOBUF__TIMESTAMP__INIT;
			int64_t again;
			char text[32];

			assert_int_equal(time_parse("2027-07-30", is_end, &time.seconds), 0);
			time_format(&time, text);
			assert_string_equal(text, zones[i][1 + is_end]);
			assert_int_equal(time_parse(text, is_end, &again), 0);
			assert_int_equal(again, time.seconds);
		}
	}
}

static void test_distances(void **state)
{
	const int64_t before = time(NULL);
	int64_t ahead, ago;

	(void)state;
	assert_int_equal(time_parse("6h", true, &ahead), 0);
	assert_int_equal(time_parse("-2d", false, &ago), 0);
	assert_in_range(ahead - 21600, before, time(NULL));
	assert_in_range(ago + 172800, before, time(NULL));
}

static void test_spoilt_subjects(void **state)
{
	static const char *const spoilt[] = {"nan",         "NaN",
					     "None",        "NULL",
					     "(null)",      "<NA>",
					     "\\N",         "#N/A",
					     "#DIV/0!",     "#NAME?",
					     "#WERT!",      "########",
					     "Err:502",     "-",
					     "0",           "000",
					     "0.0",         "1234567.0",
					     "1.10105E17",  "1,1E+17",
					     "1.23e+11",    "FALSE",
					     "(blank)",     "unknown",
					     "1,234,567",   "[object Object]",
					     "\"",          "n/a",
					     "M?ller",      "??? 1001",
					     "M\ufffdller", "\u6461\u0a0d"};
	static const char *const real[] = {"A123456(3)", "Nan", "007",        "12E45",  "#17",
					   "10",         "1.5", "12.345.678", "陳大文", "nancy"};
	char message[256];

	(void)state;
	for (size_t i = 0; i < sizeof(spoilt) / sizeof(spoilt[0]); i++) {
		if (!subject_cell_is_spoilt(spoilt[i], false, message, sizeof(message)))
			fail_msg("%s passes", spoilt[i]);
	}
	for (size_t i = 0; i < sizeof(real) / sizeof(real[0]); i++) {
		if (subject_cell_is_spoilt(real[i], false, message, sizeof(message)))
			fail_msg("%s", message);
	}
	assert_false(subject_cell_is_spoilt("0", true, message, sizeof(message)));
	assert_true(subject_cell_heads_ids("HKID") && subject_cell_heads_ids("Document No.") &&
		    subject_cell_heads_ids("staffId") && subject_cell_heads_ids("身份證號碼"));
	assert_false(subject_cell_heads_ids("valid") || subject_cell_heads_ids("Phone No") ||
		     subject_cell_heads_ids("Name") || subject_cell_heads_ids("Document type"));
}

/* Letters may be wrong, missing or swapped, but not most of them. */
static void test_nearest(void **state)
{
	static const char *const names[] = {"verify", "verify-document", "identify", "enrol", NULL};

	(void)state;
	assert_string_equal(spelling_nearest("verfiy", names), "verify");
	assert_string_equal(spelling_nearest("identfy", names), "identify");
	assert_string_equal(spelling_nearest("enroll", names), "enrol");
	assert_string_equal(spelling_nearest("verify-d", names), "verify-document");
	assert_null(spelling_nearest("delete", names));
	assert_null(spelling_nearest("e", (const char *const[]){"verify", NULL}));
}

static void assert_clean(const char *text, size_t room, const char *expected)
{
	char out[64];

	text_clean(text, out, room);
	assert_string_equal(out, expected);
}

/* Escapes, C1 controls and what turns the direction of a line; a cut leaves whole characters. */
static void test_nothing_drives_the_terminal(void **state)
{
	(void)state;
	assert_clean("Chan Tai Man \u9673\u5927\u6587", 64, "Chan Tai Man \u9673\u5927\u6587");
	assert_clean("\x1b[2Jgate\r\n", 64, "?[2Jgate??");
	assert_clean("a\xc2\x9b\x32Jb", 64, "a?2Jb");
	assert_clean("ok\u202eko", 64, "ok?ko");
	assert_clean("\u9673\u5927\u6587", 6, "\u9673");
	assert_clean("abc", 3, "ab");
}

/* A repetition is the same request only where nothing differs. */
static void test_request_ids(void **state)
{
	Biomatch__V1__EnrolRequest request = BIOMATCH__V1__ENROL_REQUEST__INIT;
	char first[REQUEST_ID_LEN + 1], again[REQUEST_ID_LEN + 1], other[REQUEST_ID_LEN + 1];

	(void)state;
	request.subject_id = (char *)(uintptr_t) "A123456";
	assert_int_equal(request_id_of(&request.base, "people/A123456/1.jpg", first), 0);
	assert_int_equal(request_id_of(&request.base, "people/A123456/1.jpg", again), 0);
	assert_int_equal(strlen(first), REQUEST_ID_LEN);
	assert_string_equal(first, again);
	assert_int_equal(request_id_of(&request.base, "people/A123456/2.jpg", other), 0);
	assert_string_not_equal(first, other);
	request.subject_id = (char *)(uintptr_t) "A123457";
	assert_int_equal(request_id_of(&request.base, "people/A123456/1.jpg", other), 0);
	assert_string_not_equal(first, other);
}

static void test_odd_ids_can_be_typed(void **state)
{
	char text[TEXT_ID_LEN];

	(void)state;
	assert_string_equal(text_id("陳 1", text), "陳 1");
	assert_string_equal(text_id("O'1\r", text), "$'O\\x271\\x0d'");
}

static void test_columns_stay_aligned(void **state)
{
	struct table *table = table_new(2);
	FILE *terminal = stdout;
	char printed[256] = "";

	(void)state;
	table_add(table, "Zoe\u0308", "a", NULL);
	table_add(table, "\U000282e2\uff21", "b", NULL);
	table_add(table, "陳", "c", NULL);
	stdout = fmemopen(printed, sizeof(printed), "w");
	table_print(table);
	fclose(stdout);
	stdout = terminal;
	table_free(table);
	assert_string_equal(printed, "Zoe\u0308   a\n\U000282e2\uff21  b\n陳    c\n");
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_times),
		cmocka_unit_test(test_odd_ids_can_be_typed),
		cmocka_unit_test(test_a_day_is_printed_as_typed),
		cmocka_unit_test(test_distances),
		cmocka_unit_test(test_spoilt_subjects),
		cmocka_unit_test(test_nearest),
		cmocka_unit_test(test_nothing_drives_the_terminal),
		cmocka_unit_test(test_request_ids),
		cmocka_unit_test(test_columns_stay_aligned),
	};

	return cmocka_run_group_tests_name("cli", tests, NULL, NULL);
}
