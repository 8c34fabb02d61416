/* Times as people write and read them. */
#include <stdio.h>
#include <time.h>

#include "cli.h"

int time_parse(const char *text, int64_t *out)
{
	static const char *const formats[] = {"%Y-%m-%dT%H:%M:%SZ", "%Y-%m-%d"};

	/* strptime would read 31-12-26 as a day of the year 31. */
	if (strspn(text, "0123456789") != 4 || *text == '0')
		return BM_EINVAL;
	for (size_t i = 0; i < sizeof(formats) / sizeof(formats[0]); i++) {
		struct tm tm = {.tm_isdst = 0}, normal;
		const char *rest = strptime(text, formats[i], &tm);

		if (!rest || *rest)
			continue;
		/* timegm would move the 31st of February into March. */
		normal = tm;
		*out = timegm(&normal);
		if (!*out || normal.tm_mday != tm.tm_mday)
			return BM_EINVAL;
		return 0;
	}
	return BM_EINVAL;
}

void time_format(const Google__Protobuf__Timestamp *t, char out[32])
{
	time_t seconds = t ? (time_t)t->seconds : 0;
	struct tm tm;

	if (!t || !gmtime_r(&seconds, &tm) || !strftime(out, 32, "%Y-%m-%dT%H:%M:%SZ", &tm))
		out[0] = '\0';
}
