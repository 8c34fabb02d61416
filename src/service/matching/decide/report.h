/*
 * What the responses about faces have in common.
 */
#ifndef SERVICE_DECIDE_REPORT_H
#define SERVICE_DECIDE_REPORT_H

#include "biomatch/v1/common.pb-c.h"
#include "match/accuracy/accuracy.h"
#include "service/core/call.h"

/* The Reason of a finding. */
Biomatch__V1__Reason report_reason(int finding);
/* The other way round; 0 for none. */
int report_finding(Biomatch__V1__Reason reason);
/* Where the time went; NULL when memory is out. */
Biomatch__V1__StageTimes *report_times(struct service_call *call);
/* The same of a share with its interval. */
Biomatch__V1__MeasuredShare *report_share(struct service_call *call,
					  const struct accuracy_rate *share);

#endif
