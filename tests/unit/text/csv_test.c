/* Tables as spreadsheets save and open them. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "base/text/csv.h"

static const char *const names[] = {"name", "person", "id", NULL}, *const groups[] = {"group",
										      NULL};
static const struct csv_format format = {.columns = {{names, true}, {groups, true}}, .n = 2};

static int show(void *out, const struct csv_row *row)
{
	static const char *const marks[] = {[CSV_GOOD] = "",
					    [CSV_OVERFULL] = "!",
					    [CSV_SWALLOWS] = "Q",
					    [CSV_UNSPLIT] = "S",
					    [CSV_OTHER_TABLE] = "T"};

	fprintf(out, "%zu<%s><%s>%s", row->number, row->cells[0], row->cells[1], marks[row->fault]);
	return 0;
}

/* The rows of a table, or why it is refused. */
static const char *rows_of(const struct csv_format *how, const char *data, size_t len)
{
	static char rows[1024], message[CSV_MESSAGE_LEN];
	FILE *file = tmpfile(), *out = fmemopen(memset(rows, 0, sizeof(rows)), sizeof(rows), "w");
	struct csv *csv = NULL;
	char path[32];
	int error;

	assert_int_equal(fwrite(data, 1, len, file), len);
	assert_int_equal(fflush(file), 0);
	snprintf(path, sizeof(path), "/proc/self/fd/%d", fileno(file));
	error = csv_open(path, how, &csv, message);
	if (!error)
		error = csv_each(csv, show, out);
	csv_close(csv);
	fclose(file);
	fclose(out);
	return error ? message + strlen(path) + 2 : rows;
}

#define ROWS(how, text) rows_of(how, text, sizeof(text) - 1)

static void test_dialects(void **state)
{
	static const uint16_t wide[] = u"\ufeffname\tgroup\r\n九\tb";
	struct csv_format other = format;

	(void)state;
	assert_string_equal(
		ROWS(&format, "\ufeffA title, long;;\r\n;;\r\nGROUP; Person ;x\r\nb,c;a;\r\n"),
		"4<a><b,c>");
	assert_string_equal(
		ROWS(&format, "id,name,group\r1, \"a\"\"\n\",=\"007\"\rid,name,group\r2,c"),
		"2<a\"\n><007>4<c><>");
	assert_string_equal(ROWS(&format, "name,group\na,b,c\n"), "2<a><b>!");
	assert_string_equal(rows_of(&format, (const char *)wide, sizeof(wide) - 2), "2<九><b>");
	other.encoding = "windows-1252";
	other.header_optional = true;
	assert_string_equal(ROWS(&other, "\xfc,b\nc;d,e\n"), "1<ü><b>2<c;d><e>");
	assert_non_null(strstr(ROWS(&other, "\ufeffü,b\n"), "leave out --encoding"));
	other.encoding = "utf-16le";
	assert_string_equal(rows_of(&other, (const char *)wide, sizeof(wide) - 2), "2<九><b>");
	assert_string_equal(rows_of(&other, (const char *)(wide + 1), sizeof(wide) - 4),
			    "2<九><b>");
	assert_non_null(strstr(rows_of(&format, (const char *)(wide + 1), sizeof(wide) - 4),
			       "not in the encoding UTF-8"));
	other.encoding = "utf-32";
	assert_string_equal(rows_of(&other, (const char *)U"\ufeff九,b", 16), "1<九><b>");
}

static void test_refusals(void **state)
{
	static char endless[300000] = "name,group\n";

	(void)state;
	assert_string_equal(ROWS(&format, "title\nname;kind\n"),
			    "no column has the heading \"group\"; row 2 has \"name\", \"kind\"");
	assert_non_null(strstr(ROWS(&format, "person,id,group\n"), "both \"person\" and \"id\""));
	assert_non_null(
		strstr(ROWS(&format, "name,group\n\"a,b\nc,d\n"), "row 2 opens a quotation mark"));
	assert_non_null(strstr(ROWS(&format, "name,group\n\xfc,b\n"),
			       "line 2 is not in the encoding UTF-8"));
	assert_non_null(strstr(ROWS(&format, "PK\x03\x04"), "workbook"));
	for (const char *c = "a,"; *c; c++) {
		memset(endless + 11, *c, sizeof(endless) - 11);
		assert_non_null(
			strstr(rows_of(&format, endless, sizeof(endless)), "row 2 has more than"));
	}
}

