/* Tells a search for duplicates from the search of a gate. Both are calls of Identify. */
#ifndef SERVICE_CASES_DUPLICATE_SEARCH_H
#define SERVICE_CASES_DUPLICATE_SEARCH_H

#include "service/core/call.h"

/*
 * Returns whether an Identify is about an applicant, for whom a match is the bad result. Its
 * purpose enrols, and refers duplicates to officers. Any sign of a gate rules that out, because a
 * stranger would be told to go on.
 */
static inline bool duplicate_search_is(const struct service_call *call)
{
	const struct policy_purpose *purpose = call->purpose;
	const bool may_be_gate = purpose->operations >> POLICY_WALK & 1 ||
				 purpose->cases.open >> POLICY_CASE_REFER & 1 ||
				 purpose->searches.limit || call->request.n_subjects ||
				 call->request.expected_list;

	return !may_be_gate && purpose->operations >> POLICY_ENROL & 1 &&
	       purpose->cases.open >> POLICY_CASE_DUPLICATE & 1;
}

#endif
