#include "endpoint.h"

#include "base/unicode.h"

/*
 * A value takes tens of bytes of memory and as few as two in the text; the largest requests have
 * some hundred.
 */
#define MAX_VALUES 10000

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

json_t *endpoint_read_json(struct bytes text, const char *charset, json_error_t *where)
{
	struct unicode_text unicode;
	json_t *root = NULL;

	if (unicode_text_init(&unicode, text, charset))
		return NULL;
	if (read_is_small(unicode.utf8))
		root = json_loadb((const char *)unicode.utf8.data, unicode.utf8.len,
				  JSON_REJECT_DUPLICATES, where);
	unicode_text_deinit(&unicode);
	return root;
}
