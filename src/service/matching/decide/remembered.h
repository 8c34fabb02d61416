/* Faces that are stored for a time as items, to recognise the same person in a later call. */
#ifndef SERVICE_DECIDE_REMEMBERED_H
#define SERVICE_DECIDE_REMEMBERED_H

#include "biomatch/node/v1/admission.pb-c.h"
#include "service/core/call.h"

/* The id of the case follows. */
#define REMEMBERED_CASE_PREFIX "case-face/"

/* Makes the views of a probe, also of one that is referred. A probe without a face has none. */
int remembered_views(struct service_call *call, const struct probe *probe,
		     Biomatch__Node__V1__ModelFace ***out, size_t *n) BM_MUST_CHECK;
/* Finds the view by a pack, which may be NULL. *out is all zeros if there is none. */
int remembered_view(struct service_call *call, Biomatch__Node__V1__ModelFace *const *views,
		    size_t n, const struct pack *pack, struct model_view *out) BM_MUST_CHECK;
/* Reads the item whose name has these two parts. *out is NULL if it is missing or damaged. */
int remembered_read(struct service_call *call, struct db_txn *txn, const char *prefix,
		    const char *rest, Biomatch__Node__V1__RememberedFace **out) BM_MUST_CHECK;

enum remembered_likeness { REMEMBERED_UNKNOWN, REMEMBERED_SAME, REMEMBERED_OTHER };
/* What the same face would get. Only one that is admitted meets the rule for small galleries. */
enum remembered_effect { REMEMBERED_REFUSES, REMEMBERED_ADMITS };
/* Compares a probe, which may be NULL, with such an item, as Compare does. */
int remembered_compare(struct service_call *call, struct db_txn *txn, const char *prefix,
		       const char *rest, const struct probe *probe, enum remembered_effect effect,
		       enum remembered_likeness *out) BM_MUST_CHECK;
/* Adds the capture's liveness score, if the networks have judged it. probe may be NULL. */
void remembered_note_liveness(const struct service_call *call, const struct probe *probe,
			      Biomatch__Node__V1__RememberedFace *face);

#endif
