#include "endpoint.h"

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

json_t *endpoint_read_json(struct bytes text, json_error_t *where)
{
	return read_is_small(text) ? json_loadb((const char *)text.data, text.len,
						JSON_REJECT_DUPLICATES, where)
				   : NULL;
}
