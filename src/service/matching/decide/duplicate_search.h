/* Tells a search for duplicates from the search of a gate. Both are calls of Identify. */
#ifndef SERVICE_DECIDE_DUPLICATE_SEARCH_H
#define SERVICE_DECIDE_DUPLICATE_SEARCH_H

#include "service/core/call.h"

/*
 * Returns whether a call is an Identify for which a match is the bad result, as for an applicant or
 * on a watch list. The policy has to say so, because a wrong guess would tell a stranger at a gate
 * to go on.
 */
static inline bool duplicate_search_is(const struct service_call *call)
{
	return call->rpc->operation == POLICY_IDENTIFY &&
	       call->purpose->identify_for == POLICY_FOR_DUPLICATES;
}

#endif
