/*
 * A capture against a picture that the caller brings: Compare, and VerifyDocument.
 */
#ifndef SERVICE_DECIDE_COMPARE_H
#define SERVICE_DECIDE_COMPARE_H

#include "biomatch/v1/matching_service.pb-c.h"
#include "probe.h"

struct compare {
	struct probe probe, reference;
};

int compare_run(struct service_call *call, struct faceworker *worker, struct compare *compare);
/* The answer, without a receipt, and what the audit log keeps of it. */
int compare_decide(struct service_call *call, struct compare *compare, struct outcome *outcome,
		   Biomatch__V1__CompareResponse **response);

#endif
