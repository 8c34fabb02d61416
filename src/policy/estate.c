/* Reads and checks the endpoints that a policy lists, and looks them up. */
#include <inttypes.h>
#include <string.h>

#include "base/clock.h"
#include "base/parse.h"
#include "base/utc.h"
#include "loaded.h"
#include "posts.h"

#define PART_MAX   63
#define MAX_NUMBER 100000
#define ESTATE_DECISIONS                                                                           \
	(1u << POLICY_VERIFY | 1u << POLICY_COMPARE | 1u << POLICY_VERIFY_DOCUMENT |               \
	 1u << POLICY_IDENTIFY | 1u << POLICY_ENROL | 1u << POLICY_WALK)

bool estate_serves(const struct policy *policy, const struct estate_group *group)
{
	uint64_t urgent = 0, bulk = 0;

	for (size_t i = 0; i < policy->n_purposes; i++) {
		const struct policy_purpose *p = &policy->purposes[i];

		if (p->rehearsal || !policy_is_for(p, group->class, group->supplier))
			continue;
		if (p->priority == BATCH_BULK)
			bulk |= p->operations;
		else
			urgent |= p->operations;
	}
	return urgent & ESTATE_DECISIONS && !(bulk & 1u << POLICY_ADMIN);
}

bool policy_is_office(const struct policy *policy, const char *class)
{
	uint64_t urgent = 0, bulk = 0;

	for (size_t i = 0; i < policy->n_purposes; i++) {
		const struct policy_purpose *p = &policy->purposes[i];

		if (policy_lists(p->classes, p->n_classes, class) && !p->rehearsal)
			*(p->priority == BATCH_BULK ? &bulk : &urgent) |= p->operations;
	}
	return bulk & 1u << POLICY_ADMIN ||
	       (bulk & ESTATE_DECISIONS && !(urgent & ESTATE_DECISIONS));
}

static int estate_read_name(const struct yaml_value *v, const char **out)
{
	if (v->kind != YAML_SCALAR)
		return BM_EINVAL;
	*out = v->text;
	return policy_check_name(v->text, strlen(v->text), PART_MAX);
}

/* The beginning of a day, UTC. */
static int estate_read_day(const char *text, int64_t *ms)
{
	if (utc_parse_day(text, ms))
		return BM_EINVAL;
	*ms *= 1000;
	return 0;
}

static int estate_read_retired(struct policy *policy, const struct yaml_value *list,
			       struct estate_group *group)
{
	size_t n = 0;

	for (const struct yaml_value *v = list->first; v; v = v->next)
		n++;
	group->retired_at = list;
	group->retired = arena_alloc(&policy->arena, (n + 1) * sizeof(*group->retired));
	if (!group->retired)
		return BM_ENOMEM;
	for (const struct yaml_value *v = list->first; v; v = v->next) {
		if (v->kind != YAML_SCALAR ||
		    parse_uint(v->text, 1, MAX_NUMBER, &group->retired[group->n_retired++]))
			return BM_EINVAL;
	}
	return n ? 0 : BM_EINVAL;
}

static const char *const estate_edges[] = {"left", "top", "right", "bottom", NULL};

/* An edge that is left out is that of the picture. */
static int estate_read_region(const struct yaml_value *map, struct face_region *out)
{
	double edges[] = {0, 0, 1, 1};

	if (map->kind != YAML_MAP)
		return BM_EINVAL;
	for (const struct yaml_value *v = map->first; v; v = v->next) {
		size_t at = 0;

		while (at < 4 && strcmp(v->key, estate_edges[at]) != 0)
			at++;
		if (at == 4 || v->kind != YAML_SCALAR || parse_double(v->text, 0, 1, &edges[at]))
			return BM_EINVAL;
	}
	*out = (struct face_region){(float)edges[0], (float)edges[1], (float)edges[2],
				    (float)edges[3]};
	return face_region_is_valid(out) ? 0 : BM_EINVAL;
}

