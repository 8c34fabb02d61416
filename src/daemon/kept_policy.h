/*
 * Two texts of a policy that are kept beside the store. No backup has them.
 *
 * Each file begins with a comment that has the text's SHA-256, so it can be copied to policy.file.
 *
 * Thread: main's.  Errors: BM_ENOMEM; BM_EIO with errno.  Owns: nothing.
 */
#ifndef DAEMON_KEPT_POLICY_H
#define DAEMON_KEPT_POLICY_H

#include "base/policy_in_force.h"
#include "policy/policy.h"

/* The policy in force. The next start compares policy.file with it. */
#define KEPT_POLICY_IN_FORCE POLICY_IN_FORCE_FILE
/* A text that --accept-policy has confirmed, until the daemon loads a policy. */
#define KEPT_POLICY_ACCEPTED "policy.accepted"

/* Returns once the text is on disk. A failure leaves the former text or the new one. */
int kept_policy_write(const char *dir, const char *name, const char *text) BM_MUST_CHECK;
/* It is no error if the file does not exist. */
int kept_policy_remove(const char *dir, const char *name) BM_MUST_CHECK;

/*
 * Loads the policy that was in force, if either pack supports it; `staged` may be NULL. *out is
 * NULL if there is none, or if a release that keeps none has served since. It is also NULL, with a
 * warning in the log, if the text is damaged or cannot be loaded. The only error is BM_ENOMEM.
 */
int kept_policy_open(const char *dir, const struct pack *pack, const struct pack *staged,
		     struct policy **out) BM_MUST_CHECK;
/* Returns whether --accept-policy has confirmed exactly this text. */
bool kept_policy_is_accepted(const char *dir, const struct policy *policy);

#endif
