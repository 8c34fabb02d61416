/* Finds the cases that no officer could decide, or only without seeing the faces. */
#include <string.h>

#include "findings.h"

/* What the officers' purposes for a gallery offer together. */
struct desks {
	bool exist, in_service;
	bool have_rank, have_senior;
};

static bool undecidable_in_service(const struct policy *policy, const struct policy_purpose *desk)
{
	struct policy_cameras group;
	size_t at = 0;

	return !policy_has_estate(policy) || policy_next_cameras(policy, desk, &at, &group);
}

/* If the policy lists no ranks, or officers state their own, any rank is possible. */
static bool undecidable_has_rank(const struct policy *policy, const struct policy_purpose *desk,
				 unsigned least)
{
	uint32_t rank;

	for (const struct yaml_value *v = policy->ranks; v; v = v->next) {
		if (policy_find_rank(policy, v->key, &rank) && rank >= least)
			return true;
	}
	return !policy->ranks || !desk->authenticates_officers;
}

static struct desks undecidable_find_desks(const struct policy *policy, const char *gallery,
					   unsigned least)
{
	struct desks desks = {0};

	for (size_t i = 0; i < policy->n_purposes; i++) {
		const struct policy_purpose *desk = &policy->purposes[i];

		if (!(desk->operations & BIT(CASES)) || !policy_has_gallery(desk, gallery))
			continue;
		desks.exist = true;
		if (!undecidable_in_service(policy, desk))
			continue;
		desks.in_service = true;
		desks.have_rank |= undecidable_has_rank(policy, desk, least);
		desks.have_senior |=
			desk->office_of_one ||
			undecidable_has_rank(policy, desk, desk->senior_rank ?: least + 1);
	}
	return desks;
}

/* The gallery "*" stands for those that nobody names. */
static void undecidable_check_officers(const struct policy *policy, const struct policy_purpose *p,
				       const char *gallery, struct findings *to)
{
	const struct desks desks = undecidable_find_desks(policy, gallery, p->cases.min_rank);

	if (!desks.exist)
		findings_add(to,
			     "nobody may decide the cases of purpose %s in gallery "
			     "%s" FINDINGS_REMEDY
			     "add to the policy's purposes, and its class to the estate: `{name: "
			     "casework, legal_basis: YOURS, classes: [officer], operations: "
			     "[cases], galleries: [\"*\"], pictures_on_file: true}`",
			     p->name, gallery);
	else if (!desks.in_service)
		findings_add(to,
			     "no endpoint that may decide the cases of purpose %s in gallery %s is "
			     "in service" FINDINGS_REMEDY "add the officers' class to the estate",
			     p->name, gallery);
	else if (!desks.have_rank)
		findings_add(
			to,
			"the cases of purpose %s in gallery %s need rank %u, which no entry of "
			"ranks reaches" FINDINGS_REMEDY "add one, or lower min_rank",
			p->name, gallery, p->cases.min_rank);
	else if (p->cases.second_officer && !desks.have_senior)
		findings_add(to,
			     "no entry of ranks is senior enough to settle a disagreement on the "
			     "cases of purpose %s in gallery %s" FINDINGS_REMEDY
			     "add one, or set a lower senior_rank",
			     p->name, gallery);
}

static void undecidable_check_cases(const struct policy *policy, const struct policy_purpose *p,
				    struct findings *to)
{
	if (!p->cases.keep_image)
		findings_add(to,
			     "officers decide the cases of purpose %s without seeing the "
			     "capture" FINDINGS_REMEDY "add `keep_image: portrait` to its cases",
			     p->name);
	for (size_t i = 0; i < p->n_galleries; i++)
		undecidable_check_officers(policy, p, p->galleries[i], to);
	if (p->morphs.gallery && !policy_has_gallery(p, p->morphs.gallery))
		undecidable_check_officers(policy, p, p->morphs.gallery, to);
}

/* An application brings both of its pictures. Every other case needs one on file. */
static bool undecidable_needs_file(const struct policy_purpose *p)
{
	return p->cases.open && (p->operations & BIT(VERIFY) ||
				 p->cases.open & ~(BIT(CASE_UNCERTAIN) | BIT(CASE_DEAD_END)));
}

/* Returns whether some case needs a picture that is on file in one of this purpose's galleries. */
static bool undecidable_has_demand(const struct policy *policy, const struct policy_purpose *p)
{
	for (size_t i = 0; i < policy->n_purposes; i++) {
		const struct policy_purpose *opener = &policy->purposes[i];

		for (size_t j = 0; undecidable_needs_file(opener) && j < opener->n_galleries; j++) {
			if (!strcmp(opener->galleries[j], "*") ||
			    policy_has_gallery(p, opener->galleries[j]))
				return true;
		}
	}
	return false;
}

void undecidable_review(const struct policy *policy, struct findings *to)
{
	for (size_t i = 0; i < policy->n_purposes; i++) {
		const struct policy_purpose *p = &policy->purposes[i];

		if (p->rehearsal)
			continue;
		if (p->cases.open)
			undecidable_check_cases(policy, p, to);
		if (p->operations & (BIT(ENROL) | BIT(UPDATE)) && !p->keep_image &&
		    undecidable_has_demand(policy, p))
			findings_add(to,
				     "purpose %s stores no pictures, so officers have none on file "
				     "to compare with" FINDINGS_REMEDY
				     "give it `keep_image: portrait` before it stores anybody",
				     p->name);
		if (p->operations & BIT(CASES) && !p->pictures_on_file &&
		    !(p->operations & BIT(IMAGE)) && undecidable_has_demand(policy, p))
			findings_add(to,
				     "officers of purpose %s may not see the pictures on "
				     "file" FINDINGS_REMEDY "give it `pictures_on_file: true`",
				     p->name);
	}
}
