#include "date.h"

#include <ctype.h>
#include <fnmatch.h>
#include <locale.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <time.h>

#include "base/clock.h"
#include "spelling.h"

#define DATE_TEXT_MAX   96
#define DATE_FIRST_YEAR 1000
#define DATE_1900_S     INT64_C(-2208988800)
#define DATE_1904_S     INT64_C(-2082844800)
#define DATE_LAST_S     INT64_C(253402300799) /* a Timestamp ends with the year 9999 */
#define DATE_DIGITS     "0123456789"
#define DATE_COUNT(a)   (sizeof(a) / sizeof((a)[0]))

/* The forms of a day, once its parts are joined by hyphens. Those of an order need it chosen. */
static const struct {
	const char *format;
	enum date_order order;
} date_days[] = {
	{"%Y-%m-%d", DATE_UNKNOWN}, {"%Y-%b-%d", DATE_UNKNOWN},   {"%d-%b-%Y", DATE_UNKNOWN},
	{"%b-%d-%Y", DATE_UNKNOWN}, {"%d-%m-%Y", DATE_DAY_FIRST}, {"%m-%d-%Y", DATE_MONTH_FIRST},
};

/* strptime alone would read 13:4 as 13:04, and 0860 as 08:06:00. */
static const struct {
	const char *shape, *format;
} date_clocks[] = {
	{"?(?)?:??", "%H:%M"},
	{"?(?)?:??:??", "%H:%M:%S"},
	{"????", "%H%M"},
	{"??????", "%H%M%S"},
};

struct date_parts {
	char text[DATE_TEXT_MAX], day[DATE_TEXT_MAX + 3];
	bool has_year, is_dotted, is_compact;
	const char *time; /* the rest of the text */
	/* The day by each order, and the bit 1 << order for each one that fits. */
	struct tm by_order[DATE_MIXED];
	unsigned fits;
};

/* Returns whether the whole text has the format. Months have their English names in any locale. */
static bool date_fits(const char *text, const char *format, struct tm *tm)
{
	const locale_t plain = newlocale(LC_ALL_MASK, "C", NULL);

	if (!plain)
		return false;
	text = strptime_l(text, format, tm, plain);
	freelocale(plain);
	return text && !*text;
}

static bool date_skip(const char **p, const char *word)
{
	const size_t len = strlen(word);

	if (strncmp(*p, word, len) != 0)
		return false;
	*p += len;
	return true;
}

static void date_skip_separators(const char **p, bool is_last)
{
	static const char *const endings[] = {"年", "月", "日", "년", "월",
					      "일", "st", "nd", "rd", "th"};

	for (size_t i = 0; i < DATE_COUNT(endings); i++)
		date_skip(p, endings[i]);
	*p += strspn(*p, is_last ? " .,t" : " .,-/:");
}

/* Returns false unless the text begins with three numbers, or with two and the name of a month. */
static bool date_split(const char *text, struct date_parts *out)
{
	const char *p = out->text;
	char *to = out->day;
	size_t len, names = 0;

	if (spelling_fold(text, out->text, sizeof(out->text)))
		return false;
	len = strspn(p, DATE_DIGITS);
	out->is_compact = len == strlen("20260131") || len == strlen("202601311345") ||
			  len == strlen("20260131134500");
	for (int i = 0; i < 3; i++) {
		const size_t digits = out->is_compact ? (i ? 2 : 4) : strspn(p, DATE_DIGITS);

		len = digits ?: strspn(p, "abcdefghijklmnopqrstuvwxyz");
		*(char *)mempcpy(to, p, len) = '\0';
		/* British spreadsheets write "Sept". */
		if (!strcmp(to, "sept"))
			to[strlen("sep")] = '\0';
		if (digits > 4 ||
		    (!digits && (i == 2 || names++ || !date_fits(to, "%b", &(struct tm){0}))))
			return false;
		out->has_year |= digits == 4 && i != 1;
		to = stpcpy(to + strlen(to), i == 2 ? "" : "-");
		p += len;
		out->is_dotted |= !i && *p == '.';
		date_skip_separators(&p, i == 2);
	}
	out->time = p;
	for (size_t i = 0; i < DATE_COUNT(date_days); i++) {
		struct tm tm = {0};

		if (date_fits(out->day, date_days[i].format, &tm) &&
		    tm.tm_year + 1900 >= DATE_FIRST_YEAR) {
			out->by_order[date_days[i].order] = tm;
			out->fits |= 1u << date_days[i].order;
		}
	}
	return true;
}

static enum date_order date_proven_order(const struct date_parts *d)
{
	return d->fits == 1u << DATE_DAY_FIRST     ? DATE_DAY_FIRST
	       : d->fits == 1u << DATE_MONTH_FIRST ? DATE_MONTH_FIRST
						   : DATE_UNKNOWN;
}

enum date_order date_order_of(const char *text)
{
	struct date_parts d = {0};

	return date_split(text, &d) ? date_proven_order(&d) : DATE_UNKNOWN;
}

static enum date_fault date_read_day(const struct date_parts *d, enum date_order order,
				     struct tm *tm)
{
	const struct tm *day_first = &d->by_order[DATE_DAY_FIRST];
	struct tm normal;

	if (!d->has_year)
		return DATE_SHORT_YEAR;
	if (!d->fits || d->fits & 1u << DATE_UNKNOWN)
		order = DATE_UNKNOWN;
	else if (order == DATE_DAY_FIRST || (order == DATE_MONTH_FIRST && !d->is_dotted))
		; /* The caller's order holds, even if no such day exists. */
	else if (date_proven_order(d))
		order = date_proven_order(d);
	else if (day_first->tm_mday == day_first->tm_mon + 1 || (d->is_dotted && !order))
		order = DATE_DAY_FIRST;
	else
		return DATE_AMBIGUOUS;
	normal = *tm = d->by_order[order];
	/* timegm moves the 31st of February into March. */
	timegm(&normal);
	return d->fits & 1u << order && normal.tm_mday == tm->tm_mday ? DATE_GOOD
								      : DATE_NO_SUCH_DAY;
}

