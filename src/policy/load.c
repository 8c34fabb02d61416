/* Reads a policy, and checks each of its purposes against the model pack. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "galleries.h"
#include "option.h"

#define MAX_MEMORY ((size_t)16 << 20)

#define BIT(operation) (1u << (operation))

/* Fails for an option that the purpose lacks, and proposes its example. */
static int load_fail_missing(struct policy_loader *l, const struct yaml_value *map, const char *key,
			     const struct yaml_value *needed_by)
{
	const struct policy_option *option = policy_find_option(key);

	if (option)
		policy_propose(l, map, key, "%s", option->example);
	if (needed_by)
		return POLICY_FAIL(l, needed_by, "%s needs %s for its search", needed_by->key, key);
	return POLICY_FAIL(l, map, "purpose \"%s\" needs %s", yaml_find_text(map, "name"), key);
}

/* What is there must have a use, and what is needed must be there. */
static int check_options(struct policy_loader *l, const struct yaml_value *map,
			 const struct policy_purpose *p)
{
	const struct yaml_value *of_search =
		yaml_find(map, "gallery_size") ?: yaml_find(map, "max_candidates");

	for (const struct policy_option *o = policy_options; o->key; o++) {
		const struct yaml_value *v = yaml_find(map, o->key);

		if (!v && o->required_by & p->operations)
			return load_fail_missing(l, map, o->key, NULL);
		if (v && !(o->used_by & p->operations))
			return POLICY_FAIL_UNWANTED(l, v, "%s has no use with these operations",
						    v->key);
	}
	if (p->duplicate_check && !p->target_fpir)
		return load_fail_missing(l, map, "target_fpir", yaml_find(map, "duplicate_check"));
	if (p->better_fit && !p->target_fpir)
		return load_fail_missing(l, map, "target_fpir", yaml_find(map, "better_fit"));
	if (of_search && !p->target_fpir)
		return POLICY_FAIL_UNWANTED(l, of_search, "%s has no use without target_fpir",
					    of_search->key);
	return 0;
}

static int load_check_comparison(struct policy_loader *l, const struct yaml_value *map,
				 const struct policy_purpose *p)
{
	if (p->enrols_matched &&
	    !(p->operations & (BIT(POLICY_COMPARE) | BIT(POLICY_VERIFY_DOCUMENT)))) {
		policy_propose(l, yaml_find(map, "operations"), NULL, "compare");
		return POLICY_FAIL(
			l, yaml_find(map, "enrols"),
			"enrols: matched needs the operation compare or verify_document");
	}
	if (!p->refer_fmr || p->refer_fmr > p->target_fmr)
		return 0;
	policy_propose_refer_fmr(l, map, p);
	return POLICY_FAIL(
		l, yaml_find(map, "refer_fmr"),
		"refer_fmr must be larger than target_fmr: what lies between is referred");
}

static bool load_has_class(const struct policy_purpose *p, const char *class)
{
	for (size_t i = 0; i < p->n_classes; i++) {
		if (!strcmp(p->classes[i], "*") || !strcmp(p->classes[i], class))
			return true;
	}
	return false;
}

/* Liveness and fresh captures: options that would have no effect are mistakes. */
static int check_captures(struct policy_loader *l, const struct yaml_value *map,
			  const struct policy_purpose *p)
{
	const struct yaml_value *of_pad = yaml_find(map, "pad_thresholds") ?: yaml_find(map, "pad_room")
		?: yaml_find(map, "pad_threshold") ?: yaml_find(map, "pad_bpcer");
	const struct yaml_value *of_fresh =
		yaml_find(map, "capture_lifetime") ?: yaml_find(map, "retry_within");
	const struct yaml_value *entry = of_pad ? of_pad->first : NULL;

	if (p->pad_threshold > 0 && p->pad_bpcer > 0)
		return POLICY_FAIL_UNWANTED(
			l, yaml_find(map, "pad_bpcer"),
			"purpose \"%s\" has pad_threshold and pad_bpcer, but only one can apply",
			p->name);
	if (of_pad && p->pad == POLICY_PAD_OFF) {
		if (yaml_find(map, "pad"))
			policy_propose_removal(l, of_pad);
		else
			policy_propose(l, map, "pad", "refer");
		return POLICY_FAIL(l, of_pad, "%s has no use with pad: off", of_pad->key);
	}
	if (of_fresh && !p->fresh_captures) {
		policy_propose(l, map, "fresh_captures", "true");
		return POLICY_FAIL(l, of_fresh, "%s needs fresh_captures: true", of_fresh->key);
	}
	for (; entry; entry = entry->next) {
		const char *class = yaml_find_text(entry, "class");

		if (*class && !load_has_class(p, class))
			return POLICY_FAIL_UNWANTED(
				l, entry,
				"pad_thresholds names class %s, which is not among the "
				"purpose's classes",
				class);
	}
	return 0;
}

