/* Gives the review of a policy the facts of this service. */
#ifndef SERVICE_POLICY_REVIEWS_H
#define SERVICE_POLICY_REVIEWS_H

#include "policy/review.h"
#include "store/gallery/gallery.h"

/* snapshot is NULL if there is no store yet. */
int reviews_make(struct gallery_snapshot *snapshot, const struct policy *policy,
		 const struct policy *former, struct policy_review *out) BM_MUST_CHECK;

#endif
