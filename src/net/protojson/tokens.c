#include "tokens.h"

#include <ctype.h>

#include "base/unicode.h"

int tokens_peek(struct tokens *tokens)
{
	for (; tokens->at < tokens->end; tokens->at++) {
		const uint8_t c = *tokens->at;

		if (c != ' ' && c != '\n' && c != '\r' && c != '\t')
			return c;
	}
	return -1;
}

static bool tokens_take_here(struct tokens *tokens, const char *literal)
{
	const size_t len = strlen(literal);

	if ((size_t)(tokens->end - tokens->at) < len || memcmp(tokens->at, literal, len) != 0)
		return false;
	tokens->at += len;
	return true;
}

bool tokens_take(struct tokens *tokens, const char *literal)
{
	return tokens_peek(tokens) == *literal && tokens_take_here(tokens, literal);
}

struct bytes tokens_number(struct tokens *tokens)
{
	const uint8_t *first = tokens_peek(tokens) < 0 ? tokens->end : tokens->at;

	while (tokens->at < tokens->end &&
	       (isdigit(*tokens->at) || (*tokens->at && strchr("+-.eE", *tokens->at))))
		tokens->at++;
	return (struct bytes){first, (size_t)(tokens->at - first)};
}

/* Reads \uXXXX. */
static bool tokens_code_unit(struct tokens *tokens, uint32_t *out)
{
	char hex[sizeof("ffff")] = "";
	uint8_t pair[2];

	if (!tokens_take_here(tokens, "\\u") || tokens->end - tokens->at < 4)
		return false;
	if (bytes_from_hex(memcpy(hex, tokens->at, 4), pair, sizeof(pair)))
		return false;
	tokens->at += 4;
	*out = (uint32_t)pair[0] << 8 | pair[1];
	return true;
}

/* Reads an escape, of which two characters at least are there. */
static bool tokens_escape(struct tokens *tokens, uint32_t *code)
{
	static const char letters[] = "/\"\\bfnrt", meanings[] = "/\"\\\b\f\n\r\t";
	const char *letter = memchr(letters, tokens->at[1], strlen(letters));
	uint32_t low;

	if (letter) {
		*code = (uint8_t)meanings[letter - letters];
		tokens->at += 2;
		return true;
	}
	if (!tokens_code_unit(tokens, code))
		return false;
	if (*code < 0xd800 || *code > 0xdfff)
		return true;
	if (*code > 0xdbff || !tokens_code_unit(tokens, &low) || low < 0xdc00 || low > 0xdfff)
		return false;
	*code = 0x10000 + ((*code - 0xd800) << 10) + (low - 0xdc00);
	return true;
}

/* Appends the characters before the next escape or the quote. Text has no control characters. */
static bool tokens_append_plain(struct tokens *tokens, const uint8_t *quote, bool is_text,
				ProtobufCBinaryData *to)
{
	const uint8_t *escape = memchr(tokens->at, '\\', (size_t)(quote - tokens->at));
	const size_t len = (size_t)((escape ? escape : quote) - tokens->at);

	for (size_t i = 0; is_text && i < len; i++) {
		if (tokens->at[i] < ' ')
			return false;
	}
	if (to->data + to->len != tokens->at)
		memmove(to->data + to->len, tokens->at, len);
	to->len += len;
	tokens->at += len;
	return true;
}

/* Stops at the closing quote. The search for it is repeated only after an escaped quote. */
static const char *tokens_unescape(struct tokens *tokens, bool is_text, ProtobufCBinaryData *to)
{
	for (const uint8_t *quote = tokens->at - 1;;) {
		uint32_t code;

		if (quote < tokens->at)
			quote = memchr(tokens->at, '"', (size_t)(tokens->end - tokens->at));
		if (!quote)
			return "the string has no closing quote";
		if (!tokens_append_plain(tokens, quote, is_text, to))
			return "a control character in a string must be escaped";
		if (tokens->at == quote)
			return NULL;
		if (!tokens_escape(tokens, &code))
			return "the string has an invalid escape";
		to->len += unicode_put_utf8(to->data + to->len, code);
	}
}

const char *tokens_string(struct tokens *tokens, bool is_text, ProtobufCBinaryData *out)
{
	const bool is_string = tokens_take(tokens, "\"");
	const char *fault;

	*out = (ProtobufCBinaryData){.data = tokens->at};
	fault = is_string ? tokens_unescape(tokens, is_text, out)
			  : "expected a string in double quotes";
	if (fault)
		return fault;
	tokens->at++;
	out->data[out->len] = '\0';
	return !is_text || wire_text_is_valid((struct bytes){out->data, out->len})
		       ? NULL
		       : "expected UTF-8 without NUL";
}
