/* Finds the guards that a purpose states, and that one of its operations ignores. */
#include "guards.h"

#include <string.h>

#include "findings.h"
#include "members.h"
#include "option.h"

bool policy_is_personal(const struct policy_purpose *purpose)
{
	return purpose->authenticates_officers && !(purpose->operations & policy_desk_operations);
}

static bool guards_has_region(const struct policy *policy, const struct policy_purpose *p)
{
	for (size_t i = 0; i < policy->n_groups; i++) {
		const struct estate_group *group = &policy->groups[i];

		if (group->region.right > 0 && policy_is_for(p, group->class, group->supplier))
			return true;
	}
	return false;
}

/*
 * The region is the only guard that is no option of a purpose. A guard that `pictures` or another
 * option implies is not stated: the author has not asked for it in any particular operation.
 */
static bool guards_is_stated(const struct policy *policy, const struct yaml_value *map,
			     const struct policy_purpose *p, const char *key)
{
	const struct policy_option *o = policy_find_option(key);

	if (!o)
		return guards_has_region(policy, p);
	return strcmp(key, "pictures") != 0 && yaml_find(map, key) &&
	       memcmp((const char *)p + o->at, (const char *)&policy_purpose_default + o->at,
		      o->size) != 0;
}

/* Returns the operations that ignore a guard under this purpose. */
static uint64_t guards_ignoring(const struct yaml_value *map, const struct policy_purpose *p,
				const struct policy_lapse *lapse)
{
	uint64_t ignoring = lapse->ignored_by & p->operations;

	if (!strcmp(lapse->key, "officers"))
		return policy_is_personal(p) ? 0 : ignoring;
	if (!strcmp(lapse->key, "attempts")) {
		/* A purpose that lists the limited operations leaves the others out on purpose. */
		if (yaml_find(yaml_find(map, "attempts"), "operations"))
			return 0;
		/* A walker names no subject, and is limited by this option instead. */
		if (p->searches.limit)
			ignoring &= ~BIT(WALK);
	}
	/* The face has then passed the guards of a comparison, and a search only precedes that. */
	if (p->enrols_matched)
		ignoring &= ~(BIT(ENROL) | BIT(IDENTIFY));
	return ignoring;
}

static void guards_report(struct findings *to, const struct policy_purpose *p, const char *key,
			  uint64_t ignoring)
{
	char names[YAML_MESSAGE_LEN];
	size_t len = 0;

	for (unsigned i = 0; i < POLICY_OPERATIONS && len < sizeof(names); i++) {
		if (ignoring >> i & 1)
			len += (size_t)snprintf(names + len, sizeof(names) - len, "%s%s",
						len ? ", " : "", policy_operation_names[i]);
	}
	if (len)
		findings_add(to,
			     "purpose %s: `%s` does not apply to %s" FINDINGS_REMEDY
			     "give such operations a purpose and a class of their own "
			     "(docs/decisions.md)",
			     p->name, key, names);
}

void guards_review(const struct policy *policy, struct findings *to)
{
	const struct yaml_value *map = yaml_find(yaml_tree_root(policy->tree), "purposes")->first;

	for (size_t i = 0; i < policy->n_purposes; i++, map = map->next) {
		const struct policy_purpose *p = &policy->purposes[i];

		for (const struct policy_lapse *lapse = policy_lapses; lapse->key; lapse++) {
			if (!p->rehearsal && guards_is_stated(policy, map, p, lapse->key))
				guards_report(to, p, lapse->key, guards_ignoring(map, p, lapse));
		}
	}
}
