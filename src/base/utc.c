#include "utc.h"

#include <openssl/asn1.h>
#include <string.h>
#include <time.h>

const char *utc_format_time(int64_t seconds, char out[UTC_SIZE])
{
	const time_t at = seconds;
	struct tm tm;

	if (!gmtime_r(&at, &tm) || !strftime(out, UTC_SIZE, "%Y-%m-%dT%H:%M:%SZ", &tm))
		out[0] = '\0';
	return out;
}

const char *utc_format_day(int64_t seconds, char out[UTC_SIZE])
{
	out[strcspn(utc_format_time(seconds, out), "T")] = '\0';
	return out;
}

int utc_parse_time(const char *text, int64_t *seconds)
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

int utc_parse_day(const char *text, int64_t *seconds)
{
	char written[UTC_SIZE];
	struct tm day = {0};

	if (strlen(text) != strlen("2026-01-31") || !strptime(text, "%Y-%m-%d", &day))
		return BM_EINVAL;
	*seconds = timegm(&day);
	return strcmp(utc_format_day(*seconds, written), text) != 0 ? BM_EINVAL : 0;
}

int64_t utc_from_asn1(const ASN1_TIME *time)
{
	struct tm tm;

	return time && ASN1_TIME_to_tm(time, &tm) == 1 ? timegm(&tm) : 0;
}
