#include "needs.h"

#include <sys/param.h>

#include "loaded.h"

#define NEEDS_IMPORTING (BIT(ENROL) | BIT(READ) | BIT(LIST) | BIT(ANALYSE))

struct policy_staff policy_needed_staff(const struct policy *policy)
{
	struct policy_staff staff = {0};

	for (size_t i = 0; i < policy->n_purposes; i++) {
		const struct policy_purpose *p = &policy->purposes[i];

		if (p->rehearsal || !p->cases.open)
			continue;
		staff.officers = MAX(staff.officers, p->cases.second_officer ? 2u : 1u);
		staff.rank = MAX(staff.rank, p->cases.min_rank);
	}
	return staff;
}

const struct policy_purpose *policy_casework(const struct policy *policy, const char *preferred)
{
	const struct policy_purpose *best = policy_find(policy, preferred);

	if (best && best->operations & BIT(CASES))
		return best;
	best = NULL;
	for (size_t i = 0; i < policy->n_purposes; i++) {
		const struct policy_purpose *p = &policy->purposes[i];

		if (p->operations & BIT(CASES) &&
		    (!best ||
		     __builtin_popcountll(p->operations) < __builtin_popcountll(best->operations)))
			best = p;
	}
	return best;
}

bool policy_has_class(const struct policy_purpose *purpose, const char *class)
{
	return policy_is_for(purpose, class, purpose->n_suppliers ? purpose->suppliers[0] : "");
}

const char *policy_officers_class(const struct policy_purpose *casework)
{
	return policy_has_class(casework, "officer") ? "officer" : casework->classes[0];
}

const struct policy_purpose *policy_first_user(const struct policy *policy,
					       enum policy_operation operation)
{
	for (size_t i = 0; i < policy->n_purposes; i++) {
		const struct policy_purpose *p = &policy->purposes[i];

		if (!p->rehearsal && policy_has_operation(p, operation))
			return p;
	}
	return NULL;
}

const struct policy_purpose *policy_sole_user(const struct policy *policy,
					      enum policy_operation operation)
{
	for (size_t i = 0; i < policy->n_purposes; i++) {
		if (policy->purposes[i].operations == UINT64_C(1) << operation)
			return &policy->purposes[i];
	}
	return NULL;
}

bool policy_lets_only(const struct policy *policy, const char *peer_uri,
		      enum policy_operation operation)
{
	for (enum policy_operation one = 0; one < POLICY_OPERATIONS; one++) {
		if (policy_lets(policy, peer_uri, one) != (one == operation))
			return false;
	}
	return true;
}

static bool needs_share_gallery(const struct policy_purpose *a, const struct policy_purpose *b)
{
	for (size_t i = 0; i < a->n_galleries; i++) {
		if (policy_has_gallery(b, a->galleries[i]))
			return true;
	}
	return policy_has_gallery(a, "*");
}

static bool needs_enrols(const struct policy_purpose *p)
{
	return !p->rehearsal && p->operations & BIT(ENROL);
}

bool policy_is_import(const struct policy *policy, const struct policy_purpose *purpose)
{
	if (!needs_enrols(purpose) || purpose->priority != BATCH_BULK || purpose->duplicate_check ||
	    purpose->operations & ~NEEDS_IMPORTING)
		return false;
	for (size_t i = 0; i < policy->n_purposes; i++) {
		const struct policy_purpose *other = &policy->purposes[i];

		if (needs_enrols(other) && other->priority != BATCH_BULK &&
		    needs_share_gallery(other, purpose))
			return true;
	}
	return false;
}
