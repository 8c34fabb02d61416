/*
 * The endpoints whose cameras learn a liveness threshold. An endpoint is "site/class/number" here,
 * and its cameras are named as in struct policy_cameras.
 *
 * Thread: any.  Errors: BM_EPEER.  Owns: nothing; purposes belong to the policy.
 */
#ifndef POLICY_CAMERAS_H
#define POLICY_CAMERAS_H

#include "policy.h"

#define POLICY_ENDPOINT_LEN 160

/* Writes a peer's name. Its number loses leading zeros, which the estate ignores, too. */
int policy_endpoint_name(const char *peer_uri, char out[POLICY_ENDPOINT_LEN]) BM_MUST_CHECK;
/* Returns the endpoint's next purpose that uses a learnt threshold, or NULL. *at begins at 0. */
const struct policy_purpose *policy_next_learner(const struct policy *policy, const char *endpoint,
						 size_t *at, struct policy_cameras *out);
/* Returns how many endpoints have these cameras in today's estate. */
unsigned policy_count_cameras(const struct policy *policy, const char *cameras);
/* Returns whether two names of endpoints or of cameras have the same site and class. */
bool policy_are_neighbours(const char *one, const char *other);

#endif
