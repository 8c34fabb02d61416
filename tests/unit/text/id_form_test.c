/* Rules for subject ids: normal forms, and patterns beside the C library's regular expressions. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <regex.h>
#include <stdio.h>
#include <string.h>

#include "base/text/id_form.h"

#define COUNT(a) (sizeof(a) / sizeof((a)[0]))

static const char *make_rule(struct id_rule *rule, const char *pattern, unsigned letter_case,
			     const char *ignored)
{
	static char fault[ID_RULE_FAULT_LEN];

	return id_rule_init(rule, pattern, letter_case, ignored, fault);
}

static bool accepts(const struct id_rule *rule, const char *text, const char *normal)
{
	char id[2 * ID_RULE_ID_MAX];

	snprintf(id, sizeof(id), "%s", text);
	return id_rule_apply(rule, id) && !strcmp(id, normal);
}

static void test_normal_form(void **state)
{
	static const char *const same[] = {"A123456(3)", "A1234563", "a123456(3)", "a123456 (3)"};
	struct id_rule rule;

	(void)state;
	assert_null(make_rule(&rule, "[A-Z]{1,2}\\d{6}[\\dA]", ID_RULE_UPPER, "() "));
	for (size_t i = 0; i < COUNT(same); i++)
		assert_true(accepts(&rule, same[i], "A1234563"));
	assert_false(accepts(&rule, "nan", "NAN"));
	assert_false(accepts(&rule, "A12345634", "A12345634"));
	assert_null(make_rule(&rule, "", ID_RULE_LOWER, "-"));
	assert_true(accepts(&rule, "AB-\xc3\x84", "ab\xc3\x84"));
	assert_false(accepts(&rule, "--", ""));
}

/* Every text of up to five characters of four. */
static void test_patterns_match_like_posix(void **state)
{
	static const char *const patterns[] = {
		"a*ab",   "[ab]{2,3}1", "a|b1|",    "(a|ab)(1|b1)?", "^a+$|^1$",  "[^a]+",
		".{2,}-", "[a-b-]1",    "a?a?aa",   "((a)?b)?1",     "\\.|[]a]",  "1{3}",
		"a^b",    "(a|ab)*1",   "(a?b?)+-", "(a|b1){2}",     "((a*)*b)*",
	};

	(void)state;
	for (size_t p = 0; p < COUNT(patterns); p++) {
		struct id_rule rule;
		char whole[64];
		regex_t posix;

		snprintf(whole, sizeof(whole), "^(%s)$", patterns[p]);
		assert_int_equal(regcomp(&posix, whole, REG_EXTENDED | REG_NOSUB), 0);
		assert_null(make_rule(&rule, patterns[p], ID_RULE_AS_WRITTEN, ""));
		for (unsigned len = 1; len <= 5; len++) {
			for (unsigned n = 0; n < 1u << 2 * len; n++) {
				char id[6] = "";

				for (unsigned i = 0; i < len; i++)
					id[i] = "ab1-"[n >> 2 * i & 3];
				assert_int_equal(accepts(&rule, id, id),
						 !regexec(&posix, id, 0, NULL, 0));
			}
		}
		regfree(&posix);
	}
}

/* Galleries have stored such patterns, and PCRE2 alone would read most of them otherwise. */
static void test_meanings(void **state)
{
	static const struct {
		const char *pattern, *matched, *refused;
	} cases[] = {
		{"a{,2}b", "aab", "a{,2}b"},
		{"a{,}b", "aaab", "a{,}b"},
		{"a{002}", "aa", "a"},
		{"\\{,2}", "{,2}", "{"},
		{"[{,2}]", ",", "0"},
		{"a}+]", "a}}]", "a]"},
		{"[\\d-A]", "-", ":"},
		{"[\\.-_]", "-", "A"},
		{"[+-\\.]", "A", "]"},
		{"[A-\\]", "\\", "]"},
		{"[A-\\d]", "d", "5"},
		{"[:alpha:]", ":", "b"},
		{"[[.a.]]", "a]", "a"},
		{"[^]a]", "b", "]"},
		{"a.", "a\n", "a"},
		{"a$", "a", "a\n"},
		{"a|ab", "ab", "abc"},
		{"..", "\xc3\x84", "\xe9\x99\xb3"},
		{"[^a]{3}", "\xe9\x99\xb3", "\xc3\x84"},
		{"\\d+", "1", "\xd9\xa1"},
		{"a #", "a #", "A #"},
		{"\\w+", "a_1", "\xc3\x84"},
		{"[[:upper:]-]+", "A-B", "a"},
		{"(?:\\d\\d-){2,}x", "12-34-x", "12-x"},
	};
	struct id_rule rule;

	(void)state;
	for (size_t i = 0; i < COUNT(cases); i++) {
		assert_null(make_rule(&rule, cases[i].pattern, ID_RULE_AS_WRITTEN, ""));
		if (!accepts(&rule, cases[i].matched, cases[i].matched) ||
		    accepts(&rule, cases[i].refused, cases[i].refused))
			fail_msg("%s has another meaning", cases[i].pattern);
	}
}

