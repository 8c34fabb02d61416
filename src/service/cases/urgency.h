/*
 * How urgent an undecided case is. It comes before the back office while its person waits. If its
 * verdict is still needed after that, it becomes office work.
 */
#ifndef SERVICE_CASES_URGENCY_H
#define SERVICE_CASES_URGENCY_H

#include "cases.h"

/* A case that is due later than this is office work: nobody stands at an endpoint for it. */
#define URGENCY_OFFICE_MS (INT64_C(24) * 3600 * 1000)
/* If a lane or a kiosk states no `within`, its cases are sorted as if it stated this. */
#define URGENCY_DUE_MS (INT64_C(10) * 60 * 1000)

/* The case of a pair is sorted as if it were due this much later, which is behind all others. */
#define URGENCY_PAIR_MS ((int64_t)POLICY_MAX_CASE_MS)

struct urgency {
	int64_t due_ms;   /* the queue's order; 0 if the case is not in the queue */
	int64_t until_ms; /* this answer holds until then, and at least until due_ms */
	bool has_traveller;
};

struct urgency urgency_of(const struct policy *policy, const Biomatch__V1__Case *message,
			  int64_t now_ms);
/*
 * Returns whether nobody stays at a gate for this case: its purpose is bulk work, or has stated a
 * long `within`. An office sends one photograph after the other, and fetches the verdicts later.
 */
bool urgency_is_office_work(const struct policy *policy, const Biomatch__V1__Case *message);

#endif
