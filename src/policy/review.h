/*
 * Settings that are well formed and cannot mean what they say. A policy that has them still loads,
 * since it may be in force already. A check and a proposal refuse it.
 *
 * Thread: any.  Errors: BM_ECONF with "file:line: reason".  Owns: nothing.
 */
#ifndef POLICY_REVIEW_H
#define POLICY_REVIEW_H

#include "policy.h"

/* Refuses a gallery or a retired endpoint that cannot exist. */
int policy_review(const struct policy *policy, char message[POLICY_MESSAGE_LEN]) BM_MUST_CHECK;
/*
 * Logs the same as a warning. It also warns of a retention below a day, of an ignored guard, and
 * of a purpose that has lost the correction by neighbours without saying so.
 */
void policy_warn(const struct policy *policy);
/* Logs the first fault of a message as policy_refused, and each further one as policy_fault. */
void policy_log_refusal(const char *message);
/* Writes a line of warning for each cause that would keep officers from deciding a purpose's cases.
 */
void policy_review_cases(const struct policy *policy, FILE *out);

/* Gets each finding of a review, and what to do about it. Both texts end with the call. */
struct policy_adviser {
	void (*say)(void *ctx, const char *found, const char *fix);
	void *ctx;
};
/* Reports each guard that a purpose states and one of its operations ignores. */
void policy_review_guards(const struct policy *policy, const struct policy_adviser *to);
/* Reports each way round a refusal that the policy leaves open (docs/guards.md). */
void policy_review_gaps(const struct policy *policy, const struct policy_adviser *to);
/*
 * Reports each unattended purpose that lacks liveness or freshness, unless it states that option.
 */
void policy_review_unattended(const struct policy *policy, const struct policy_adviser *to);
/* Reports each later option that would serve the policy, and that it states nowhere. */
void policy_review_adoption(const struct policy *policy, const struct policy_adviser *to);

#endif
