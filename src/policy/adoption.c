/*
 * An upgrade never changes a policy, so this names the options of later releases that it could use.
 * A policy that states an option once, with any value, has made its choice.
 */
#include <string.h>

#include "guards.h"
#include "loaded.h"

#define BIT(name) (1u << POLICY_##name)

static bool adoption_has_findings(const struct policy_purpose *p)
{
	return p->has_standing && p->cases.refer_ms;
}

static bool adoption_merges(const struct policy_purpose *p)
{
	return p->has_standing && p->operations & BIT(UPDATE);
}

static bool adoption_has_duplicates(const struct policy_purpose *p)
{
	return p->has_standing && p->cases.open & BIT(CASE_DUPLICATE);
}

static bool adoption_has_further_faces(const struct policy_purpose *p)
{
	return p->has_standing && p->cases.open & BIT(CASE_FACES_DIFFER);
}

static bool adoption_has_seniors(const struct policy_purpose *p)
{
	return p->operations & BIT(CASES) && p->senior_rank && !p->office_of_one;
}

static bool adoption_suspects_attacks(const struct policy_purpose *p)
{
	return p->pad == POLICY_PAD_REFER && adoption_has_findings(p);
}

static bool adoption_has_applicants(const struct policy_purpose *p)
{
	return p->cases.open && p->operations & BIT(ENROL) &&
	       p->operations & (BIT(COMPARE) | BIT(VERIFY_DOCUMENT));
}

static bool adoption_identifies_applicants(const struct policy_purpose *p)
{
	return p->operations & BIT(IDENTIFY) && adoption_has_duplicates(p);
}

static const struct adoption {
	const char *word;
	bool (*serves)(const struct policy_purpose *purpose);
	const char *lack, *fix;
} adoptions[] = {
	{"erase_rank", adoption_has_findings, "a junior can end a finding by an erasure",
	 "give each gallery with a standing your seniors' rank "
	 "(docs/guards.md#erasures-and-merges)"},
	{"reserve_ids", adoption_merges, "a merged id is free for anybody",
	 "give each gallery with a standing the lifetime of its documents "
	 "(docs/guards.md#erasures-and-merges)"},
	{"findings_about", adoption_has_findings,
	 "a finding against an impostor also stops the holder",
	 "add `findings_about: face` to each gallery with a standing "
	 "(docs/guards.md#a-finding-about-a-face)"},
	{"new_documents", adoption_has_duplicates,
	 "a person with a new passport is barred as a duplicate",
	 "if a gallery's ids change with the document, see docs/cases.md#a-new-document"},
	{"wrong_pictures", adoption_has_further_faces,
	 "no verdict can replace a wrong picture on file",
	 "see docs/cases.md#a-wrong-picture-on-file"},
	{"own_reviews", adoption_has_seniors, "an officer who presses the wrong key needs a senior",
	 "add `own_reviews: true` to the officers' purpose (docs/cases.md#correct-a-finding)"},
	{"compare_cameras", adoption_suspects_attacks,
	 "no alert compares a camera's referrals with those of its class",
	 "add `compare_cameras: true` to the purposes of gates and kiosks"},
	{"dead_end", adoption_has_applicants,
	 "an applicant whom no other capture can help gets no case",
	 "add it to `open` in the cases of counters and kiosks (docs/cases.md)"},
	{"identify_for", adoption_identifies_applicants, "Identify tells a duplicate to go on",
	 "add `identify_for: duplicates` to the purposes that search only for applicants "
	 "(docs/lanes.md#the-next-step)"},
};

/* Returns whether one of the galleries or purposes has the word as an option or a kind of case. */
static bool adoption_is_stated(const struct yaml_value *all, const char *word)
{
	for (const struct yaml_value *one = all ? all->first : NULL; one; one = one->next) {
		const struct yaml_value *cases = yaml_find(one, "cases");
		const struct yaml_value *open = cases ? yaml_find(cases, "open") : NULL;

		if (yaml_find(one, word))
			return true;
		for (const struct yaml_value *kind = open ? open->first : NULL; kind;
		     kind = kind->next) {
			if (!strcmp(kind->text, word))
				return true;
		}
	}
	return false;
}

static bool adoption_serves(const struct policy *policy, const struct adoption *adoption)
{
	for (size_t i = 0; i < policy->n_purposes; i++) {
		if (!policy->purposes[i].rehearsal && adoption->serves(&policy->purposes[i]))
			return true;
	}
	return false;
}

void policy_review_adoption(const struct policy *policy, const struct policy_adviser *to)
{
	const struct yaml_value *root = yaml_tree_root(policy->tree);

	for (size_t i = 0; i < sizeof(adoptions) / sizeof(adoptions[0]); i++) {
		const struct adoption *one = &adoptions[i];

		if (adoption_serves(policy, one) &&
		    !adoption_is_stated(yaml_find(root, "galleries"), one->word) &&
		    !adoption_is_stated(yaml_find(root, "purposes"), one->word))
			policy_advise(to, one->fix, "without %s, %s", one->word, one->lack);
	}
}
