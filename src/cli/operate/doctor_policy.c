/* The doctor's review of the policy. It only warns, since such a policy works as before. */
#include <stdlib.h>
#include <string.h>

#include "doctor.h"
#include "policy/review.h"

static void doctor_policy_warn(void *doctor, const char *found, const char *fix)
{
	doctor_say(doctor, DOCTOR_WARN, "guards", fix, "%s", found);
}

static void doctor_policy_hold_up(void *doctor, const char *found, const char *fix)
{
	doctor_say(doctor, DOCTOR_LACKS, "unattended", fix, "%s", found);
}

void doctor_policy(struct doctor *d)
{
	const struct policy_adviser adviser = {doctor_policy_warn, d};
	char message[POLICY_MESSAGE_LEN];
	struct policy *policy;

	/* The daemon's check reports a file that cannot be loaded. */
	if (policy_open(d->conf->policy.file, NULL, &policy, message))
		return;
	d->policy = policy;
	policy_review_guards(policy, &adviser);
	policy_review_gaps(policy, &adviser);
	policy_review_unattended(policy, &(struct policy_adviser){doctor_policy_hold_up, d});
	doctor_liveness(d, policy);
	doctor_adoption(d);
}

static bool doctor_has_gallery(void *metrics, const char *name)
{
	return doctor_may_have_gallery(metrics, name);
}

void doctor_doubts(struct doctor *d)
{
	struct policy_facts facts = {.has_gallery = doctor_has_gallery, .ctx = &d->metrics};
	struct policy_review review;
	char line[POLICY_LINE_LEN];
	int error;

	for (size_t i = 0; i < d->metrics.n; i++)
		facts.has_galleries |=
			!strcmp(d->metrics.samples[i].name, "biomatch_gallery_subjects");
	error = policy_review(d->policy, NULL, d->metrics.n ? &facts : NULL, &review);
	if (error) {
		doctor_say(d, DOCTOR_UNSEEN, "policy", "biomatchd --check-config",
			   "it cannot be reviewed: %s", bm_error_text(error));
		return;
	}
	for (const char *at = review.text; *at;)
		doctor_say(d, DOCTOR_WARN, "policy",
			   "correct it, unless you mean it (docs/policy.md#the-review-of-a-change)",
			   "%s", policy_review_line(&at, line));
	free(review.text);
}
