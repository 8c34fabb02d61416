/* What each finding would do as the verdict, so that an officer reads it before deciding. */
#ifndef SERVICE_CASES_OUTLOOK_H
#define SERVICE_CASES_OUTLOOK_H

#include "cases.h"

/* Lists an outlook for each finding that a presented case offers, in the call's memory. */
int outlook_list(struct service_call *call, struct db_txn *txn, const Biomatch__V1__Case *message,
		 Biomatch__V1__FindingOutlook ***out, size_t *n) BM_MUST_CHECK;

#endif
