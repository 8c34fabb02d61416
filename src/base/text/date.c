#include "date.h"

#include <ctype.h>
#include <stdbool.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "base/clock.h"
#include "spelling.h"

#define DATE_TEXT_MAX   96
#define DATE_FIRST_YEAR 1000
#define DATE_1900_S     INT64_C(-2208988800)
#define DATE_1904_S     INT64_C(-2082844800)

/* A date taken apart. A part without digits is the name of a month. */
struct date_parts {
	char text[DATE_TEXT_MAX];
	int value[3], digits[3];
	bool dotted, compact;
	const char *time; /* the rest of the text */
};

/* In English, German, French, Spanish, Italian, Portuguese and Dutch. */
static const char *const date_months[12] = {
	" january januar jänner janvier enero gennaio janeiro januari",
	" february februar février febrero febbraio fevereiro februari",
	" march märz mrz mars marzo março maart mrt",
	" april avril abril aprile",
	" may mai mayo maggio maio mei",
	" june juni juin junio giugno junho",
	" july juli juillet julio luglio julho",
	" august août agosto augustus",
	" september septembre septiembre settembre setembro",
	" october oktober octobre octubre ottobre outubro",
	" november novembre noviembre novembro",
	" december dezember décembre diciembre dicembre dezembro",
};

static bool date_skip(const char **p, const char *word)
{
	const size_t len = strlen(word);

	if (strncmp(*p, word, len) != 0)
		return false;
	*p += len;
	return true;
}

/* Reads up to max digits, and returns how many there were. */
static int date_read_number(const char **p, int max, int *value)
{
	int n = 0;

	for (*value = 0; n < max && isdigit((unsigned char)**p); n++)
		*value = *value * 10 + *(*p)++ - '0';
	return n;
}

/* The only month whose name begins with the word at p; else 0. */
static int date_read_month(const char **p)
{
	const size_t len = strcspn(*p, " .,-/0123456789");
	char word[DATE_TEXT_MAX + 1] = " ";
	int month = 0, found = 0;

	memcpy(word + 1, *p, len);
	*p += len;
	for (int i = 0; len >= 3 && i < 12; i++) {
		if (strstr(date_months[i], word)) {
			month = i + 1;
			found++;
		}
	}
	return found == 1 ? month : 0;
}

static void date_skip_separators(const char **p, bool last)
{
	static const char *const endings[] = {"年", "月", "日", "년", "월",
					      "일", "st", "nd", "rd", "th"};

	for (size_t i = 0; i < sizeof(endings) / sizeof(endings[0]); i++)
		date_skip(p, endings[i]);
	*p += strspn(*p, last ? " .,t" : " .,-/:");
	date_skip(p, "de ");
}

static bool date_split(const char *text, struct date_parts *out)
{
	const char *p = out->text;
	size_t digits;
	bool compact;

	if (spelling_fold(text, out->text, sizeof(out->text)))
		return false;
	digits = strspn(p, "0123456789");
	compact = out->compact = digits == strlen("20260131") || digits == strlen("202601311345") ||
				 digits == strlen("20260131134500");
	for (int i = 0; i < 3; i++) {
		out->digits[i] = date_read_number(&p, compact && i ? 2 : 4, &out->value[i]);
		if (!out->digits[i] && !(out->value[i] = date_read_month(&p)))
			return false;
		if (!compact && out->digits[i] && isdigit((unsigned char)*p))
			return false;
		if (!i)
			out->dotted = *p == '.';
		date_skip_separators(&p, i == 2);
	}
	out->time = p;
	return out->digits[2] && (out->digits[0] || out->digits[1]);
}

static enum date_order date_proven_order(const struct date_parts *d)
{
	if (d->value[0] > 12 && d->value[0] <= 31 && d->value[1] <= 12)
		return DATE_DAY_FIRST;
	return d->value[1] > 12 && d->value[1] <= 31 && d->value[0] <= 12 ? DATE_MONTH_FIRST
									  : DATE_UNKNOWN;
}

enum date_order date_order_of(const char *text)
{
	struct date_parts d = {0};

	if (!date_split(text, &d) || !d.digits[0] || !d.digits[1] || d.digits[2] != 4)
		return DATE_UNKNOWN;
	return date_proven_order(&d);
}

