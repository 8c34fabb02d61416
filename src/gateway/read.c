/*
 * jansson reads a character at a time, which would be most of a gateway's work on a picture. So it
 * gets the document with its long string values emptied, and they are filled in afterwards. The
 * strings of the document and of the tree are paired by their order alone, which jansson keeps.
 */
#include "endpoint.h"

#include <ctype.h>
#include <stdlib.h>
#include <string.h>

#include "base/unicode.h"

/*
 * A value takes tens of bytes of memory and as few as two in the text; the largest requests have
 * some hundred.
 */
#define MAX_VALUES 10000
/* Shorter strings are left to jansson. */
#define READ_LONG 256

/* Counts what separates values, outside of texts. */
static bool read_is_small(struct bytes text)
{
	bool quoted = false;
	size_t n = 0;

	for (size_t i = 0; i < text.len && n <= MAX_VALUES; i++) {
		uint8_t c = text.data[i];

		if (quoted && c == '\\')
			i++;
		else if (c == '"')
			quoted = !quoted;
		else
			n += !quoted && (c == ',' || c == '[' || c == '{');
	}
	return n <= MAX_VALUES;
}

/* Returns the quote that ends the string whose first character is at start, or NULL. */
static const uint8_t *read_find_end(const uint8_t *start, const uint8_t *end)
{
	for (const uint8_t *at = start; (at = memchr(at, '"', (size_t)(end - at))); at++) {
		const uint8_t *escapes = at;

		while (escapes > start && escapes[-1] == '\\')
			escapes--;
		if ((at - escapes) % 2 == 0)
			return at;
	}
	return NULL;
}

/* Finds what is between the quotes of the next string that is not a key, and moves rest behind. */
static bool read_next_string(struct bytes *rest, struct bytes *out)
{
	const uint8_t *at = rest->data, *end = at + rest->len;

	do {
		const uint8_t *open = memchr(at, '"', (size_t)(end - at));
		const uint8_t *close = open ? read_find_end(open + 1, end) : NULL;

		if (!close)
			return false;
		*out = (struct bytes){open + 1, (size_t)(close - open - 1)};
		at = close + 1;
		while (at < end && isspace(*at))
			at++;
	} while (at < end && *at == ':');
	*rest = (struct bytes){at, (size_t)(end - at)};
	return true;
}

/* Copies a document without the contents of its long strings, and returns the copy's length. */
static size_t read_shorten(struct bytes text, uint8_t *out)
{
	struct bytes rest = text, string;
	size_t from = 0, len = 0;

	while (read_next_string(&rest, &string)) {
		const size_t start = (size_t)(string.data - text.data);

		if (string.len < READ_LONG)
			continue;
		memcpy(out + len, text.data + from, start - from);
		len += start - from;
		from = start + string.len;
	}
	memcpy(out + len, text.data + from, text.len - from);
	return len + text.len - from;
}

/* Returns whether all bytes are from 0x20 to 0x7f. Subtracting 0x20 sets a lower one's high bit. */
static bool read_is_ascii(struct bytes string)
{
	const uint64_t ones = UINT64_MAX / 255;
	uint64_t word, high = 0;
	size_t i = 0;

	for (; i + sizeof(word) <= string.len; i += sizeof(word)) {
		memcpy(&word, string.data + i, sizeof(word));
		high |= word | (word - 0x20 * ones);
	}
	for (; i < string.len; i++)
		high |= string.data[i] | (string.data[i] - 0x20u);
	return !(high & 0x80 * ones);
}

/*
 * Reads an escape that writers of JSON put into base64, and returns its length, or 0 for any other.
 * PHP escapes the slash, .NET the plus, Gson the padding, and MIME has line ends. The comparison
 * stops at the string's closing quote at the latest, because none of these has a quote.
 */
