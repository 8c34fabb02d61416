/*
 * What officers find corrects the error rates: somebody who was refused and is somebody else was
 * no false non-match. The case keeps, sealed, what was counted of its verification.
 */
#ifndef SERVICE_RATES_CORRECTION_H
#define SERVICE_RATES_CORRECTION_H

#include "biomatch/v1/case_service.pb-c.h"
#include "rate_sample.h"

/* In the call's memory; of no length where it fails, which leaves the rates uncorrected. */
ProtobufCBinaryData correction_seal(struct service_call *call);
/* Returns both as one, for a capture that joins a case. If that fails, it returns the first. */
ProtobufCBinaryData correction_join(struct service_call *call, ProtobufCBinaryData first,
				    ProtobufCBinaryData second);
/* The writer's thread, once the finding is on disk. The sign is 1, or -1 to withdraw a finding. */
void correction_count(struct service_call *call, ProtobufCBinaryData sealed,
		      Biomatch__V1__CaseFinding finding, int sign);

#endif
