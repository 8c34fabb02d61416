/*
 * A purpose's rules about age, for the person of one call. The age and the date of birth stay in
 * the request: they are neither stored nor logged.
 */
#ifndef SERVICE_DECIDE_AGE_H
#define SERVICE_DECIDE_AGE_H

#include "biomatch/v1/matching_service.pb-c.h"
#include "service/core/call.h"

struct age_limits {
	bool is_under_age;
	int64_t max_reference_age_ms; /* 0 for no limit */
};

#define AGE_DATE_SIZE sizeof("2015-01-31")

/*
 * Converts the date of birth of a machine-readable zone (YYMMDD, with '<' for unknown parts) to the
 * text of an Age. Returns false if the zone has no year or no valid date. The person is taken to be
 * under 100, unless the stated age, which may be NULL, agrees with the century before.
 */
bool age_read_zone(const char *zone, const Biomatch__V1__Age *stated, char out[AGE_DATE_SIZE]);

/* Applies the call's purpose to an age. Without one, the longest limit applies. BM_EINVAL. */
int age_apply(struct service_call *call, const Biomatch__V1__Age *age,
	      struct age_limits *out) BM_MUST_CHECK;

/*
 * Returns the reason to refer a capture that has this finding, which may be 0. Another picture
 * would not help a person under age, so that comes first, except before signs of an attack.
 */
int age_finding(const struct age_limits *limits, int finding);

#endif
