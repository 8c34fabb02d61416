/* Names the operations that a policy's operator will need, and that no purpose allows. */
#include "findings.h"
#include "needs.h"
#include "review.h"

static bool chores_always(const struct policy_purpose *p)
{
	(void)p;
	return true;
}

static bool chores_stores_faces(const struct policy_purpose *p)
{
	return p->operations & BIT(ENROL);
}

static bool chores_decides_on_subjects(const struct policy_purpose *p)
{
	return p->operations & (BIT(VERIFY) | BIT(IDENTIFY) | BIT(WALK));
}

static bool chores_has_error_rates(const struct policy_purpose *p)
{
	return chores_decides_on_subjects(p) ||
	       p->operations & (BIT(COMPARE) | BIT(VERIFY_DOCUMENT));
}

static bool chores_refuses_duplicates(const struct policy_purpose *p)
{
	return p->duplicate_check || p->cases.open & BIT(CASE_DUPLICATE);
}

static bool chores_needs_commissioning(const struct policy_purpose *p)
{
	return p->pad_bpcer > 0;
}

static bool chores_lists_renewals(const struct policy_purpose *p)
{
	return p->renewals;
}

static const struct chore {
	enum policy_operation operation;
	bool (*arises_from)(const struct policy_purpose *purpose);
	const char *task;
} chores[] = {
	{POLICY_ADMIN, chores_always, "to run the service"},
	{POLICY_DELETE, chores_stores_faces, "to erase a person"},
	{POLICY_HISTORY, chores_decides_on_subjects, "to explain a refusal"},
	{POLICY_AUDIT, chores_always, "to read the audit log"},
	{POLICY_REPORT, chores_has_error_rates, "to see the error rates"},
	{POLICY_DUPLICATES, chores_refuses_duplicates, "to find people with two ids"},
	{POLICY_CALIBRATE, chores_needs_commissioning, "to commission cameras"},
	{POLICY_LIST, chores_lists_renewals, "to list the references to renew"},
};

/* A gallery's rules count like a purpose, since they can ask for the duplicate check. */
static bool chores_arises(const struct policy *policy, const struct chore *chore)
{
	for (size_t i = 0; i < policy->n_purposes; i++) {
		if (!policy->purposes[i].rehearsal && chore->arises_from(&policy->purposes[i]))
			return true;
	}
	for (size_t i = 0; i < policy->n_galleries; i++) {
		if (chore->arises_from(&policy->galleries[i].rules))
			return true;
	}
	return false;
}

void chores_review(const struct policy *policy, struct findings *to)
{
	char list[POLICY_LINE_LEN];
	size_t len = 0;

	for (size_t i = 0; i < sizeof(chores) / sizeof(chores[0]) && len < sizeof(list); i++) {
		const struct chore *one = &chores[i];

		if (chores_arises(policy, one) && !policy_first_user(policy, one->operation))
			len += (size_t)snprintf(list + len, sizeof(list) - len, "%s%s (%s)",
						len ? ", " : "",
						policy_operation_name(one->operation), one->task);
	}
	if (len)
		findings_add(to,
			     "no purpose allows %s" FINDINGS_REMEDY
			     "add each to the `operations` of a purpose for your staff",
			     list);
}
