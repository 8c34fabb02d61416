/* The doctor's advice on the policy's guards. It only warns, since such a policy works as before.
 */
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