static int estate_read_value(struct policy *policy, const struct yaml_value *v,
			     struct estate_group *group)
{
	if (!strcmp(v->key, "retired"))
		return v->kind == YAML_LIST ? estate_read_retired(policy, v, group) : BM_EINVAL;
	if (!strcmp(v->key, "region"))
		return estate_read_region(v, &group->region);
	if (v->kind != YAML_SCALAR)
		return BM_EINVAL;
	if (!strcmp(v->key, "site"))
		return estate_read_name(v, &group->site);
	if (!strcmp(v->key, "class"))
		return estate_read_name(v, &group->class);
	if (!strcmp(v->key, "camera"))
		return estate_read_name(v, &group->camera);
	if (!strcmp(v->key, "judges_liveness"))
		return parse_bool(v->text, &group->judges_liveness);
	if (!strcmp(v->key, "any_site"))
		return parse_bool(v->text, &group->any_site);
	if (!strcmp(v->key, "count"))
		return parse_uint(v->text, 1, MAX_NUMBER, &group->count);
	if (!strcmp(v->key, "first"))
		return parse_uint(v->text, 1, MAX_NUMBER, &group->first);
	if (!strcmp(v->key, "from"))
		return estate_read_day(v->text, &group->from_ms);
	if (!strcmp(v->key, "until"))
		return estate_read_day(v->text, &group->until_ms);
	return BM_EINVAL;
}

#define ESTATE_NAME                                                                                \
	"must be 1 to 63 letters of ASCII, digits, '-', '_' or '.', without spaces, as in "
#define ESTATE_DAY "is not a day of the calendar, as in 2026-12-31"

static const struct estate_rule {
	const char *key, *rule;
} estate_rules[] = {
	{"site", ESTATE_NAME "north-hall"},
	{"class", ESTATE_NAME "arrival-counter"},
	{"camera", ESTATE_NAME "acme-4k"},
	{"count", "must be a number from 1 to 100000"},
	{"first", "must be a number from 1 to 100000"},
	{"judges_liveness", "must be true or false"},
	{"any_site", "must be true or false"},
	{"from", ESTATE_DAY},
	{"until", ESTATE_DAY},
	{"retired", "must be a list of one or more numbers from 1 to 100000, as in [3, 17]"},
};

static int estate_refuse_rule(const struct policy *policy, const struct yaml_value *v,
			      const char *rule, char *message)
{
	if (!v->text)
		return policy_fail(policy, v, message, "%s %s", v->key, rule);
	return policy_fail(policy, v, message, "%s: \"%.80s\" %s", v->key, v->text, rule);
}

static int estate_refuse_region(const struct policy *policy, const struct yaml_value *region,
				char *message)
{
	for (const struct yaml_value *v = region->first; v; v = v->next) {
		if (policy_refuse_misspelt(policy, v, message, "region", estate_edges))
			return BM_ECONF;
	}
	return policy_fail(policy, region, message,
			   "region needs left before right and top before bottom, in shares "
			   "of the picture from 0 to 1, and no other option, as in {left: 0, "
			   "right: 0.5}");
}

/* Says which rule an option of a group breaks. */
static int estate_refuse_value(const struct policy *policy, const struct yaml_value *v,
			       char *message)
{
	static const char *const keys[] = {
		"site",     "class",  "count",  "first",           "retired",  "from",   "until",
		"any_site", "region", "camera", "judges_liveness", "supplier", "groups", NULL};
	const bool is_supplier = !strcmp(v->key, "supplier");
	const char *name;

	if (policy_refuse_misspelt(policy, v, message, "a group of the estate", keys))
		return BM_ECONF;
	for (size_t i = 0; i < sizeof(estate_rules) / sizeof(estate_rules[0]); i++) {
		if (!strcmp(v->key, estate_rules[i].key))
			return estate_refuse_rule(policy, v, estate_rules[i].rule, message);
	}
	if (!strcmp(v->key, "region"))
		return estate_refuse_region(policy, v, message);
	if (is_supplier && estate_read_name(v, &name))
		return estate_refuse_rule(policy, v, ESTATE_NAME "acme", message);
	if (is_supplier || !strcmp(v->key, "groups"))
		return policy_fail(
			policy, v, message,
			"a supplier comes first, and then the list of its groups, as in "
			"{supplier: acme, groups: [{site: hall, class: lane, count: 1}]}");
	return policy_fail(
		policy, v, message,
		"a group of the estate has no option \"%.64s\"; it has site, class, count, "
		"first, retired, from, until, any_site, region, camera and judges_liveness",
		v->key);
}

