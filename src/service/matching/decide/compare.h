/*
 * A capture against a picture that the caller brings: Compare, VerifyDocument and Enrol.
 */
#ifndef SERVICE_DECIDE_COMPARE_H
#define SERVICE_DECIDE_COMPARE_H

#include "age.h"
#include "biomatch/v1/matching_service.pb-c.h"
#include "morph.h"

struct compare {
	struct probe probe, reference;
	struct age_limits age;
	bool is_reference_too_old;
	struct morph_check morph;
};

/* Applies the purpose's rules about age. The request may lack the age and the time of the
 * reference. */
int compare_prepare_age(struct service_call *call, const Biomatch__V1__Age *age,
			const Google__Protobuf__Timestamp *captured_at,
			struct compare *compare) BM_MUST_CHECK;
/* Asks policy; a purpose with morphs reads a gallery. */
int compare_allow(struct service_call *call, const char *purpose) BM_MUST_CHECK;
/* The face stage. The RPC's scan stage is search_galleries. */
int compare_run(struct service_call *call, struct faceworker *worker, struct compare *compare);
/* The answer, without a receipt, and what the audit log keeps of it. */
int compare_decide(struct service_call *call, struct compare *compare, struct outcome *outcome,
		   Biomatch__V1__CompareResponse **response);

/* The result of an answer, without its score and its reports about the pictures. */
struct compare_summary {
	uint8_t decision, reason, band;
	bool reason_is_reference;
};
struct compare_summary compare_summarise(const Biomatch__V1__CompareResponse *from);
/* Returns the answer for the same two pictures again. */
Biomatch__V1__CompareResponse compare_repeat(struct compare_summary from);

#endif