/* Those that have a use for an option. */
static uint32_t operations_of(const char *key)
{
	const struct policy_option *option = policy_find_option(key);

	return option ? option->used_by : 0;
}

/* Verify searches only for a better fit. */
static int check_better_fit(struct policy_loader *l, const struct yaml_value *map,
			    const struct policy_purpose *p)
{
	const uint32_t others = operations_of("target_fpir") & ~BIT(POLICY_VERIFY);

	if (p->target_fpir && !p->better_fit && !(p->operations & others))
		return POLICY_FAIL_UNWANTED(l, yaml_find(map, "target_fpir"),
					    "target_fpir has no use with these operations");
	if (!p->better_fit || !(p->operations & BIT(POLICY_VERIFY)) ||
	    p->cases.open & BIT(POLICY_CASE_REFER))
		return 0;
	policy_propose_case(l, map, "refer");
	return POLICY_FAIL(l, yaml_find(map, "better_fit"),
			   "better_fit needs cases with open: [refer]");
}

static int check_faces_differ(struct policy_loader *l, const struct yaml_value *map,
			      const struct policy_purpose *p)
{
	const struct yaml_value *cases = yaml_find(map, "cases");

	if (!(p->cases.open & BIT(POLICY_CASE_FACES_DIFFER)) || p->refers_other_face)
		return 0;
	if (p->operations & operations_of("faces_differ"))
		policy_propose(l, map, "faces_differ", "refer");
	else
		policy_propose(l, cases, "open", "[refer]");
	return POLICY_FAIL(l, cases, "cases that open for faces_differ need faces_differ: refer");
}

/* A rehearsal must not reach real gates or real data. */
static int check_rehearsal(struct policy_loader *l, const struct yaml_value *map,
			   const struct policy_purpose *p)
{
	const struct yaml_value *at = yaml_find(map, "rehearsal");
	const uint32_t others = p->operations & ~operations_of("rehearsal");

	if (!p->rehearsal)
		return 0;
	if (others)
		return POLICY_FAIL_UNWANTED(l, at,
					    "%s cannot be rehearsed; give it another purpose",
					    policy_operation_names[__builtin_ctz(others)]);
	if (!strcmp(p->classes[0], "*"))
		return POLICY_FAIL_UNWANTED(
			l, at,
			"a rehearsal answers MATCH for anyone; name the classes that "
			"may use it, not \"*\"");
	if (p->attempts.limit || p->cases.open)
		return POLICY_FAIL_UNWANTED(l, at,
					    "a rehearsal counts no attempts and opens no cases");
	return 0;
}

/* Proposes the first operation that has a use for the purpose's options. */
static int load_fail_operations(struct policy_loader *l, const struct yaml_value *map)
{
	uint32_t fitting = yaml_find(map, "target_fpir") ? ~BIT(POLICY_VERIFY) : ~0u;

	for (const struct yaml_value *v = map->first; v; v = v->next) {
		if (fitting & operations_of(v->key))
			fitting &= operations_of(v->key);
	}
	policy_propose(l, map, "operations", "[%s]",
		       policy_operation_names[__builtin_ctz(fitting)]);
	return POLICY_FAIL(l, map, "purpose \"%s\" needs operations", yaml_find_text(map, "name"));
}

static int load_purpose(struct policy_loader *l, const struct yaml_value *map,
			struct policy_purpose *p)
{
	int error;