static int estate_load_group(struct policy *policy, const struct yaml_value *map,
			     const char *supplier, char *message)
{
	struct estate_group *group = &policy->groups[policy->n_groups];
	int error = 0;

	*group = (struct estate_group){.at = map,
				       .first = 1,
				       .supplier = supplier,
				       .camera = "",
				       .from_ms = INT64_MIN,
				       .until_ms = INT64_MAX};
	for (const struct yaml_value *v = map->kind == YAML_MAP ? map->first : NULL; v;
	     v = v->next) {
		const int fault = estate_read_value(policy, v, group);

		if (fault == BM_ENOMEM)
			return fault;
		if (fault)
			error = estate_refuse_value(policy, v, message);
	}
	if (error)
		return error;
	if (!group->site || !group->class || !group->count)
		return policy_fail(
			policy, map, message,
			"a group of the estate needs site, class and count, as in {site: hall, "
			"class: lane, count: 1}; this one has no %s",
			!group->site    ? "site"
			: !group->class ? "class"
					: "count");
	if (group->from_ms >= group->until_ms)
		return policy_fail(policy, map, message,
				   "a group of the estate ends before it begins; until must be a "
				   "later day than from");
	policy->n_groups++;
	return 0;
}

/* Returns the first group before `before` that is listed at this site, and shares a number and a
 * day. */
static const struct estate_group *estate_find_overlap(const struct policy *policy, const char *site,
						      const struct estate_group *group,
						      const struct estate_group *before)
{
	struct estate_search search = estate_search(policy, site, group->class, group->first,
						    group->first + group->count - 1);

	for (const struct estate_group *other; (other = estate_next(&search));) {
		if (other < before && other->from_ms < group->until_ms &&
		    group->from_ms < other->until_ms)
			before = other;
	}
	return before;
}

/* Groups of one site and class may share numbers only at different times. */
static int estate_check_overlaps(const struct policy *policy, const struct estate_group *group,
				 char *message)
{
	const struct estate_group *other = estate_find_overlap(
		policy, group->any_site ? ESTATE_ALL_SITES : group->site, group, group);

	other = estate_find_overlap(policy, ESTATE_ANY_SITE, group, other);
	if (other == group)
		return 0;
	return policy_fail(
		policy, group->at, message,
		"the estate lists %s at %s twice%s: an earlier group has the numbers "
		"%" PRIu64 " to %" PRIu64 "; further endpoints need `first: %" PRIu64 "`",
		group->class, group->site,
		strcmp(other->site, group->site) ? ", because of any_site" : "", other->first,
		other->first + other->count - 1, other->first + other->count);
}

/* The groups of {supplier: NAME, groups: [...]}; NULL where this is a group itself. */
static const struct yaml_value *estate_groups_of(const struct yaml_value *v, const char **supplier)
{
	const struct yaml_value *name = v->kind == YAML_MAP ? v->first : NULL;

	if (!name || strcmp(name->key, "supplier") || estate_read_name(name, supplier) ||
	    !name->next || strcmp(name->next->key, "groups") || name->next->kind != YAML_LIST)
		return NULL;
	return name->next;
}

static size_t estate_count(const struct yaml_value *list)
{
	const char *supplier;
	size_t n = 0;

	for (const struct yaml_value *v = list->first; v; v = v->next) {
		const struct yaml_value *groups = estate_groups_of(v, &supplier);

		n += groups ? estate_count(groups) : 1;
	}
	return n;
}

static int estate_load_groups(struct policy *policy, const struct yaml_value *list,
			      const char *supplier, char *message)
{
	int error = 0;

	for (const struct yaml_value *v = list->first; v; v = v->next)
		error = policy_worse(error, estate_load_group(policy, v, supplier, message));
	return error;
}

