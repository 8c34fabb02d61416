/* Cases about two subjects who are both on file, for a caller other than their two RPCs. */
#ifndef SERVICE_CASES_PAIR_CASES_H
#define SERVICE_CASES_PAIR_CASES_H

#include "biomatch/v1/case_service.pb-c.h"
#include "biomatch/v1/matching_service.pb-c.h"
#include "service/core/call.h"
#include "store/gallery/gallery.h"

#define PAIR(name) BIOMATCH__V1__PAIR_STATE__PAIR_STATE_##name

extern const struct rpc open_duplicate_case_rpc;

/*
 * Compares the subject of a draft with its one candidate. The call has a purpose and the gallery,
 * and becomes one of OpenDuplicateCase that is ready for that RPC's apply stage.
 */
int pair_cases_weigh_draft(struct service_call *call, struct gallery_snapshot *snapshot,
			   const Biomatch__V1__Case *draft,
			   Biomatch__V1__PairState *out) BM_MUST_CHECK;

#endif
