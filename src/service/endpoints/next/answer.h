/* What the answers to a capture have in common, whichever RPC has made them. */
#ifndef SERVICE_NEXT_ANSWER_H
#define SERVICE_NEXT_ANSWER_H

#include "policy/step/step.h"
#include "service/core/call.h"

struct answer {
	struct step_facts facts; /* without tries and attempts */
	char *case_id;           /* NULL or "" for none */
	/*
	 * The fields of the response. The second hint is that of an enrolment's comparison, or
	 * NULL.
	 */
	Biomatch__V1__NextStep **next;
	Biomatch__V1__Hint **hints[2];
};

/*
 * Returns false for any other response. The facts come from the call's response, and from what
 * AwaitCase would answer. So the step cannot reveal what the endpoint is not told, such as a morph.
 */
bool answer_read(const struct service_call *call, struct answer *out);

#endif