static size_t read_escape(const uint8_t *at, uint8_t *out)
{
	static const struct {
		char text[7];
		uint8_t len, value;
	} known[] = {
		{"\\/", 2, '/'},      {"\\n", 2, '\n'},     {"\\r", 2, '\r'},
		{"\\u002B", 6, '+'},  {"\\u002b", 6, '+'},  {"\\u002F", 6, '/'},
		{"\\u002f", 6, '/'},  {"\\u003D", 6, '='},  {"\\u003d", 6, '='},
		{"\\u000D", 6, '\r'}, {"\\u000d", 6, '\r'}, {"\\u000A", 6, '\n'},
		{"\\u000a", 6, '\n'},
	};

	for (size_t i = 0; i < sizeof(known) / sizeof(known[0]); i++) {
		size_t same = 1;

		while (same < known[i].len && at[same] == (uint8_t)known[i].text[same])
			same++;
		if (same == known[i].len) {
			*out = known[i].value;
			return same;
		}
	}
	return 0;
}

/* Returns false if the string has an unusual escape. Sets len to the bytes written in any case. */
static bool read_unescape(struct bytes string, uint8_t *out, size_t *len)
{
	const uint8_t *at = string.data, *end = at + string.len;

	for (*len = 0;; ++*len) {
		const uint8_t *escape = memchr(at, '\\', (size_t)(end - at));
		size_t n = (size_t)((escape ?: end) - at);

		memcpy(out + *len, at, n);
		*len += n;
		if (!escape)
			return true;
		n = read_escape(escape, out + *len);
		if (!n)
			return false;
		at = escape + n;
	}
}

/* Gives value the contents of a long string. Returns false if that is not valid JSON. */
static bool read_set_string(json_t *value, struct bytes string, uint8_t *scratch)
{
	json_t *parsed;
	size_t len = 0;
	bool ok = read_is_ascii(string) && read_unescape(string, scratch, &len) &&
		  !json_string_setn_nocheck(value, (const char *)scratch, len);

	bytes_wipe(scratch, len);
	if (ok)
		return true;
	parsed = json_loadb((const char *)string.data - 1, string.len + 2, JSON_DECODE_ANY, NULL);
	ok = parsed && !json_string_setn_nocheck(value, json_string_value(parsed),
						 json_string_length(parsed));
	json_decref(parsed);
	return ok;
}

/* Fills in the long strings below value from rest. jansson has limited the depth. */
static bool read_fill(json_t *value, struct bytes *rest, uint8_t *scratch)
{
	struct bytes string;
	bool ok = true;

	if (json_is_string(value))
		return read_next_string(rest, &string) &&
		       (string.len < READ_LONG || read_set_string(value, string, scratch));
	for (size_t i = 0; ok && i < json_array_size(value); i++)
		ok = read_fill(json_array_get(value, i), rest, scratch);
	for (void *at = json_object_iter(value); ok && at; at = json_object_iter_next(value, at))
		ok = read_fill(json_object_iter_value(at), rest, scratch);
	return ok;
}

static json_t *read_parse(struct bytes text, json_error_t *where)
{
	return json_loadb((const char *)text.data, text.len, JSON_REJECT_DUPLICATES, where);
}

static json_t *read_document(struct bytes text, json_error_t *where)
{
	uint8_t *scratch;
	struct bytes shorter, rest = text;
	json_t *root;
	bool is_small;

	if (text.len < READ_LONG)
		return read_parse(text, where);
	scratch = malloc(text.len);
	if (!scratch)
		return NULL;
	shorter = (struct bytes){scratch, read_shorten(text, scratch)};
	is_small = read_is_small(shorter);
	root = is_small ? read_parse(shorter, where) : NULL;
	bytes_wipe(scratch, shorter.len);
	if (is_small && !(root && read_fill(root, &rest, scratch))) {
		/* The error has to name its line and column in the whole text. */
		json_decref(root);
		root = read_parse(text, where);
	}
	free(scratch);
	return root;
}

json_t *endpoint_read_json(struct bytes text, const char *charset, json_error_t *where)
{
	struct unicode_text unicode;
	json_t *root;

	if (unicode_text_init(&unicode, text, charset))
		return NULL;
	root = read_document(unicode.utf8, where);
	unicode_text_deinit(&unicode);
	return root;
}
