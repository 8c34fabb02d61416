/* Proposes mends for the faults between groups of the estate, and between estate and purposes. */
#include <inttypes.h>
#include <string.h>
#include <sys/param.h>

#include "option.h"

/* Returns the map of the group that has *before groups before it, or NULL. */
static const struct yaml_value *propose_find_group(const struct yaml_value *list, size_t *before)
{
	const struct yaml_value *found = NULL;

	for (const struct yaml_value *v = list ? list->first : NULL; v && !found; v = v->next) {
		const struct yaml_value *groups = yaml_find(v, "groups");

		if (groups)
			found = propose_find_group(groups, before);
		else if (!(*before)--)
			found = v;
	}
	return found;
}

/* The refused group follows the loaded ones. If it is whole, its days or its numbers are wrong. */
static void propose_for_group(struct policy_loader *l, const struct yaml_value *map)
{
	const struct estate_group *group = &l->policy->groups[l->policy->n_groups];
	uint64_t first = 1;

	if (!group->site || !group->class || !group->count)
		return;
	for (const struct estate_group *g = l->policy->groups; g < group; g++) {
		if (!strcmp(g->class, group->class) &&
		    (g->any_site || group->any_site || !strcmp(g->site, group->site)))
			first = MAX(first, g->first + g->count);
	}
	if (group->from_ms >= group->until_ms)
		policy_propose_removal(l, yaml_find(map, "until"));
	else
		policy_propose(l, map, "first", "%" PRIu64, first);
}

int policy_load_estate(struct policy_loader *l, const struct yaml_value *list)
{
	const int error = estate_load(l->policy, list, l->message);
	const struct yaml_value *at = yaml_draft_blamed(l->policy->tree);

	if (error == BM_ECONF && at && !at->key && at->kind == YAML_MAP)
		propose_for_group(l, at);
	return error;
}

/* Returns whether the estate lacks something that this purpose names. */
static bool propose_is_lacking(const struct policy *policy, struct policy_purpose purpose)
{
	struct policy alone = *policy;
	char message[YAML_MESSAGE_LEN];

	purpose.operations = 0;
	alone.purposes = &purpose;
	alone.n_purposes = 1;
	return estate_check(&alone, yaml_tree_root(policy->tree), message) != 0;
}

/* Proposes a group for a class that the estate lacks. Otherwise the purpose drops its suppliers. */
static void propose_lacking(struct policy_loader *l, const struct yaml_value *map,
			    const struct policy_purpose *p)
{
	const struct yaml_value *estate = yaml_find(yaml_tree_root(l->policy->tree), "estate");
	struct policy_purpose part = *p;

	part.n_classes = 1;
	part.n_suppliers = part.pad_thresholds.n = 0;
	for (; part.classes < p->classes + p->n_classes; part.classes++) {
		if (propose_is_lacking(l->policy, part)) {
			policy_propose(l, estate, NULL, "{site: \"%s\", class: \"%s\", count: 1}",
				       l->policy->groups[0].site, *part.classes);
			return;
		}
	}
	part.n_classes = 0;
	part.n_suppliers = p->n_suppliers;
	policy_propose_removal(l, yaml_find(map, propose_is_lacking(l->policy, part)
							 ? "suppliers"
							 : "pad_thresholds"));
}

static void propose_one_site(struct policy_loader *l, const struct yaml_value *estate)
{
	for (size_t i = 0; i < l->policy->n_groups && !l->mend.kind; i++) {
		const struct estate_group *group = &l->policy->groups[i];
		size_t before = i;

		if (group->any_site && estate_serves(l->policy, group))
			policy_propose_removal(
				l, yaml_find(propose_find_group(estate, &before), "any_site"));
	}
}

int policy_check_estate(struct policy_loader *l)
{
	const struct yaml_value *root = yaml_tree_root(l->policy->tree);
	const struct yaml_value *list = yaml_find(root, "purposes");
	const struct policy_purpose *p = l->policy->purposes;

	for (const struct yaml_value *map = list ? list->first : NULL; map; map = map->next, p++) {
		if (propose_is_lacking(l->policy, *p)) {
			propose_lacking(l, map, p);
			return estate_check(l->policy, map, l->message);
		}
	}
	propose_one_site(l, yaml_find(root, "estate"));
	return estate_check(l->policy, root, l->message);
}
