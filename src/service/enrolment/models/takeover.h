/* How far a second model covers each gallery, and which references it lacks. */
#ifndef SERVICE_MODELS_TAKEOVER_H
#define SERVICE_MODELS_TAKEOVER_H

#include "biomatch/v1/admin_service.pb-c.h"
#include "service/core/call.h"

/* Adds the counts and the galleries to a status that has `model`, `configured` and `decides`. */
int takeover_describe(struct service_call *call, struct gallery_snapshot *snapshot,
		      Biomatch__V1__StagedModel *out) BM_MUST_CHECK;
/* Adds the page of unconverted references that a GetModelsRequest asks for. */
int takeover_list(struct service_call *call, struct gallery_snapshot *snapshot,
		  Biomatch__V1__GetModelsResponse *out) BM_MUST_CHECK;
/* Fails if a reference or a search would be lost with the first model. */
int takeover_check(struct service_call *call, struct db_txn *txn) BM_MUST_CHECK;

#endif
