/*
 * Lists of the nearest people, for a second look by another matcher (docs/decisions.md). A list has
 * no threshold, so it needs no calibration, and passes none of the steps that name or refer a
 * person.
 */
#ifndef SERVICE_DECIDE_NEAREST_H
#define SERVICE_DECIDE_NEAREST_H

#include "search.h"

struct nearest {
	size_t wanted;              /* 0 if the call asks for a decision instead */
	const struct search *asked; /* has the galleries, the filter and the probe */
	struct search stage;        /* takes the call through the scan stage */
	struct found *people;       /* best first */
	size_t n;
	uint64_t compared;
};

/* Checks the request's `nearest`. Unless that is 0, a list replaces the call's search. */
int nearest_prepare(struct service_call *call, uint32_t wanted, uint32_t max_candidates,
		    struct nearest *list) BM_MUST_CHECK;
/* Writes the list to the fields of a response, and to the outcome. */
int nearest_answer(struct service_call *call, const struct nearest *list, struct outcome *outcome,
		   Biomatch__V1__Candidate ***people, size_t *n,
		   Biomatch__V1__MatchBasis **basis) BM_MUST_CHECK;

#endif
