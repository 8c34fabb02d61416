/*
 * A repeated request gets the case that shows it already, and changes nothing. The case itself
 * lists its requests, so this holds at every node, and after a restart.
 */
#ifndef SERVICE_CASES_REPEATED_H
#define SERVICE_CASES_REPEATED_H

#include "cases.h"

/* Notes the request and its attempts in `now`, the case that the call would open by itself. */
int repeated_describe(struct service_call *call, Biomatch__V1__Case *now) BM_MUST_CHECK;
/* Adds the request of `now` to a case that the call joins. */
int repeated_join(struct service_call *call, Biomatch__V1__Case *message,
		  const Biomatch__V1__Case *now) BM_MUST_CHECK;
/*
 * The writer's thread: finds the case that answers a repeat, or sets NULL. The call uses no attempt
 * and raises no suspicion if any case shows its request, even one that is over.
 */
int repeated_find(struct service_call *call, struct db_txn *txn, const Biomatch__V1__Case *now,
		  Biomatch__V1__Case **out) BM_MUST_CHECK;

#endif
