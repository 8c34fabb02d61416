#include <time.h>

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

int endpoint_read_time(const char *text, int64_t *seconds)
{
	struct tm tm = {0}, normal, zone = {0};
	const char *rest = strptime(text, "%Y-%m-%d", &tm);

	/* RFC 3339, 5.6 allows "t" and "z". */
	rest = rest && (*rest == 'T' || *rest == 't') ? strptime(rest + 1, "%H:%M:%S", &tm) : NULL;
	if (rest && *rest == '.')
		rest += 1 + strspn(rest + 1, "0123456789");
	rest = rest ? strptime(strcmp(rest, "z") ? rest : "Z", "%z", &zone) : NULL;
	/* timegm would move the 31st of February into March. */
	normal = tm;
	*seconds = (int64_t)timegm(&normal) - zone.tm_gmtoff;
	return !rest || *rest || strspn(text, "0123456789") != 4 || normal.tm_mday != tm.tm_mday
		       ? BM_EINVAL
		       : 0;
}