/* Without a limit, some of these would take years. */
static void test_contrived_patterns(void **state)
{
	static const struct {
		const char *repeated, *end;
		bool matches;
	} cases[] = {
		{"a?", "a{120}", true},    {".{,99}", "", true},       {".*", "a{128}", true},
		{".{,99}", "[bc]", false}, {"(a*)*", "[bc]", false},   {"(a|a)+", "[bc]", false},
		{".{,99}", "a{99}", true}, {"(.*){2}", "[bc]", false},
	};
	char id[ID_RULE_ID_MAX + 1] = "";
	struct id_rule rule;

	(void)state;
	memset(id, 'a', ID_RULE_ID_MAX);
	for (size_t i = 0; i < COUNT(cases); i++) {
		char pattern[sizeof(rule.pattern)], *end = pattern;

		for (int n = 0; n < 30; n++)
			end = stpcpy(end, cases[i].repeated);
		strcpy(end, cases[i].end);
		assert_null(make_rule(&rule, pattern, ID_RULE_AS_WRITTEN, ""));
		assert_int_equal(accepts(&rule, id, id), cases[i].matches);
	}
}

static void test_places_of_faults(void **state)
{
	static const char *const cases[][2] = {
		{"[0-9", "character 4: it ends too early"},
		{"([A-Z]", "character 6: it ends too early"},
		{"[A-Z]\\q+", "character 6: this escape"},
		{"[A-Z]{2,1}x", "character 6: this count"},
		{"[A-Z][9-0]x", "character 7: range out of order"},
	};
	struct id_rule rule;

	(void)state;
	for (size_t i = 0; i < COUNT(cases); i++) {
		const char *fault = make_rule(&rule, cases[i][0], ID_RULE_AS_WRITTEN, "");

		if (!fault || !strstr(fault, cases[i][1]))
			fail_msg("%s gets: %s", cases[i][0], fault ?: "no fault");
	}
}

static void test_longest_id(void **state)
{
	char id[ID_RULE_ID_MAX + 2] = "";
	struct id_rule rule;

	(void)state;
	assert_null(make_rule(&rule, ".*.*.*a{128}", ID_RULE_AS_WRITTEN, ""));
	memset(id, 'a', ID_RULE_ID_MAX);
	assert_true(accepts(&rule, id, id));
	id[ID_RULE_ID_MAX] = 'a';
	assert_false(accepts(&rule, id, id));
}

static void test_bad_rules(void **state)
{
	static const char *const patterns[] = {
		"[",
		"[a",
		"[a-",
		"(a",
		"a)",
		"*",
		"a**",
		"a++",
		"a{",
		"a{}",
		"a{2,1}",
		"a{129}",
		"a{0}",
		"[b-a]",
		"\\",
		"(a)\\1",
		"[[:alfa:]]",
		"a)(b",
		"a{ 1}",
		"a{1,2,3}",
		"(?i)a",
		"(*ACCEPT)",
		"[\\x41-\\x5a]",
		"\xc3\x84",
		"a{99999999999999999999}",
		"(((a{99}){99}){99}){99}",
	};
	struct id_rule rule;
	char large[sizeof(rule.pattern) + 1] = "";

	(void)state;
	for (size_t i = 0; i < COUNT(patterns); i++)
		assert_non_null(make_rule(&rule, patterns[i], ID_RULE_AS_WRITTEN, ""));
	memset(large, '-', sizeof(rule.pattern));
	assert_non_null(make_rule(&rule, large, ID_RULE_AS_WRITTEN, ""));
	assert_non_null(make_rule(&rule, "", ID_RULE_AS_WRITTEN, large));
	assert_non_null(make_rule(&rule, "", ID_RULE_AS_WRITTEN, "0"));
	assert_non_null(make_rule(&rule, "", ID_RULE_LOWER + 1, ""));
}

static void test_spellings(void **state)
{
	static const char *const cases[][3] = {
		{"a123456(3)", "A1234563", "~######(#)"},
		{"A1 (3)\r", "A13", "## (#)\r"},
		{"#1", "1", "\\##"},
		{"\uff41\uff11\uff08\uff22\uff09", "A1B", "%@\uff08@\uff09"},
		{"\ufeff\u9673\u00a0x", "\u9673X", "\ufeff###\u00a0~"},
	};
	char spelling[ID_SPELLING_SIZE], id[ID_RULE_ID_MAX + 1], longest[ID_RULE_ID_MAX + 1] = "";
	struct id_rule rule;

	(void)state;
	assert_null(make_rule(&rule, "", ID_RULE_UPPER, "()# "));
	assert_false(id_rule_spelling_of(&rule, "A1234563", spelling));
	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		assert_true(id_rule_spelling_of(&rule, cases[i][0], spelling));
		assert_string_equal(spelling, cases[i][2]);
		assert_true(id_spell(spelling, cases[i][1], id));
		assert_string_equal(id, cases[i][0]);
		assert_false(id_spell(spelling, cases[i][1] + 1, id));
		assert_false(id_spell(spelling, "A12345678", id));
	}
	memset(longest, '#', ID_RULE_ID_MAX);
	assert_true(id_rule_spelling_of(&rule, longest, spelling));
	assert_int_equal(strlen(spelling), ID_SPELLING_SIZE - 1);
	memset(spelling, '@', ID_RULE_ID_MAX);
	spelling[ID_RULE_ID_MAX] = '\0';
	assert_false(id_spell(spelling, longest, id));
}

int main(void)
{
	static const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_spellings),
		cmocka_unit_test(test_normal_form),
		cmocka_unit_test(test_patterns_match_like_posix),
		cmocka_unit_test(test_meanings),
		cmocka_unit_test(test_contrived_patterns),
		cmocka_unit_test(test_places_of_faults),
		cmocka_unit_test(test_longest_id),
		cmocka_unit_test(test_bad_rules),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
