#include "age.h"

#include <time.h>

#include "base/clock.h"
#include "base/text/date.h"

/* The same day and time in another year. The 29th of February becomes the 1st of March. */
static time_t age_add_years(time_t at, int years)
{
	struct tm day;

	gmtime_r(&at, &day);
	day.tm_year += years;
	return timegm(&day);
}

/* An age in years stands for the latest birth that it allows, which gives the strictest limits. */
static int age_read_birth(struct service_call *call, const Biomatch__V1__Age *age, time_t now,
			  time_t *born)
{
	int64_t seconds;

	if (age->kind_case == BIOMATCH__V1__AGE__KIND_YEARS) {
		if (age->years > POLICY_MAX_AGE)
			return call_failf(call, BM_EINVAL, "age.years", "give an age of 0 to %d",
					  POLICY_MAX_AGE);
		*born = age_add_years(now, -(int)age->years);
		return 0;
	}
	if (age->kind_case != BIOMATCH__V1__AGE__KIND_DATE_OF_BIRTH)
		return call_fail(call, BM_EMISSING, "age", "set years or date_of_birth");
	if (strlen(age->date_of_birth) != strlen("2015-01-31") || age->date_of_birth[4] != '-' ||
	    date_parse(age->date_of_birth, DATE_UNKNOWN, &seconds))
		return call_fail(call, BM_EINVAL, "age.date_of_birth",
				 "write a day that exists, as in 2015-01-31");
	/* East of Greenwich, today can begin before it does in UTC. */
	if (seconds > now + 86400 || seconds < age_add_years(now, -POLICY_MAX_AGE))
		return call_failf(call, BM_EINVAL, "age.date_of_birth",
				  "the day is in the future, or more than %d years ago",
				  POLICY_MAX_AGE);
	*born = seconds;
	return 0;
}

/*
 * The earliest time at which a valid reference can have been captured. Limits never shrink with
 * age, so every later reference is valid, too.
 */
static time_t age_earliest_capture(const struct policy_reference_ages *ages, time_t born,
				   time_t now)
{
	time_t earliest = age_add_years(now, -(int)ages->steps[0].years);

	for (unsigned i = 1; i < ages->n; i++) {
		const time_t birthday = age_add_years(born, (int)ages->steps[i].from);
		const time_t limit = age_add_years(now, -(int)ages->steps[i].years);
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
	time_t born = now;
	int error = age ? age_read_birth(call, age, now, &born) : 0;

	*out = (struct age_limits){0};
	if (error || !age)
		return error;
	out->is_under_age = purpose->min_age && born > age_add_years(now, -(int)purpose->min_age);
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
