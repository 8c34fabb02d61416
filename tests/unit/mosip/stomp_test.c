/* Frames as brokers send them: whole, in pieces, and broken. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <stdlib.h>

#include "gateway/mosip/stomp.h"

#define BYTES(text)                                                                                \
	{                                                                                          \
		(const uint8_t *)(text), sizeof(text) - 1                                          \
	}

static int read_copy(struct bytes from, uint8_t copy[256], struct stomp_frame *frame, size_t *used)
{
	assert_true(from.len <= 256);
	memcpy(copy, from.data, from.len);
	return stomp_read(copy, from.len, frame, used);
}

static void test_frames(void **state)
{
	static const struct {
		struct bytes text, body;
		bool has_length;
	} cases[] = {
		{BYTES("MESSAGE\nack:a\\c1\\n\\\\\nack:second\n\n{}\0"), BYTES("{}"), false},
		{BYTES("MESSAGE\r\nack:a\\c1\\n\\\\\r\n\r\n{}\0"), BYTES("{}"), false},
		{BYTES("\n\r\n\nMESSAGE\ncontent-length:3\nack:a\\c1\\n\\\\\n\na\0b\0"),
		 BYTES("a\0b"), true},
		{BYTES("MESSAGE\ncontent-length:0\nack:a\\c1\\n\\\\\n\n\0"), BYTES(""), true},
	};
	struct stomp_frame frame;
	uint8_t copy[256];
	size_t used;

	(void)state;
	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		struct bytes part = cases[i].text;

		assert_int_equal(read_copy(part, copy, &frame, &used), 0);
		assert_int_equal(used, part.len);
		assert_string_equal(frame.command, "MESSAGE");
		assert_string_equal(stomp_value(&frame, "ack"), "a:1\n\\");
		assert_string_equal(stomp_value(&frame, "none"), "");
		assert_int_equal(frame.has_length, cases[i].has_length);
		assert_int_equal(frame.body.len, cases[i].body.len);
		assert_memory_equal(frame.body.data, cases[i].body.data, frame.body.len);
		while (part.len--) {
			assert_int_equal(read_copy(part, copy, &frame, &used), 0);
			assert_null(frame.command);
			assert_true(used <= 4);
		}
	}
}

static void test_broken_frames(void **state)
{
	static const struct bytes cases[] = {
		BYTES("MESSAGE\nno colon\n\n\0"),
		BYTES("MESSAGE\na:\\t\n\n\0"),
		BYTES("MESSAGE\na:\\\n\n\0"),
		BYTES("MESSAGE\na\0:b\n\n\0"),
		BYTES("MESSAGE\ncontent-length:1\n\nab\0"),
		BYTES("MESSAGE\ncontent-length:-1\n\n\0"),
		BYTES("MESSAGE\ncontent-length:99999999999999999999999\n\n\0"),
	};
	struct stomp_frame frame;
	uint8_t copy[256], *large = malloc(STOMP_MAX_HEAD + 1);
	size_t used;

	(void)state;
	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++)
		assert_int_equal(read_copy(cases[i], copy, &frame, &used), BM_EPROTO);
	assert_non_null(large);
	memset(large, 'a', STOMP_MAX_HEAD + 1);
	assert_int_equal(stomp_read(large, STOMP_MAX_HEAD + 1, &frame, &used), BM_EPROTO);
	free(large);
}

/* Of a message that is too large, the head and how much is to come. */
static void test_parts(void **state)
{
	static const struct bytes known = BYTES("MESSAGE\nack:7\ncontent-length:100\n\nabc"),
				  unknown = BYTES("MESSAGE\nack:7\n\nabc");
	struct stomp_frame frame;
	uint8_t copy[64];
	size_t left;

	(void)state;
	memcpy(copy, known.data, known.len);
	assert_int_equal(stomp_read_part(copy, known.len, &frame, &left), 0);
	assert_string_equal(stomp_value(&frame, "ack"), "7");
	assert_int_equal(left, 98);
	memcpy(copy, unknown.data, unknown.len);
	assert_int_equal(stomp_read_part(copy, unknown.len, &frame, &left), 0);
	assert_int_equal(left, SIZE_MAX);
}

/* What is written reads the same; CONNECT alone has no escapes. */
static void test_written(void **state)
{
	static const char name[] = "a:\n\\", value[] = "b:\r\n\\c";
	struct stomp_frame frame;
	size_t len, used;
	char *text;
	FILE *out = open_memstream(&text, &len);

	(void)state;
	assert_non_null(out);
	stomp_begin(out, "SEND");
	stomp_header(out, name, value);
	stomp_end(out, "body");
	fclose(out);
	assert_int_equal(stomp_read((uint8_t *)text, len, &frame, &used), 0);
	assert_int_equal(used, len);
	assert_int_equal(frame.n, 1);
	assert_string_equal(stomp_value(&frame, name), value);
	free(text);

	out = open_memstream(&text, &len);
	assert_non_null(out);
	stomp_begin(out, "CONNECT");
	stomp_plain_header(out, "passcode", "a:b\\c");
	stomp_end(out, "");
	fclose(out);
	assert_string_equal(text, "CONNECT\npasscode:a:b\\c\n\n");
	free(text);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_frames),
		cmocka_unit_test(test_broken_frames),
		cmocka_unit_test(test_parts),
		cmocka_unit_test(test_written),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