int estate_load(struct policy *policy, const struct yaml_value *list, char *message)
{
	int error = 0;

	if (list->kind != YAML_LIST || !list->first)
		return policy_fail(policy, list, message,
				   "estate needs a list, as in [{site: s, class: c, count: 1}]");
	policy->groups =
		arena_alloc(&policy->arena, (estate_count(list) + 1) * sizeof(*policy->groups));
	if (!policy->groups)
		return BM_ENOMEM;
	for (const struct yaml_value *v = list->first; v; v = v->next) {
		const char *supplier = "";
		const struct yaml_value *groups = estate_groups_of(v, &supplier);

		error = policy_worse(error,
				     groups ? estate_load_groups(policy, groups, supplier, message)
					    : estate_load_group(policy, v, "", message));
	}
	error = policy_worse(error, estate_index(policy));
	for (size_t i = 0; error != BM_ENOMEM && i < policy->n_groups; i++)
		error = policy_worse(error,
				     estate_check_overlaps(policy, &policy->groups[i], message));
	return error;
}

static bool estate_has_supplier(const struct policy *policy, const char *supplier)
{
	for (size_t i = 0; i < policy->n_groups; i++) {
		if (!strcmp(policy->groups[i].supplier, supplier))
			return true;
	}
	return false;
}

/* Opening hours, cameras and waiting travellers belong to one site. */
static int estate_check_any_site(const struct policy *policy, const struct yaml_value *at,
				 char *message)
{
	for (size_t i = 0; i < policy->n_groups; i++) {
		const struct estate_group *group = &policy->groups[i];

		if (group->any_site && estate_serves(policy, group))
			return policy_fail(
				policy, at, message,
				"class %s serves travellers, so it cannot have any_site; "
				"list a group for each site",
				group->class);
	}
	return 0;
}

/* Returns a purpose under which people wait for decisions at endpoints of this class, or NULL. */
static const struct policy_purpose *estate_find_serving(const struct policy *policy,
							const char *class)
{
	for (size_t i = 0; i < policy->n_purposes; i++) {
		const struct policy_purpose *p = &policy->purposes[i];

		if (!p->rehearsal && p->priority != BATCH_BULK &&
		    p->operations & ESTATE_DECISIONS &&
		    policy_lists(p->classes, p->n_classes, class))
			return p;
	}
	return NULL;
}

/*
 * A list shows whose document an impostor should try. So this rule also holds without an estate,
 * for every supplier, and for a class that runs the service, too.
 */
static int estate_check_nearest(const struct policy *policy, const struct policy_purpose *p,
				const struct yaml_value *at, char *message)
{
	int error = 0;

	for (size_t i = 0; p->operations >> POLICY_NEAREST & 1 && i < p->n_classes; i++) {
		const struct policy_purpose *serving = estate_find_serving(policy, p->classes[i]);

		if (serving)
			error = policy_fail(
				policy, at, message,
				"class %s serves travellers under purpose \"%s\", so it "
				"cannot have nearest; give purpose \"%s\" a class that "
				"serves none",
				p->classes[i], serving->name, p->name);
	}
	return error;
}

static int estate_check_purpose(const struct policy *policy, const struct policy_purpose *p,
				const struct yaml_value *at, char *message)
{
	int error = estate_check_nearest(policy, p, at, message);

	for (size_t j = 0; policy->n_groups && j < p->n_classes; j++) {
		if (strcmp(p->classes[j], "*") &&
		    !estate_count_post(policy, ESTATE_ALL_SITES, p->classes[j]))
			error = policy_fail(policy, at, message,
					    "purpose \"%s\" is for class %s, of which the "
					    "estate has none",
					    p->name, p->classes[j]);
	}
	for (size_t j = 0; j < p->n_suppliers; j++) {
		if (!estate_has_supplier(policy, p->suppliers[j]))
			error = policy_fail(policy, at, message,
					    "purpose \"%s\" is for supplier %s, of whom the "
					    "estate has no endpoints",
					    p->name, p->suppliers[j]);
	}
	for (size_t j = 0; j < p->pad_thresholds.n; j++) {
		const char *supplier = p->pad_thresholds.list[j].supplier;

		if (supplier && !estate_has_supplier(policy, supplier))
			error = policy_fail(policy, at, message,
					    "purpose \"%s\" has a liveness threshold for "
					    "supplier %s, of whom the "
					    "estate has no endpoints",
					    p->name, supplier);
	}
	return error;
}