	if (map->kind != YAML_MAP || !map->first)
		return POLICY_FAIL(l, map, "a purpose needs options, as in \"name: gate\"");
	*p = policy_purpose_default;
	for (const struct yaml_value *v = map->first; v; v = v->next) {
		const struct policy_option *option = policy_find_option(v->key);

		if (!option)
			return POLICY_FAIL(l, v, "a purpose has no option \"%s\"", v->key);
		error = option->kind->load(l, option, v, p);
		if (error)
			return error;
	}
	/* What else is required depends on them. */
	if (!p->operations)
		return load_fail_operations(l, map);
	policy_fill_defaults(map, p);
	error = check_options(l, map, p);
	if (!error)
		error = load_check_comparison(l, map, p);
	if (!error)
		error = check_captures(l, map, p);
	if (!error)
		error = check_better_fit(l, map, p);
	if (!error)
		error = check_faces_differ(l, map, p);
	if (!error)
		error = check_rehearsal(l, map, p);
	if (!error)
		error = policy_check_morphs(l, map, p);
	return error || !l->pack ? error : policy_check_targets(l, map, p);
}

static int load_purposes(struct policy_loader *l, const struct yaml_value *list)
{
	struct policy *policy = l->policy;
	size_t n = 0;

	for (const struct yaml_value *v = list->first; v; v = v->next)
		n++;
	if (list->kind != YAML_LIST || !n)
		return POLICY_FAIL(l, list, "purposes needs a list of at least one");
	policy->purposes = arena_alloc(&policy->arena, n * sizeof(*policy->purposes));
	if (!policy->purposes)
		return BM_ENOMEM;
	for (const struct yaml_value *v = list->first; v; v = v->next) {
		struct policy_purpose *p = &policy->purposes[policy->n_purposes];
		int error = load_purpose(l, v, p);

		if (error || !p->name)
			return error;
		if (policy_find(policy, p->name)) {
			policy_propose(l, v, "name", "%.50s-%zu", p->name, policy->n_purposes + 1);
			return POLICY_FAIL(l, v, "purpose \"%s\" stands twice", p->name);
		}
		policy->n_purposes++;
	}
	return 0;
}

int policy_load(struct policy_loader *l)
{
	struct policy *policy = l->policy;
	const struct yaml_value *root = yaml_tree_root(policy->tree);
	int error = 0;

	arena_init(&policy->arena, MAX_MEMORY);
	for (const struct yaml_value *v = root->first; !error && v; v = v->next) {
		if (!strcmp(v->key, "version"))
			error = policy_read_name(l, v, &policy->version);
		else if (!strcmp(v->key, "deployment"))
			error = policy_read_name(l, v, &policy->deployment);
		else if (!strcmp(v->key, "galleries"))
			error = policy_check_galleries(policy, l->message);
		else if (!strcmp(v->key, "purposes"))
			error = load_purposes(l, v);
		else if (!strcmp(v->key, "ranks"))
			error = ranks_load(policy, v, l->message);
		else if (!strcmp(v->key, "estate"))
			error = policy_load_estate(l, v);
		else if (strcmp(v->key, "opening") != 0)
			error = POLICY_FAIL(l, v, "a policy has no option \"%s\"", v->key);
	}
	if (!error && (!policy->version || !policy->deployment || !policy->purposes))
		error = POLICY_FAIL(l, root, "a policy needs version, deployment and purposes");
	if (!error)
		error = policy_load_admission(l, yaml_find(root, "galleries"));
	if (!error)
		error = hours_load(policy, yaml_find(root, "opening"), l->message);
	return error ? error : policy_check_estate(l);
}

int policy_check_purpose(const struct policy *policy, size_t index, const struct pack *pack,
			 char message[POLICY_MESSAGE_LEN])
{
	const struct yaml_value *list = yaml_find(yaml_tree_root(policy->tree), "purposes");
	const struct yaml_value *map = list ? list->first : NULL;
	/* The purpose is read again, into an arena of its own: the policy stays immutable. */
	struct policy scratch = *policy;
	struct policy_loader l = {.policy = &scratch, .pack = pack, .message = message};
	struct policy_purpose purpose;
	int error;

	for (; map && index; index--)
		map = map->next;
	if (!map)
		return BM_EINVAL;
	snprintf(message, POLICY_MESSAGE_LEN, "policy: %s", bm_error_text(BM_ENOMEM));
	arena_init(&scratch.arena, MAX_MEMORY);
	error = load_purpose(&l, map, &purpose);
	arena_deinit(&scratch.arena);
	return error;
}
