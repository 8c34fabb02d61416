/* A gateway reads every document as jansson does, although it reads the long strings itself. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "gateway/endpoint.h"

#define PICK(list, seed) (list)[(size_t)rand_r(seed) % (sizeof(list) / sizeof((list)[0]))]

static const char *const usual[] = {"\\/",     "\\n",     "\\r\\n",  "\\u002B", "\\u002b",
				    "\\u002F", "\\u002f", "\\u003D", "\\u003d", "\\u000D",
				    "\\u000d", "\\u000A", "\\u000a", " ",       "\x7f"};
static const char *const unusual[] = {"\\\"", "\\\\", "\\\\\\\"",       "\\t",   "\\u0041", "é",
				      ":",    ",[{",  "\\ud83d\\ude00", "\\\\n", "\\\":"};
static const char *const damage[] = {"\"", "\\", "\n",   "\x1f",    "\x80",    "\xff", ":", ",",
				     "]",  "\v", "\\u0", "\\u0000", "\\ud83d", "\\x",  ""};
static const char *const spaces[] = {"", "", " ", "\r\n\t"};

static void draw_string(FILE *out, unsigned *seed)
{
	static const int lengths[] = {0, 3, 240, 250, 256, 600};
	const int kind = rand_r(seed) % 3;

	fputc('"', out);
	for (int n = PICK(lengths, seed) + rand_r(seed) % 8; n; n--) {
		if (kind && rand_r(seed) % (n == 1 ? 2 : 40) == 0)
			fputs(kind == 1 ? PICK(usual, seed) : PICK(unusual, seed), out);
		else
			fputc('A' + rand_r(seed) % 26, out);
	}
	fprintf(out, "\"%s", PICK(spaces, seed));
}

static void draw_value(FILE *out, unsigned depth, unsigned *seed)
{
	const int kind = rand_r(seed) % (depth == 0 ? 2 : 6) + (depth == 3 ? 2 : 0);

	if (kind == 2) {
		fputs("null", out);
	} else if (kind > 2) {
		draw_string(out, seed);
	} else {
		fputc("[{"[kind], out);
		for (int n = rand_r(seed) % 5; n; n--) {
			if (kind) {
				draw_string(out, seed);
				fputc(':', out);
			}
			draw_value(out, depth + 1, seed);
			fprintf(out, "%s%s", n > 1 ? "," : "", PICK(spaces, seed));
		}
		fputc("]}"[kind], out);
	}
}

/* Returns whether the text is valid. The copy has no spare byte, so a sanitizer sees overruns. */
static bool check(const char *text, size_t len)
{
	uint8_t *copy = malloc(len ?: 1);
	json_error_t ours = {0}, theirs = {0};
	json_t *wanted = json_loadb(text, len, JSON_REJECT_DUPLICATES, &theirs), *got;
	const bool is_valid = wanted;

	assert_non_null(copy);
	memcpy(copy, text, len);
	got = endpoint_read_json((struct bytes){copy, len}, NULL, &ours);
	assert_true(is_valid ? json_equal(got, wanted) : !got);
	assert_string_equal(ours.text, theirs.text);
	assert_int_equal(ours.line, theirs.line);
	assert_int_equal(ours.column, theirs.column);
	json_decref(got);
	json_decref(wanted);
	free(copy);
	return is_valid;
}

static void test_agrees_with_jansson(void **state)
{
	unsigned seed = 1, whole = 0, damaged = 0;

	(void)state;
	for (int i = 0; i < 2000; i++) {
		char *text = NULL;
		size_t len = 0, at;
		FILE *out = open_memstream(&text, &len);
		const char *fault = PICK(damage, &seed);

		assert_non_null(out);
		draw_value(out, 0, &seed);
		assert_int_equal(fclose(out), 0);
		whole += check(text, len);
		at = (size_t)rand_r(&seed) % len;
		assert_false(check(text, at));
		/* Half of the faults are at the last characters of a string, or just behind it. */
		if (i % 2 && strchr(text + at, '"'))
			at = (size_t)(strchr(text + at, '"') - text) - 1 +
			     (size_t)rand_r(&seed) % 3;
		memcpy(text + at, fault, strnlen(fault, len - at) ?: 1);
		damaged += check(text, len);
		free(text);
	}
	assert_in_range(whole, 1800, 2000);
	assert_in_range(damaged, 50, 1000);
}

static size_t allocated;

static void *count_malloc(size_t size)
{
	allocated += size;
	return malloc(size);
}

/* If jansson reads a string itself, it allocates several times its length. */
static void test_jansson_does_not_read_a_picture(void **state)
{
	char *text = NULL;
	size_t len = 0;
	FILE *out = open_memstream(&text, &len);
	json_t *root;

	(void)state;
	assert_non_null(out);
	fputs("{\"name\" : \"\", \"list\": [\"\\\"\\\\\", {\"image\": \"", out);
	for (size_t i = 0; i < 3000; i++)
		fprintf(out, "%064d%s", 0, usual[i % (sizeof(usual) / sizeof(usual[0]))]);
	fputs("\"}]}", out);
	assert_int_equal(fclose(out), 0);
	json_set_alloc_funcs(count_malloc, free);
	root = endpoint_read_json(bytes_of_text(text), NULL, NULL);
	json_set_alloc_funcs(malloc, free);
	assert_non_null(root);
	assert_in_range(allocated, len / 2, len);
	assert_true(check(text, len));
	json_decref(root);
	free(text);
}

static void test_counts_values_outside_of_strings(void **state)
{
	static char text[2 * 10001 + 2];
	const struct bytes all = {(const uint8_t *)text, sizeof(text) - 1};
	json_error_t where = {0};

	(void)state;
	for (size_t i = 0; i < all.len; i++)
		text[i] = i % 2 ? '1' : ',';
	text[0] = '[';
	text[all.len - 1] = ']';
	assert_null(endpoint_read_json(all, NULL, &where));
	assert_int_equal(where.line, 0);
	text[1] = text[all.len - 2] = '"';
	assert_true(check(text, all.len));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_agrees_with_jansson),
		cmocka_unit_test(test_jansson_does_not_read_a_picture),
		cmocka_unit_test(test_counts_values_outside_of_strings),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
