/*
 * A case of poor pictures or NO_MATCH is `retrying` until somebody asks for an officer. It is then
 * offered: it enters the queue, and is kept like any other. All this runs on the writer's thread.
 */
#ifndef SERVICE_CASES_OFFER_H
#define SERVICE_CASES_OFFER_H

#include "cases.h"

/* An item "case-end/TIMEID" says when a case is erased if it is still retrying. */
#define OFFER_END_PREFIX "case-end/"
/* Captures join such a case for this time. It is erased later, so the gate can still ask. */
#define OFFER_RETRY_MS (INT64_C(10) * 60 * 1000)
#define OFFER_END_MS   (INT64_C(15) * 60 * 1000)

/* After these two, the caller stores the case. */
int offer_withhold(struct service_call *call, struct db_txn *txn,
		   Biomatch__V1__Case *message) BM_MUST_CHECK;
int offer_make(struct service_call *call, struct db_txn *txn,
	       Biomatch__V1__Case *message) BM_MUST_CHECK;

/* Any thread: returns whether the case's own gate calls, and the case waits to be offered. */
bool offer_is_asked(const struct service_call *call, const Biomatch__V1__Case *message);
/* Offers and stores the case that the request names, if offer_is_asked holds for it. */
extern const struct outcome_change offer_change;

#endif
