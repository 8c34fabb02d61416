/*
 * Hints: the one thing that a person at a camera should do next, ready to show.
 */
#ifndef SERVICE_DECIDE_HINT_H
#define SERVICE_DECIDE_HINT_H

#include "biomatch/v1/common.pb-c.h"
#include "service/core/call.h"

#define HINT(kind) BIOMATCH__V1__HINT_KIND__HINT_KIND_##kind
#define HINT_KINDS (HINT(SEE_OFFICER) + 1)

/* For a finding about a probe; with 0, what would still improve its picture. */
Biomatch__V1__HintKind hint_choose(const struct service_call *call, const struct probe *probe,
				   int finding);
/* Sets both fields of a response if the picture that was stored is poor. BM_ENOMEM. */
int hint_advise_renewal(struct service_call *call, const struct probe *stored,
			protobuf_c_boolean *renew, Biomatch__V1__Hint **hint) BM_MUST_CHECK;
/* hint_texts.c: in the languages of the call's purpose; NULL when memory is out. */
Biomatch__V1__Hint *hint_make(struct service_call *call, Biomatch__V1__HintKind kind);

#endif
