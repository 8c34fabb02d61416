/* Lines of a door's settings that systemd reads otherwise than they were meant. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <stdlib.h>
#include <string.h>

#include "cli/core/door_settings.h"

#define FIRST "BIOMATCH_CAMERA='rtsp://door:a #b@camera/main'\n"

static void test_good_files(void **state)
{
	static const char *const texts[] = {
		"",
		FIRST "BIOMATCH_OPEN='curl -f \"http://relay/0?on\"'\nOPTIONS=--area=1,2,3,4",
		"\xef\xbb\xbf# A comment\r\n\r\n; OPTIONS=--area=1,1,1,1\r\n  OPTIONS = "
		"--area=1,2,3,4 --fps=5\r\n",
		FIRST "OPTIONS='--area=1,2,3,4\n  --fps=5'\nRELAY=it's\n",
		FIRST "OPTIONS=--area=1,2,3,4 \\\n --fps=5\nBIOMATCH_OPEN=./open # by the shell\n",
		"BIOMATCH_OPEN=\"echo \\\"a\\\"\nexport A=1\"\n",
	};
	size_t line;

	(void)state;
	for (size_t i = 0; i < sizeof(texts) / sizeof(texts[0]); i++) {
		const char *fault = door_settings_check(texts[i], &line);

		if (fault)
			fail_msg("text %zu, line %zu: %s", i, line, fault);
	}
}

static void test_faults(void **state)
{
	static const struct {
		const char *text, *cause;
		size_t line;
	} cases[] = {
		{FIRST "export OPTIONS=--area=1,2,3,4\n", "drops this line", 2},
		{FIRST "\n--area=1,2,3,4\n", "drops this line", 3},
		{FIRST "OPTIONS --area=1,2,3,4\n", "drops this line", 2},
		{FIRST "OPTIONS+=--area=1,2,3,4\n", "drops this line", 2},
		{FIRST "OPTIONS\xc2\xa0=--area=1,2,3,4\n", "drops this line", 2},
		{FIRST "OPTIONS", "drops this line", 2},
		{FIRST "options=--area=1,2,3,4\n", "only in the variable OPTIONS", 2},
		{"\xef\xbb\xbfOPTIONS=--area=1,2,3,4\n", "byte order mark", 1},
		{"# C:\\doors\\\nOPTIONS=--area=1,2,3,4\n", "behind this comment", 1},
		{FIRST "OPTIONS=--area=1,2,3,4\nOPTIONS=--aspect=16:9\n", "only the last", 3},
		{FIRST "OPTIONS=--area=1,2,3,4 # the doorway\n", "comment", 2},
		{"BIOMATCH_CAMERA='rtsp://camera/main'\t# front\n", "comment", 1},
		{"BIOMATCH_OPEN='./open\nOPTIONS=--area=1,2,3,4\n", "next lines", 1},
		{"BIOMATCH_OPEN='./open\nOPTIONS='--area=1,2,3,4'\n", "next lines", 1},
		{"BIOMATCH_OPEN=./open \\\nOPTIONS=--area=1,2,3,4\n", "next lines", 1},
	};
	size_t line;

	(void)state;
	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		const char *fault = door_settings_check(cases[i].text, &line);

		if (!fault || !strstr(fault, cases[i].cause) || line != cases[i].line)
			fail_msg("case %zu, line %zu: %s", i, line, fault ?: "passes");
	}
}

/* The sanitizers watch the end of each text. */
static void test_any_text_ends(void **state)
{
	static const char *const parts[] = {"A",  "OPTIONS", "=",  "'", "\"",
					    "\\", "\n",      "\r", " ", "#"};
	uint32_t seed = 1;

	(void)state;
	for (int round = 0; round < 20000; round++) {
		char made[128] = "A=", *end = made + 2, *text;
		size_t line, lines = 1;

		for (int i = 0; i < round % 12; i++) {
			seed = seed * 1664525 + 1013904223;
			end = stpcpy(end, parts[(seed >> 16) % (sizeof(parts) / sizeof(parts[0]))]);
			lines += end[-1] == '\n';
		}
		text = strdup(made);
		assert_non_null(text);
		if (door_settings_check(text, &line))
			assert_in_range(line, 1, lines);
		free(text);
	}
}

static void test_the_target_is_found(void **state)
{
	static const char *const cases[][2] = {
		{FIRST, ""},
		{FIRST " BIOMATCH_TARGET = 'a:1'\r\n", "a:1"},
		{"BIOMATCH_TARGET=a:1\nBIOMATCH_TARGET=b:2\nBIOMATCH_TARGETS=c:3\n", "b:2"},
		{"OPTIONS='--fps=5\n  --target b:2'\nBIOMATCH_TARGET=a:1\n", "b:2"},
		{"OPTIONS=--fps=5 \\\n --target=b:2 --area=1,2,3,4\n", "b:2"},
		{"# OPTIONS=--target=b:2\nBIOMATCH_OPEN='x\nBIOMATCH_TARGET=a:1'\nOPEN='", ""},
	};
	char target[16];

	(void)state;
	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		door_settings_find(cases[i][0], "BIOMATCH_TARGET", "--target", target,
				   sizeof(target));
		assert_string_equal(target, cases[i][1]);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_good_files),
		cmocka_unit_test(test_faults),
		cmocka_unit_test(test_any_text_ends),
		cmocka_unit_test(test_the_target_is_found),
	};

	return cmocka_run_group_tests_name("door_settings", tests, NULL, NULL);
}
