/* Tells a search for duplicates from the search of a gate. Both are calls of Identify. */
#ifndef SERVICE_DECIDE_DUPLICATE_SEARCH_H
#define SERVICE_DECIDE_DUPLICATE_SEARCH_H

#include "service/core/call.h"

/*
 * Returns whether an Identify is about an applicant, for whom a match is the bad result. The policy
 * has to say so, because a wrong guess would tell a stranger at a gate to go on. A search among
 * named subjects cannot show that somebody is new.
 */
static inline bool duplicate_search_is(const struct service_call *call)
{
	return call->purpose->identify_for == POLICY_FOR_DUPLICATES && !call->request.n_subjects &&
	       !call->request.expected_list;
}

#endif
