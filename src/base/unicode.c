#include "unicode.h"

#include <errno.h>
#include <fnmatch.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* iconv converts through a buffer of its own, which holds 8,160 characters in glibc. */
#define UNICODE_BUFFERED 8192

static bool unicode_begins(struct bytes in, const char *start, size_t len)
{
	return in.len >= len && !memcmp(in.data, start, len);
}

const char *unicode_find_mark(struct bytes start)
{
	if (unicode_begins(start, UNICODE_MARK, 3))
		return UNICODE_UTF8;
	if (unicode_begins(start, "\xff\xfe\0\0", 4) || unicode_begins(start, "\0\0\xfe\xff", 4))
		return "UTF-32";
	return unicode_begins(start, "\xff\xfe", 2) || unicode_begins(start, "\xfe\xff", 2)
		       ? "UTF-16"
		       : NULL;
}

const char *unicode_find_charset(struct bytes content_type)
{
	static const char *const names[] = {"UTF-16", "UTF-16LE", "UTF-16BE",
					    "UTF-32", "UTF-32LE", "UTF-32BE"};
	char type[256], pattern[96];

	if (!content_type.len || content_type.len >= sizeof(type) ||
	    !memchr(content_type.data, '=', content_type.len))
		return NULL;
	snprintf(type, sizeof(type), "%.*s", (int)content_type.len, content_type.data);
	for (size_t i = 0; i < sizeof(names) / sizeof(names[0]); i++) {
		snprintf(pattern, sizeof(pattern),
			 "*[; \t]charset=?(\")utf?(-)%.2s?(-)%s?([\"; \t]*)",
			 names[i] + strlen("UTF-"), names[i] + strlen("UTF-16"));
		if (!fnmatch(pattern, type, FNM_EXTMATCH | FNM_CASEFOLD))
			return names[i];
	}
	return NULL;
}

int unicode_open(const char *encoding, iconv_t *out)
{
	*out = iconv_open(UNICODE_UTF8, encoding);
	if ((intptr_t)*out != -1)
		return 0;
	return errno == EINVAL ? BM_EINVAL : BM_ENOMEM;
}

int unicode_convert(iconv_t converter, struct bytes *in, uint8_t *out, size_t *len)
{
	char *from = (char *)(uintptr_t)in->data, *to = (char *)out;
	size_t room = *len;
	const bool is_bad =
		iconv(converter, &from, &in->len, &to, &room) == (size_t)-1 && errno == EILSEQ;

	in->data = (const uint8_t *)from;
	*len -= room;
	return is_bad ? BM_EINVAL : 0;
}

/* iconv frees its buffer with the end of the text in it. Converting zeros overwrites that. */
void unicode_close(iconv_t converter)
{
	static const uint8_t zeros[4 * UNICODE_BUFFERED];
	uint8_t made[UNICODE_BUFFERED];
	size_t len = sizeof(made);

	(void)!unicode_convert(converter, &(struct bytes){zeros, sizeof(zeros)}, made, &len);
	iconv_close(converter);
}

static int unicode_text_convert(struct unicode_text *text, struct bytes in, const char *encoding)
{
	iconv_t converter;
	int error = unicode_open(encoding, &converter);

	if (error)
		return error;
	/* Two bytes of UTF-16 become at most three. */
	text->copy_len = in.len / 2 * 3 + 1;
	text->copy = malloc(text->copy_len);
	error = text->copy ? unicode_convert(converter, &in, text->copy, &text->copy_len)
			   : BM_ENOMEM;
	unicode_close(converter);
	text->utf8 = (struct bytes){text->copy, text->copy_len};
	return error ?: in.len ? BM_EINVAL : 0;
}

int unicode_text_init(struct unicode_text *text, struct bytes in, const char *charset)
{
	const char *encoding = charset ?: unicode_find_mark(in) ?: UNICODE_UTF8;
	int error = 0;

	*text = (struct unicode_text){.utf8 = in};
	if (strcmp(encoding, UNICODE_UTF8) != 0)
		error = unicode_text_convert(text, in, encoding);
	if (error)
		unicode_text_deinit(text);
	else if (unicode_begins(text->utf8, UNICODE_MARK, 3))
		text->utf8 = (struct bytes){text->utf8.data + 3, text->utf8.len - 3};
	return error;
}

void unicode_text_deinit(struct unicode_text *text)
{
	bytes_discard(text->copy, text->copy_len);
	*text = (struct unicode_text){0};
}

size_t unicode_read(struct bytes utf8, uint32_t *code)
{
	static const uint32_t least[] = {[2] = 0x80, [3] = 0x800, [4] = 0x10000};
	const uint8_t lead = utf8.len ? utf8.data[0] : 0xff;
	const size_t len = lead < 0xe0 ? 2 : lead < 0xf0 ? 3 : 4;

	*code = lead;
	if (lead < 0x80)
		return 1;
	if (lead < 0xc0 || lead > 0xf4 || len > utf8.len)
		return 0;
	*code &= 0x7fu >> len;
	for (size_t i = 1; i < len; i++) {
		if ((utf8.data[i] & 0xc0) != 0x80)
			return 0;
		*code = *code << 6 | (utf8.data[i] & 0x3f);
	}
	return *code < least[len] || *code > 0x10ffff || (*code >= 0xd800 && *code <= 0xdfff) ? 0
											      : len;
}

size_t unicode_put_utf8(uint8_t *to, uint32_t code)
{
	static const uint8_t leads[] = {0, 0xc0, 0xe0, 0xf0};
	const size_t follow = (size_t)(code >= 0x80) + (code >= 0x800) + (code >= 0x10000);

	to[0] = (uint8_t)(leads[follow] | code >> 6 * follow);
	for (size_t i = 1; i <= follow; i++)
		to[i] = (uint8_t)(0x80 | (code >> 6 * (follow - i) & 0x3f));
	return follow + 1;
}

bool unicode_is_control(uint32_t code)
{
	return code < 0x20 || (code >= 0x7f && code < 0xa0) || code == 0x61c || code == 0x200e ||
	       code == 0x200f || (code >= 0x2028 && code <= 0x202e) ||
	       (code >= 0x2066 && code <= 0x2069);
}
