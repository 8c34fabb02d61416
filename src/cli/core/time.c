/* Times as people write and read them. */
#include <stdio.h>
#include <time.h>

#include "base/parse.h"
#include "base/text/date.h"
#include "base/utc.h"
#include "cli/cli.h"

/* A hundred years. */
#define TIME_MAX_DISTANCE_MS (UINT64_C(36525) * 86400 * 1000)

int time_parse(const char *text, bool is_end, int64_t *out)
{
	const bool has_sign = *text == '+' || *text == '-';
	uint64_t ms;

	if ((has_sign || is_end) &&
	    !parse_duration_ms(text + has_sign, 1000, TIME_MAX_DISTANCE_MS, &ms))
		*out = time(NULL) + (*text == '-' ? -1 : 1) * (int64_t)(ms / 1000);
	else if (date_parse(text, DATE_UNKNOWN, out))
		return BM_EINVAL;
	return *out ? 0 : BM_EINVAL;
}

void time_format(const Google__Protobuf__Timestamp *t, char out[32])
{
	out[0] = '\0';
	if (t)
		utc_format_time(t->seconds, out);
}
