/* Bytes become text by the named encoding, by a mark, or as UTF-8. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <string.h>
#include <unistr.h>

#include "base/unicode.h"

#define BYTES(literal) ((struct bytes){(const uint8_t *)(literal), sizeof(literal) - 1})

static void check_text(struct bytes in, const char *type, struct bytes expected)
{
	struct unicode_text text;

	assert_int_equal(unicode_text_init(&text, in, unicode_find_charset(bytes_of_text(type))),
			 0);
	assert_int_equal(text.utf8.len, expected.len);
	assert_memory_equal(text.utf8.data, expected.data, expected.len);
	unicode_text_deinit(&text);
}

static void test_encodings(void **state)
{
	struct unicode_text text;

	(void)state;
	check_text(BYTES("\xef\xbb\xbf{"), "", BYTES("{"));
	check_text(BYTES("\xff\xfe\xeb\0"), "application/json; charset=utf-8", BYTES("ë"));
	check_text(BYTES("\xfe\xff\0\xeb"), "", BYTES("ë"));
	check_text(BYTES("\xff\xfe\0\0\xeb\0\0\0"), "", BYTES("ë"));
	check_text(BYTES("\0\xeb"), "application/json;CHARSET=\"utf-16BE\"", BYTES("ë"));
	check_text(BYTES("\xff\xfe\xeb\0"), "application/json; charset=UTF-16LE; a=b", BYTES("ë"));
	check_text(BYTES("{\0"), "application/json; xcharset=utf-16le", BYTES("{\0"));
	check_text(BYTES("ë"), "application/json; charset=ISO-8859-1", BYTES("ë"));
	assert_int_equal(unicode_text_init(&text, BYTES("\xff\xfe{"), NULL), BM_EINVAL);
	assert_int_equal(unicode_text_init(&text, BYTES("\0\xd8}\0"), "UTF-16LE"), BM_EINVAL);
}

static void test_reads_as_libunistring(void **state)
{
	uint32_t seed = 1;

	(void)state;
	for (int round = 0; round < 1000000; round++) {
		const size_t len = 1 + round % 4;
		uint8_t bytes[4];
		uint32_t ours;
		ucs4_t theirs;
		int n;

		for (size_t i = 0; i < len; i++) {
			seed = seed * 1664525 + 1013904223;
			bytes[i] = (uint8_t)(i && seed & 0xe000 ? 0x80 | seed >> 26 : seed >> 24);
		}
		n = u8_mbtoucr(&theirs, bytes, len);
		assert_int_equal(unicode_read((struct bytes){bytes, len}, &ours), n < 0 ? 0 : n);
		if (n > 0)
			assert_int_equal(ours, theirs);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_encodings),
		cmocka_unit_test(test_reads_as_libunistring),
	};

	return cmocka_run_group_tests_name("unicode", tests, NULL, NULL);
}
