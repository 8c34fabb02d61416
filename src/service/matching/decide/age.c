#include "age.h"

#include <stdio.h>
#include <stdlib.h>
#include <time.h>

#include "base/clock.h"

#define DIGITS "0123456789"

/* The first and the last day on which a person can have been born. */
struct age_span {
	time_t first, last;
};

/* The same day and time in another year. The 29th of February becomes the 1st of March. */
static time_t age_add_years(time_t at, int years)
{
	struct tm day;

	gmtime_r(&at, &day);
	day.tm_year += years;
	return timegm(&day);
}

/* Reads "-06". Returns 0 if the part is absent or marked as unknown, and -1 if it is malformed. */
static int age_read_part(const char **text)
{
	const char *at = *text;

	if (!*at)
		return 0;
	if (*at != '-' || strnlen(at, 3) < 3)
		return -1;
	*text += 3;
	if (strspn(at + 1, DIGITS) >= 2)
		return (at[1] - '0') * 10 + at[2] - '0';
	return strspn(at + 1, "Xx<") >= 2 ? 0 : -1;
}

/* Finds the first and the last day that a date can mean. Returns false if there is no such day. */
static bool age_read_date(const char *text, struct age_span *out)
{
	const char *rest = text + strspn(text, DIGITS);
	int year, month, day;
	struct tm first, last;

	if (rest != text + 4)
		return false;
	year = (int)strtol(text, NULL, 10) - 1900;
	month = age_read_part(&rest);
	day = age_read_part(&rest);
	if (*rest || month < 0 || month > 12 || day < 0)
		return false;
	first = (struct tm){
		.tm_year = year, .tm_mon = month ? month - 1 : 0, .tm_mday = day ? day : 1};
	/* Day 0 of a month is the last day of the month before. */
	last = (struct tm){
		.tm_year = year, .tm_mon = (month ? month : 12) - (day ? 1 : 0), .tm_mday = day};
	*out = (struct age_span){timegm(&first), timegm(&last)};
	return !day || last.tm_mday == day;
}

/* Returns false if the age is malformed. An age in years stands for the latest birth it allows. */
static bool age_read(const Biomatch__V1__Age *age, time_t now, struct age_span *out)
{
	if (age->kind_case == BIOMATCH__V1__AGE__KIND_DATE_OF_BIRTH)
		return age_read_date(age->date_of_birth, out);
	if (age->kind_case != BIOMATCH__V1__AGE__KIND_YEARS || age->years > POLICY_MAX_AGE)
		return false;
	out->first = out->last = age_add_years(now, -(int)age->years);
	return true;
}

/* East of Greenwich, today can begin before it does in UTC. */
static bool age_is_future(const struct age_span *birth, time_t now)
{
	return birth->first > now + 86400;
}

static int age_refuse(struct service_call *call, const Biomatch__V1__Age *age)
{
	if (age->kind_case == BIOMATCH__V1__AGE__KIND_YEARS)
		return call_failf(call, BM_EINVAL, "age.years", "give an age of 0 to %d",
				  POLICY_MAX_AGE);
	if (age->kind_case != BIOMATCH__V1__AGE__KIND_DATE_OF_BIRTH)
		return call_fail(call, BM_EMISSING, "age", "set years or date_of_birth");
	return call_fail(call, BM_EINVAL, "age.date_of_birth",
			 "write a day that exists, as in 2015-01-31, or only 2015-01 or 2015");
}

/* The latest possible birth gives the strictest limits. */
static int age_read_birth(struct service_call *call, const Biomatch__V1__Age *age, time_t now,
			  time_t *born)
{
	struct age_span birth;

	if (!age_read(age, now, &birth))
		return age_refuse(call, age);
	if (age_is_future(&birth, now) || birth.last < age_add_years(now, -POLICY_MAX_AGE))
		return call_failf(call, BM_EINVAL, "age.date_of_birth",
				  "the day is in the future, or more than %d years ago",
				  POLICY_MAX_AGE);
	*born = birth.last < now ? birth.last : now;
	return 0;
}

static bool age_read_in_century(const char *zone, unsigned century, char text[AGE_DATE_SIZE],
				struct age_span *out)
{
	snprintf(text, AGE_DATE_SIZE, "%02u%.2s-%.2s-%.2s", century % 100, zone, zone + 2,
		 zone + 4);
	return age_read_date(text, out);
}

/* Returns true if the stated age is 100 years more than the birth gives, to within a year. */
static bool age_states_century_before(const Biomatch__V1__Age *stated, const struct age_span *birth,
				      time_t now)
{
	struct age_span said;

	return age_read(stated, now, &said) && said.last <= age_add_years(birth->last, -99) &&
	       said.last >= age_add_years(birth->first, -101) &&
	       birth->last >= age_add_years(now, 100 - POLICY_MAX_AGE);
}

bool age_read_zone(const char *zone, const Biomatch__V1__Age *stated, char out[AGE_DATE_SIZE])
{
	const time_t now = clock_wall_ms() / 1000;
	struct age_span birth;
	struct tm today;
	unsigned century;

	gmtime_r(&now, &today);
	century = (unsigned)(today.tm_year + 1900) / 100;
	if (strlen(zone) != strlen("150131") || !age_read_in_century(zone, century, out, &birth))
		return false;
	if (age_is_future(&birth, now) ||
	    (stated && age_states_century_before(stated, &birth, now)))
		return age_read_in_century(zone, century - 1, out, &birth);
	return true;
}

static time_t age_limit(const struct policy_age_step *step, time_t now)
{
	return step->years ? age_add_years(now, -(int)step->years)
			   : now - (time_t)(step->ms / 1000);
}

/*
 * The earliest time at which a valid reference can have been captured. Limits never shrink with
 * age, so every later reference is valid, too.
 */
static time_t age_earliest_capture(const struct policy_reference_ages *ages, time_t born,
				   time_t now)
{
	time_t earliest = age_limit(&ages->steps[0], now);

	for (unsigned i = 1; i < ages->n; i++) {
		const time_t birthday = age_add_years(born, (int)ages->steps[i].from);
		const time_t limit = age_limit(&ages->steps[i], now);
		const time_t from = birthday > limit ? birthday : limit;

		if (from < earliest)
			earliest = from;
	}
	return earliest;
}

int age_apply(struct service_call *call, const Biomatch__V1__Age *age, struct age_limits *out)
{
	const struct policy_purpose *purpose = call->purpose;
	const time_t now = clock_wall_ms() / 1000;
	time_t born = age || !purpose->max_reference_age.n
			      ? now
			      : age_add_years(now, -2 * POLICY_MAX_AGE);
	int error = age ? age_read_birth(call, age, now, &born) : 0;

	*out = (struct age_limits){0};
	if (error)
		return error;
	out->is_under_age =
		age && purpose->min_age && born > age_add_years(now, -(int)purpose->min_age);
	if (purpose->max_reference_age.n)
		out->max_reference_age_ms =
			(now - age_earliest_capture(&purpose->max_reference_age, born, now)) * 1000;
	return 0;
}

int age_finding(const struct age_limits *limits, int finding)
{
	return limits->is_under_age && finding != BM_EATTACK && finding != BM_ENOTFRESH &&
			       finding != BM_EATTEMPTS
		       ? BM_EUNDERAGE
		       : finding;
}
