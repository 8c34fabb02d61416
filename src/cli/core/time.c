/* Times as people write and read them. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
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
	else if (date_parse_as(text, DATE_UNKNOWN, is_end ? DATE_END : DATE_BEGINNING, out))
		return BM_EINVAL;
	return *out ? 0 : BM_EINVAL;
}

void time_format(const Google__Protobuf__Timestamp *t, char out[32])
{
	int64_t shown, east_s;
	char *zone;

	out[0] = '\0';
	if (!t)
		return;
	shown = date_local_clock(t->seconds);
	east_s = shown - t->seconds;
	zone = strchr(utc_format_time(shown, out), 'Z');
	/* RFC 3339 cannot write the offsets of some old zones, which had seconds. */
	if (!zone || !east_s || east_s % 60 || zone - out > 32 - (int)sizeof("+08:00"))
		utc_format_time(t->seconds, out);
	else
		snprintf(zone, sizeof("+08:00"), "%c%02u:%02u", east_s < 0 ? '-' : '+',
			 (unsigned)llabs(east_s) / 3600 % 100, (unsigned)llabs(east_s) / 60 % 60);
}