/* The order of a date that ends with its year. */
static enum date_order date_choose_order(const struct date_parts *d, enum date_order given)
{
	if (!d->digits[0] || !d->digits[1])
		return d->digits[0] ? DATE_DAY_FIRST : DATE_MONTH_FIRST;
	if (given == DATE_DAY_FIRST || (given == DATE_MONTH_FIRST && !d->dotted))
		return given;
	if (d->value[0] > 12 || d->value[0] == d->value[1])
		return DATE_DAY_FIRST;
	if (d->value[1] > 12)
		return DATE_MONTH_FIRST;
	return d->dotted && given == DATE_UNKNOWN ? DATE_DAY_FIRST : DATE_UNKNOWN;
}

static enum date_fault date_read_day(const struct date_parts *d, enum date_order order,
				     struct tm *tm)
{
	int year = 0, month = 1, day = 2;
	struct tm normal;

	if (d->digits[0] != 4) {
		if (d->digits[2] != 4)
			return DATE_SHORT_YEAR;
		order = date_choose_order(d, order);
		if (order == DATE_UNKNOWN)
			return DATE_AMBIGUOUS;
		year = 2;
		month = order == DATE_DAY_FIRST;
		day = !month;
	}
	*tm = (struct tm){.tm_year = d->value[year] - 1900,
			  .tm_mon = d->value[month] - 1,
			  .tm_mday = d->value[day]};
	/* timegm moves the 31st of February into March. */
	normal = *tm;
	timegm(&normal);
	return d->value[year] < DATE_FIRST_YEAR || normal.tm_mday != tm->tm_mday ||
			       normal.tm_mon != tm->tm_mon
		       ? DATE_NO_SUCH_DAY
		       : DATE_GOOD;
}

/* The hours that the word for a half of the day adds; -1 if there is no such word at p. */
static int date_read_half(const char **p)
{
	static const char *const words[] = {"am",   "pm",   "a.m.", "p.m.", "上午",
					    "下午", "午前", "午後", "오전", "오후"};

	for (size_t i = 0; i < sizeof(words) / sizeof(words[0]); i++) {
		if (date_skip(p, words[i])) {
			date_skip(p, " ");
			return i % 2 ? 12 : 0;
		}
	}
	return -1;
}

/* After a compact date, the time may be compact, too: 20260131134500. */
static bool date_read_clock(const char **p, bool compact, struct tm *tm)
{
	int half = date_read_half(p);

	compact = compact && strspn(*p, "0123456789") >= strlen("1345");
	if (!date_read_number(p, 2, &tm->tm_hour) || !(compact || date_skip(p, ":")) ||
	    date_read_number(p, 2, &tm->tm_min) != 2)
		return false;
	if ((compact ? isdigit((unsigned char)**p) : date_skip(p, ":")) &&
	    date_read_number(p, 2, &tm->tm_sec) != 2)
		return false;
	if (date_skip(p, ".") || date_skip(p, ","))
		*p += strspn(*p, "0123456789");
	date_skip(p, " ");
	if (half < 0)
		half = date_read_half(p);
	if (half >= 0) {
		if (tm->tm_hour > 12)
			return false;
		tm->tm_hour = tm->tm_hour % 12 + half;
	}
	return tm->tm_hour < 24 && tm->tm_min < 60 && tm->tm_sec <= 60;
}

/* The zone is the end of the text. */
static bool date_read_zone(const char *p, long *offset_s)
{
	struct tm zone = {0};

	if (!date_skip(&p, "utc") && !date_skip(&p, "gmt"))
		date_skip(&p, "z");
	if (*p)
		p = strptime(p, "%z", &zone);
	*offset_s = zone.tm_gmtoff;
	return p && !*p;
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
	if ((out->has_clock && !date_read_clock(&d.time, d.compact, &out->tm)) ||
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

enum date_fault date_parse_cell(const char *text, enum date_order order, bool is_among_days,
				int64_t *seconds)
{
	struct date_reading d = {0};
	const enum date_fault fault = date_read(text, order, &d);

	if (fault)
		return fault;
	if (d.has_clock && !d.has_zone && !(is_among_days && date_is_midnight(&d)))
		*seconds = mktime(&d.tm);
	else
		*seconds = timegm(&d.tm) - d.offset_s;
	return DATE_GOOD;
}

enum date_fault date_parse(const char *text, enum date_order order, int64_t *seconds)
{
	return date_parse_cell(text, order, false, seconds);
}

bool date_is_filler(int64_t seconds)
{
	return seconds < DATE_1900_S + CLOCK_DAY_S || llabs(seconds - DATE_1904_S) < CLOCK_DAY_S ||
	       llabs(seconds) < CLOCK_DAY_S;
}