int estate_check(const struct policy *policy, char *message)
{
	const struct yaml_value *root = yaml_tree_root(policy->tree);
	const struct yaml_value *list = yaml_find(root, "purposes");
	const struct policy_purpose *p = policy->purposes;
	int error = 0;

	for (const struct yaml_value *map = list ? list->first : NULL; map; map = map->next, p++)
		error = policy_worse(error, estate_check_purpose(policy, p, map, message));
	return policy_worse(error, estate_check_any_site(policy, root, message));
}

static bool estate_is_retired(const struct estate_group *group, uint64_t number)
{
	for (size_t i = 0; i < group->n_retired; i++) {
		if (group->retired[i] == number)
			return true;
	}
	return false;
}

bool estate_lists(const struct estate_group *group, uint64_t number)
{
	return number >= group->first && number - group->first < group->count &&
	       !estate_is_retired(group, number);
}

static bool estate_covers(const struct estate_group *group, const char *class, uint64_t number,
			  int64_t now_ms)
{
	return !strcmp(group->class, class) && number >= group->first &&
	       number < group->first + group->count && now_ms >= group->from_ms &&
	       now_ms < group->until_ms;
}

/* Groups do not overlap, so at most one is in service with the endpoint's number. */
static const struct estate_group *estate_find_at(const struct policy *policy, const char *site,
						 const char *class, uint64_t number)
{
	struct estate_search search = estate_search(policy, site, class, number, number);
	const int64_t now_ms = clock_wall_ms();
	const struct estate_group *group;

	while ((group = estate_next(&search)) && !estate_covers(group, class, number, now_ms))
		;
	return group;
}

const char *estate_home(const struct policy *policy, const struct policy_endpoint *peer)
{
	const struct estate_group *group;
	uint64_t number;

	if (parse_uint(peer->number, 1, MAX_NUMBER, &number))
		return peer->site;
	group = estate_find_at(policy, ESTATE_ANY_SITE, peer->class, number);
	return group && estate_own_site(policy, peer->site) ? group->site : peer->site;
}

const struct estate_group *estate_find(const struct policy *policy,
				       const struct policy_endpoint *peer)
{
	const struct estate_group *group;
	uint64_t number;

	if (parse_uint(peer->number, 1, MAX_NUMBER, &number))
		return NULL;
	group = estate_find_at(policy, estate_home(policy, peer), peer->class, number);
	return group && !estate_is_retired(group, number) ? group : NULL;
}

static bool estate_administers(const struct policy *policy, const struct estate_group *group)
{
	for (size_t i = 0; i < policy->n_purposes; i++) {
		const struct policy_purpose *p = &policy->purposes[i];

		if (p->operations & 1u << POLICY_ADMIN &&
		    policy_is_for(p, group->class, group->supplier))
			return true;
	}
	return false;
}

struct estate_users estate_count_users(const struct policy *policy,
				       const struct policy_purpose *purpose)
{
	const int64_t now_ms = clock_wall_ms();
	struct estate_users users = {0};

	for (size_t i = 0; i < policy->n_groups; i++) {
		const struct estate_group *g = &policy->groups[i];
		uint64_t n = 0;

		if (!policy_is_for(purpose, g->class, g->supplier))
			continue;
		for (uint64_t number = g->first; estate_covers(g, g->class, number, now_ms);
		     number++)
			n += !estate_is_retired(g, number);
		users.all += n;
		if (purpose->operations & ESTATE_DECISIONS && !estate_administers(policy, g))
			users.serving += n;
	}
	return users;
}
