/*
 * Pairs of look-alikes as officers find them (store/gallery/lookalikes.h).
 */
#ifndef SERVICE_CASES_PAIRS_H
#define SERVICE_CASES_PAIRS_H

#include "biomatch/v1/case_service.pb-c.h"
#include "service/core/call.h"

/* Stores what a decided case says: DIFFERENT about a duplicate is said of each candidate. */
int pairs_learn(struct service_call *call, struct db_txn *txn,
		const Biomatch__V1__Case *decided) BM_MUST_CHECK;

#endif
