/* Base64 in its three forms. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "base/base64.h"

static void test_forms(void **state)
{
	static const char *const texts[] = {"+/8=", "+/8", "-_8"};
	char text[BASE64_TEXT_SIZE(2)];

	(void)state;
	for (enum base64_form form = BASE64_PADDED; form <= BASE64_URL; form++) {
		assert_int_equal(base64_encode(bytes_of_text("\xfb\xff"), form, text),
				 strlen(texts[form]));
		assert_string_equal(text, texts[form]);
	}
}

/* Each text gets a line end at a random place, and is decoded apart and in place. */
static void test_round_trips(void **state)
{
	unsigned seed = 1;

	(void)state;
	for (size_t i = 0; i < 3000; i++) {
		uint8_t data[40], *apart;
		char text[BASE64_TEXT_SIZE(sizeof(data)) + 1];
		const size_t n = i / 3 % sizeof(data);
		size_t len, cut, made;

		for (size_t at = 0; at < sizeof(data); at++)
			data[at] = (uint8_t)rand_r(&seed);
		len = base64_encode((struct bytes){data, n}, (enum base64_form)(i % 3), text);
		cut = (size_t)rand_r(&seed) % ++len;
		memmove(text + cut + 1, text + cut, len - cut);
		text[cut] = '\n';
		apart = malloc(BASE64_BYTES_SIZE(len));
		assert_int_equal(base64_decode(bytes_of_text(text), "", apart, &made), BM_EINVAL);
		assert_int_equal(base64_decode(bytes_of_text(text), BASE64_LINE_ENDS, apart, &made),
				 0);
		assert_int_equal(made, n);
		assert_memory_equal(apart, data, n);
		free(apart);
		assert_int_equal(
			base64_decode(bytes_of_text(text), BASE64_SPACES, (uint8_t *)text, &made),
			0);
		assert_memory_equal(text, data, n);
	}
}

static void test_bad_texts(void **state)
{
	static const char *const texts[] = {
		"A", "AA=", "A===", "AAAA=", "====", "AA==AAAA", "AA=A", "AAA!", "AAA\xc3"};
	uint8_t out[16];
	size_t len;

	(void)state;
	for (size_t i = 0; i < sizeof(texts) / sizeof(texts[0]); i++)
		assert_int_equal(base64_decode(bytes_of_text(texts[i]), BASE64_SPACES, out, &len),
				 BM_EINVAL);
	assert_int_equal(base64_decode((struct bytes){(const uint8_t *)"AA\0A", 4}, "", out, &len),
			 BM_EINVAL);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_forms),
		cmocka_unit_test(test_round_trips),
		cmocka_unit_test(test_bad_texts),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
