/*
 * Pairs of look-alikes as officers find them (store/gallery/lookalikes.h).
 */
#ifndef SERVICE_CASES_PAIRS_H
#define SERVICE_CASES_PAIRS_H

#include "biomatch/v1/case_service.pb-c.h"
#include "service/core/call.h"

/* Stores what the deciding opinion says about each candidate of a duplicate. */
int pairs_learn(struct service_call *call, struct db_txn *txn, const Biomatch__V1__Case *decided,
		const Biomatch__V1__CaseOpinion *opinion) BM_MUST_CHECK;

#endif
