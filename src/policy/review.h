/*
 * The review of a policy that loads: what is doubtful, what it changes, and advice on its guards.
 *
 * Thread: any.  Errors: BM_ENOMEM; BM_ECONF with "file:line: reason".  Owns: nothing.
 */
#ifndef POLICY_REVIEW_H
#define POLICY_REVIEW_H

#include "policy.h"

/* What the caller knows of the store. */
struct policy_facts {
	bool (*has_gallery)(void *ctx, const char *name);
	void *ctx;
	bool has_galleries;
};

struct policy_review {
	char *text;        /* one setting a line, the gravest first; the caller frees it */
	size_t doubts;     /* so many lines at its beginning may be slips of the pen */
	size_t new_doubts; /* the first of those, which the former policy did not have */
	size_t warnings;   /* so many lines follow the doubts; they hold no change up */
};

/*
 * The one review for check, start, reload, proposal and doctor. Without a former policy it lists
 * only doubts, and none is new. facts is NULL if the store is unknown. A failure leaves all zeros.
 */
int policy_review(const struct policy *policy, const struct policy *former,
		  const struct policy_facts *facts, struct policy_review *out) BM_MUST_CHECK;
/* Copies a line of a review. *at begins at its text, and moves to the next line. */
#define POLICY_LINE_LEN 1024
const char *policy_review_line(const char **at, char out[POLICY_LINE_LEN]);
/* Logs each doubt as policy_doubtful, and each warning as policy_warning. */
void policy_log_doubts(const struct policy_review *review);

/*
 * Refuses a gallery or a retired endpoint that cannot exist. Such a policy still loads, since it
 * may be in force already. A check and a proposal refuse it.
 */
int policy_check_possible(const struct policy *policy,
			  char message[POLICY_MESSAGE_LEN]) BM_MUST_CHECK;
/*
 * Logs the warnings that have events of their own: a retention below a day, an ignored guard, and
 * a purpose that has lost the correction by neighbours without saying so.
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
/* Returns whether the pack's networks decide on the liveness of some endpoint's captures. */
bool policy_trusts_networks(const struct policy *policy, const struct policy_purpose *purpose);
/* Returns the name of the first unattended purpose of that kind, or NULL. */
const char *policy_find_trusting(const struct policy *policy);
/* Reports each later option that would serve the policy, and that it states nowhere. */
void policy_review_adoption(const struct policy *policy, const struct policy_adviser *to);

#endif
