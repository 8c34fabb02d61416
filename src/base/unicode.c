#include "unicode.h"

#include <stdbool.h>
#include <stdlib.h>
#include <string.h>

size_t unicode_put_utf8(uint8_t *to, uint32_t code)
{
	static const uint8_t leads[] = {0, 0xc0, 0xe0, 0xf0};
	const size_t follow = (size_t)(code >= 0x80) + (code >= 0x800) + (code >= 0x10000);

	to[0] = (uint8_t)(leads[follow] | code >> 6 * follow);
	for (size_t i = 1; i <= follow; i++)
		to[i] = (uint8_t)(0x80 | (code >> 6 * (follow - i) & 0x3f));
	return follow + 1;
}

static bool unicode_skip(struct bytes *in, const char *mark)
{
	const size_t len = strlen(mark);

	if (in->len < len || memcmp(in->data, mark, len) != 0)
		return false;
	*in = (struct bytes){in->data + len, in->len - len};
	return true;
}

static bool unicode_take_unit(struct bytes *in, bool is_big_endian, uint32_t *unit)
{
	if (in->len < 2)
		return false;
	*unit = (uint32_t)in->data[!is_big_endian] << 8 | in->data[is_big_endian];
	*in = (struct bytes){in->data + 2, in->len - 2};
	return true;
}

static bool unicode_take_code(struct bytes *in, bool is_big_endian, uint32_t *code)
{
	uint32_t low;

	if (!unicode_take_unit(in, is_big_endian, code))
		return false;
	if (*code < 0xd800 || *code > 0xdfff)
		return true;
	if (*code > 0xdbff || !unicode_take_unit(in, is_big_endian, &low) || low < 0xdc00 ||
	    low > 0xdfff)
		return false;
	*code = 0x10000 + ((*code - 0xd800) << 10) + (low - 0xdc00);
	return true;
}

static int unicode_convert(struct unicode_text *text, struct bytes in, bool is_big_endian)
{
	uint8_t *copy = malloc(in.len / 2 * 3 + 1);
	size_t len = 0;

	if (!copy)
		return BM_ENOMEM;
	while (in.len) {
		uint32_t code;

		if (!unicode_take_code(&in, is_big_endian, &code)) {
			bytes_discard(copy, len);
			return BM_EINVAL;
		}
		len += unicode_put_utf8(copy + len, code);
	}
	*text = (struct unicode_text){{copy, len}, copy};
	return 0;
}

int unicode_text_init(struct unicode_text *text, struct bytes in)
{
	*text = (struct unicode_text){.utf8 = in};
	if (in.len < 2 || unicode_skip(&text->utf8, "\xef\xbb\xbf"))
		return 0;
	if (unicode_skip(&in, "\xff\xfe") || (in.data[0] && !in.data[1]))
		return unicode_convert(text, in, false);
	if (unicode_skip(&in, "\xfe\xff") || (!in.data[0] && in.data[1]))
		return unicode_convert(text, in, true);
	return 0;
}

void unicode_text_deinit(struct unicode_text *text)
{
	if (text->copy)
		bytes_discard(text->copy, text->utf8.len);
	*text = (struct unicode_text){0};
}