static void test_stray_quotation_marks(void **state)
{
	static const char *const joined[] = {
		"a,b,\"\nc,d,\ne,f,\"\n", "a,b,\"\r\nc,d,\"\r\n",   "a, b, \"\nc, d, \"\n",
		"a,b,\"VIP\nc,d,\"VIP\n", "a,b,\"big\nc,d,6'2\"\n", "a,b,\"x\nc,d,\ne\"\n",
	};
	static const char *const honest[] = {
		"a,b,\"Flat 3, 12/F,\nNathan Road, Kowloon, HK\"\n",
		"a,b,\"one\ntwo\nthree,four\"\n",
		"a,b,\"\nnote\n\"\n",
		"a,b,\"\"\n",
	};
	char text[128];

	(void)state;
	for (size_t i = 0; i < sizeof(joined) / sizeof(joined[0]); i++) {
		snprintf(text, sizeof(text), "name,group,note\n%s", joined[i]);
		assert_string_equal(rows_of(&format, text, strlen(text)), "2<a><b>Q");
	}
	for (size_t i = 0; i < sizeof(honest) / sizeof(honest[0]); i++) {
		snprintf(text, sizeof(text), "name,group,note\n%s", honest[i]);
		assert_string_equal(rows_of(&format, text, strlen(text)), "2<a><b>");
	}
	assert_string_equal(ROWS(&format, "x,name,group\n\",a,b\n\",c,d\n"), "2<c><d>Q");
	assert_string_equal(ROWS(&format, "x,y,name,group\n\",\",a,b\n"), "2<b><>Q");
	assert_string_equal(ROWS(&format, "name,group\na;b\n"), "2<a;b><>S");
}

static void test_several_tables(void **state)
{
	const struct csv_format one = {.columns = {{names, true}}, .n = 1, .header_optional = true};

	(void)state;
	assert_string_equal(ROWS(&one, "seat,id\n1A,K1\n\nname,rank,age\nK3,captain,50\n"),
			    "2<K1><>5<K3><>");
	assert_string_equal(ROWS(&one, "seat,id\n1A,K1\nid,rank\nK3,captain\n"), "2<K1><>4<K3><>");
	assert_string_equal(ROWS(&one, "seat,id\n1A,K1\n\nStaff,Rank\nK3,cook\n\nseat,id\n2A,K4\n"),
			    "2<K1><>4<Rank><>T5<cook><>T8<K4><>");
	assert_string_equal(ROWS(&one, "id,kind\nK1,ID\n\nK2,person\n\nK3,ID\n"),
			    "2<K1><>4<K2><>6<K3><>");
	assert_non_null(strstr(ROWS(&one, "seat,HKID\n1A,K1\n1B,K2\n\nid,rank\nK3,cook\n"),
			       "row 1 begins a table above the header in row 5"));
	assert_string_equal(ROWS(&one, "Carrier,CX\nFlight,251\nGate,7\nseat,id\n1A,K1\n"),
			    "5<K1><>");
	assert_string_equal(ROWS(&one, "K1\r\nK2\r\n"), "1<K1><>2<K2><>");
	assert_non_null(strstr(ROWS(&one, "K1;1A\nK2;1B\n"), "no column has the heading"));
	assert_non_null(strstr(ROWS(&one, "\n<HTML><table>"), "format the ids as text"));
}

static void test_text_stays_text(void **state)
{
	static const char *const cells[] = {"=1+1", "+852", "@SUM(A1)", "00123", "123456789012",
					    "1-2",  "1E5",  "123",      "E1",    "a;=1"};
	char text[128];
	FILE *out = fmemopen(text, sizeof(text), "w");

	(void)state;
	for (size_t i = 0; i < sizeof(cells) / sizeof(cells[0]); i++)
		csv_write_text(out, cells[i], ' ');
	fclose(out);
	assert_string_equal(
		text, "'=1+1 '+852 '@SUM(A1) '00123 '123456789012 '1-2 '1E5 123 E1 \"a;=1\" ");
}

static void test_random_cells_come_back(void **state)
{
	static const char letters[] = "a01'\"=-,;|\n\r";
	unsigned seed = 1;

	(void)state;
	for (int i = 0; i < 500; i++) {
		char cell[8] = "", text[64], expected[32];
		FILE *out = fmemopen(text, sizeof(text), "w");

		for (int n = rand_r(&seed) % 7; n >= 0; n--)
			cell[n] = letters[(size_t)rand_r(&seed) % strlen(letters)];
		fputs("name,group\nx,", out);
		csv_write_text(out, cell, '\n');
		fclose(out);
		snprintf(expected, sizeof(expected), "2<x><%s>", cell);
		/* A cell that looks like swallowed rows is marked, and still read whole. */
		assert_memory_equal(rows_of(&format, text, strlen(text)), expected,
				    strlen(expected));
		assert_true(*rows_of(&format, cell, strlen(cell)));
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_dialects),
		cmocka_unit_test(test_refusals),
		cmocka_unit_test(test_stray_quotation_marks),
		cmocka_unit_test(test_several_tables),
		cmocka_unit_test(test_text_stays_text),
		cmocka_unit_test(test_random_cells_come_back),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