/* The hours that the word for a half of the day adds; -1 if there is no such word at p. */
static int date_read_half(const char **p)
{
	static const char *const words[] = {"am",   "pm",   "a.m.", "p.m.", "上午",
					    "下午", "午前", "午後", "오전", "오후"};

	for (size_t i = 0; i < DATE_COUNT(words); i++) {
		if (date_skip(p, words[i])) {
			date_skip(p, " ");
			return i % 2 ? 12 : 0;
		}
	}
	return -1;
}

/* After a compact date, the time may be compact, too: 20260131134500. */
static bool date_read_clock(const char **p, bool is_compact, struct tm *tm)
{
	int half = date_read_half(p);
	const size_t len = strspn(*p, DATE_DIGITS ":");
	char clock[DATE_TEXT_MAX] = "";
	bool fits = false;

	memcpy(clock, *p, len);
	*p += len;
	for (size_t i = 0; !fits && i < DATE_COUNT(date_clocks); i++)
		fits = !fnmatch(date_clocks[i].shape, clock, FNM_EXTMATCH) &&
		       date_fits(clock, date_clocks[i].format, tm);
	if (!fits || (!is_compact && !strchr(clock, ':')))
		return false;
	if (date_skip(p, ".") || date_skip(p, ","))
		*p += strspn(*p, DATE_DIGITS);
	date_skip(p, " ");
	if (half < 0)
		half = date_read_half(p);
	if (half >= 0) {
		if (tm->tm_hour > 12)
			return false;
		tm->tm_hour = tm->tm_hour % 12 + half;
	}
	return tm->tm_sec <= 60;
}

/* The zone is the end of the text. */
static bool date_read_zone(const char *p, long *offset_s)
{
	struct tm zone = {0};

	if (!date_skip(&p, "utc") && !date_skip(&p, "gmt"))
		date_skip(&p, "z");
	if (*p && !date_fits(p, "%z", &zone))
		return false;
	*offset_s = zone.tm_gmtoff;
	return true;
}

/* A date with its time of day, if it has one. */
struct date_reading {
	struct tm tm;
	long offset_s;
	bool has_clock, has_zone;
};

static enum date_fault date_read(const char *text, enum date_order order, struct date_reading *out)
{
	struct date_parts d = {0};
	enum date_fault fault;

	if (!date_split(text, &d))
		return DATE_MALFORMED;
	fault = date_read_day(&d, order, &out->tm);
	if (fault)
		return fault;
	out->has_clock = *d.time;
	if ((out->has_clock && !date_read_clock(&d.time, d.is_compact, &out->tm)) ||
	    !date_read_zone(d.time, &out->offset_s))
		return DATE_MALFORMED;
	out->has_zone = *d.time;
	out->tm.tm_isdst = -1;
	return DATE_GOOD;
}

static bool date_is_midnight(const struct date_reading *d)
{
	return !d->tm.tm_hour && !d->tm.tm_min && !d->tm.tm_sec;
}

bool date_has_time(const char *text)
{
	struct date_reading d = {0};

	/* The order of day and month does not change the time. */
	return (!date_read(text, DATE_DAY_FIRST, &d) || !date_read(text, DATE_MONTH_FIRST, &d)) &&
	       !date_is_midnight(&d);
}

int64_t date_local_clock(int64_t seconds)
{
	const time_t at = seconds;
	struct tm local;

	return localtime_r(&at, &local) ? seconds + local.tm_gmtoff : seconds;
}

/*
 * Returns the first second at which the local clock has reached a midnight. mktime would have to
 * guess if a change to or from summer time skips that midnight, or repeats it.
 */
static int64_t date_begin_day(int64_t midnight)
{
	int64_t before = midnight - CLOCK_DAY_S, reached = midnight + CLOCK_DAY_S;

	tzset();
	while (reached - before > 1) {
		const int64_t middle = before + (reached - before) / 2;

		if (date_local_clock(middle) < midnight)
			before = middle;
		else
			reached = middle;
	}
	return reached;
}

enum date_fault date_parse_as(const char *text, enum date_order order, enum date_edge edge,
			      int64_t *seconds)
{
	struct date_reading d = {0};
	const enum date_fault fault = date_read(text, order, &d);

	if (fault)
		return fault;
	if (d.has_zone)
		*seconds = timegm(&d.tm) - d.offset_s;
	else if (!date_is_midnight(&d))
		*seconds = mktime(&d.tm);
	else if (edge == DATE_END_AMONG_DAYS || (edge == DATE_END && !d.has_clock))
		*seconds = MIN(date_begin_day(timegm(&d.tm) + CLOCK_DAY_S) - 1, DATE_LAST_S);
	else
		*seconds = date_begin_day(timegm(&d.tm));
	return DATE_GOOD;
}

enum date_fault date_parse(const char *text, enum date_order order, int64_t *seconds)
{
	return date_parse_as(text, order, DATE_BEGINNING, seconds);
}

bool date_is_filler(int64_t seconds)
{
	const int64_t shown = date_local_clock(seconds);

	return shown < DATE_1900_S + CLOCK_DAY_S || llabs(shown - DATE_1904_S) < CLOCK_DAY_S ||
	       llabs(shown) < CLOCK_DAY_S;
}
