/*
 * Dead ends: refusals of an applicant that another capture cannot help. They open a case if the
 * purpose's cases list `dead_end`. docs/decisions.md#dead-ends.
 */
#ifndef SERVICE_DECIDE_DEAD_ENDS_H
#define SERVICE_DECIDE_DEAD_ENDS_H

#include "biomatch/v1/case_service.pb-c.h"
#include "compare.h"

static inline bool dead_ends_open_cases(const struct service_call *call)
{
	return call->purpose->cases.open >> POLICY_CASE_DEAD_END & 1;
}

/*
 * Returns whether a kiosk's case is about an attack or used-up attempts. Nothing was compared, so
 * its verdict only lets the person try again.
 */
static inline bool dead_ends_only_clears(const Biomatch__V1__Case *message)
{
	return message->requests.len && !message->n_captures && !message->write &&
	       (message->reason == BIOMATCH__V1__REASON__REASON_PRESENTATION_ATTACK ||
		message->reason == BIOMATCH__V1__REASON__REASON_ATTEMPTS_EXCEEDED);
}

/* Opens the case of a decided comparison, unless it has one. A chip must be authentic. */
int dead_ends_refer_comparison(struct service_call *call, struct compare *compare,
			       Biomatch__V1__CompareResponse *answer) BM_MUST_CHECK;
/* Opens the case of an enrolment whose capture is suspected, or has no attempt left. */
int dead_ends_refer_subject(struct service_call *call, const struct probe *capture,
			    char **case_id) BM_MUST_CHECK;
/* The hook case_decided: a cleared applicant gets new attempts. */
void dead_ends_settle(struct service_call *call, const Biomatch__V1__Case *decided);

#endif
