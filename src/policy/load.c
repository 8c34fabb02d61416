/* Reads a policy, and checks each of its purposes against the model pack. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/parse.h"
#include "option.h"

#define MAX_MEMORY       ((size_t)16 << 20)
#define MAX_AUDIT_AGE_MS (UINT64_C(36525) * 24 * 3600 * 1000)

/* A misspelt key has its own fault, which names the missing option. */
static bool load_is_misspelt(const struct yaml_value *map, const char *key)
{
	for (const struct yaml_value *v = map->first; v; v = v->next) {
		const char *meant = policy_find_misspelt_option(v->key, policy_options);

		if (meant && !strcmp(meant, key))
			return true;
	}
	return false;
}

/* What is there must have a use, and what is needed must be there. */
static int check_options(struct policy_loader *l, const struct yaml_value *map,
			 const struct policy_purpose *p)
{
	int error = 0;

	for (const struct policy_option *o = policy_options; o->key; o++) {
		const struct yaml_value *v = yaml_find(map, o->key);

		if (!v && o->required_by & p->operations && !load_is_misspelt(map, o->key))
			error = POLICY_FAIL(l, map, "purpose \"%s\" needs %s%s%s", p->name ?: "",
					    o->key, *o->choices ? ": " : "",
					    *o->choices ? o->allowed : "");
		if (v && !(o->used_by & p->operations))
			error = POLICY_FAIL(l, v, "%s has no use with these operations", v->key);
	}
	return error;
}

static int load_check_search(struct policy_loader *l, const struct yaml_value *map,
			     const struct policy_purpose *p)
{
	const struct yaml_value *of_search =
		yaml_find(map, "gallery_size") ?: yaml_find(map, "max_candidates");
	const char *searcher = p->duplicate_check ? "duplicate_check" : "better_fit";

	if ((p->duplicate_check || p->better_fit) && !p->target_fpir)
		return POLICY_FAIL(l, yaml_find(map, searcher),
				   "%s needs target_fpir for its search", searcher);
	if (of_search && !p->target_fpir)
		return POLICY_FAIL(l, of_search, "%s has no use without target_fpir",
				   of_search->key);
	return 0;
}

static int load_check_comparison(struct policy_loader *l, const struct yaml_value *map,
				 const struct policy_purpose *p)
{
	if (!p->refer_fmr || p->refer_fmr > p->target_fmr)
		return 0;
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
		return POLICY_FAIL(
			l, yaml_find(map, "pad_bpcer"),
			"purpose \"%s\" has pad_threshold and pad_bpcer, but only one can apply",
			p->name);
	if (of_pad && p->pad == POLICY_PAD_OFF)
		return POLICY_FAIL(l, of_pad, "%s has no use with pad: off", of_pad->key);
	if (of_fresh && !p->fresh_captures)
		return POLICY_FAIL(l, of_fresh, "%s has no use with pictures: files",
				   of_fresh->key);
	if (p->pad != POLICY_PAD_OFF && l->pack && !l->pack->n_liveness)
		return POLICY_FAIL(
			l, yaml_find(map, "pad") ?: yaml_find(map, "pictures"),
			"model pack %s cannot tell who is live; add its liveness networks with "
			"`biomatch packs --liveness`",
			l->pack->model);
	for (; entry; entry = entry->next) {
		const char *class = yaml_find_text(entry, "class");

		if (*class && !load_has_class(p, class))
			return POLICY_FAIL(l, entry,
					   "pad_thresholds names class %s, which is not among the "
					   "purpose's classes",
					   class);
	}
	return 0;
}

/* Those that have a use for an option. */
static uint64_t operations_of(const char *key)
{
	const struct policy_option *option = policy_find_option(key);

	return option ? option->used_by : 0;
}

/* Verify searches only for a better fit. */
static int check_better_fit(struct policy_loader *l, const struct yaml_value *map,
			    const struct policy_purpose *p)
{
	const uint64_t others = operations_of("target_fpir") & ~BIT(VERIFY);

	if (p->target_fpir && !p->better_fit && !(p->operations & others))
		return POLICY_FAIL(l, yaml_find(map, "target_fpir"),
				   "target_fpir has no use with these operations");
	if (!p->better_fit || !(p->operations & BIT(VERIFY)) || p->cases.open & BIT(CASE_REFER))
		return 0;
	return POLICY_FAIL(l, yaml_find(map, "better_fit"),
			   "better_fit needs cases with open: [refer]");
}

static int check_faces_differ(struct policy_loader *l, const struct yaml_value *map,
			      const struct policy_purpose *p)
{
	if (!p->stores_other_face)
		return 0;
	if (p->pictures != POLICY_PICTURES_FILES)
		return POLICY_FAIL(l, yaml_find(map, "faces_differ"),
				   "faces_differ: store would give a stranger at a camera another "
				   "person's id; it is only for imports, with pictures: files");
	if (p->cases.open & BIT(CASE_FACES_DIFFER))
		return POLICY_FAIL(l, yaml_find(map, "cases"),
				   "cases that open for faces_differ need faces_differ: refer");
	return 0;
}

/* A rehearsal must not reach real gates or real data. */
static int check_rehearsal(struct policy_loader *l, const struct yaml_value *map,
			   const struct policy_purpose *p)
{
	const struct yaml_value *at = yaml_find(map, "rehearsal");
	const uint64_t others = p->operations & ~operations_of("rehearsal");

	if (!p->rehearsal)
		return 0;
	if (others)
		return POLICY_FAIL(l, at, "%s cannot be rehearsed; give it another purpose",
				   policy_operation_names[__builtin_ctzll(others)]);
	if (!strcmp(p->classes[0], "*"))
		return POLICY_FAIL(l, at,
				   "a rehearsal answers MATCH for anyone; name the classes that "
				   "may use it, not \"*\"");
	if (p->attempts.limit || p->cases.open)
		return POLICY_FAIL(l, at, "a rehearsal counts no attempts and opens no cases");
	return 0;
}

/* A purpose for lists decides nothing, so it can have no option that opens a case or refers. */
static int load_check_nearest(struct policy_loader *l, const struct yaml_value *map,
			      const struct policy_purpose *p)
{
	const uint64_t others =
		p->operations & ~(BIT(NEAREST) | BIT(IMAGE) | BIT(READ) | BIT(LIST));

	if (!policy_has_operation(p, POLICY_NEAREST))
		return 0;
	if (others)
		return POLICY_FAIL(l, yaml_find(map, "operations"),
				   "nearest can share a purpose only with image, read and list; "
				   "give %s another purpose",
				   policy_operation_names[__builtin_ctzll(others)]);
	if (load_has_class(p, "*"))
		return POLICY_FAIL(l, yaml_find(map, "classes"),
				   "nearest names strangers; name the classes that may use it, "
				   "not \"*\"");
	if (p->priority != BATCH_BULK)
		return POLICY_FAIL(l, yaml_find(map, "priority"),
				   "nearest must not delay travellers, so it needs priority: bulk");
	return 0;
}

static int load_purpose(struct policy_loader *l, const struct yaml_value *map,
			struct policy_purpose *p)
{
	int error = 0;

	if (map->kind != YAML_MAP || !map->first)
		return POLICY_FAIL(l, map, "a purpose needs options, as in \"name: gate\"");
	*p = policy_purpose_default;
	for (const struct yaml_value *v = map->first; v; v = v->next) {
		const struct policy_option *option = policy_find_option(v->key);
		const int fault = option ? option->kind->load(l, option, v, p)
					 : policy_refuse_option(l, v, "a purpose", policy_options);

		/* With some operations unread, options that are right would seem to have no use. */
		if (fault && !strcmp(v->key, "operations"))
			p->operations = 0;
		error = policy_worse(error, fault);
	}
	if (!p->operations)
		return error
			       ?: POLICY_FAIL(l, map, "purpose \"%s\" needs operations",
					      p->name ?: "");
	error = policy_worse(error, check_options(l, map, p));
	/* With an option unread, the rules below would blame options that are right. */
	if (error)
		return error;
	policy_fill_defaults(map, p);
	error = load_check_nearest(l, map, p) ?: load_check_search(l, map, p);
	if (error)
		return error;
	error = load_check_comparison(l, map, p);
	error = policy_worse(error, check_captures(l, map, p));
	error = policy_worse(error, check_better_fit(l, map, p));
	error = policy_worse(error, check_faces_differ(l, map, p));
	error = policy_worse(error, check_rehearsal(l, map, p));
	error = policy_worse(error, policy_check_morphs(l, map, p));
	return error || !l->pack ? error : policy_check_targets(l, map, p);
}

static int load_purposes(struct policy_loader *l, const struct yaml_value *list)
{
	struct policy *policy = l->policy;
	size_t n = 0;
	int error = 0;

	for (const struct yaml_value *v = list->first; v; v = v->next)
		n++;
	if (list->kind != YAML_LIST || !n)
		return POLICY_FAIL(l, list, "purposes needs a list of at least one");
	if (l->pack && l->pack->calibration_len)
		policy->smallest_fmr = l->pack->calibration[l->pack->calibration_len - 1].fmr;
	policy->purposes = arena_alloc(&policy->arena, n * sizeof(*policy->purposes));
	if (!policy->purposes)
		return BM_ENOMEM;
	for (const struct yaml_value *v = list->first; v; v = v->next) {
		struct policy_purpose *p = &policy->purposes[policy->n_purposes];
		int fault = load_purpose(l, v, p);

		if (!fault && p->name && policy_find(policy, p->name))
			fault = POLICY_FAIL(l, v, "purpose \"%s\" stands twice", p->name);
		policy->n_purposes += !fault;
		error = policy_worse(error, fault);
	}
	policy_fill_joint_defaults(policy);
	return error;
}

static int load_keep_audit(struct policy_loader *l, const struct yaml_value *v)
{
	const char *text = v->kind == YAML_SCALAR ? v->text : "";

	if (!strcmp(text, "for ever") || !strcmp(text, "forever"))
		l->policy->keep_audit_ms = POLICY_FOR_EVER;
	else if (parse_duration_ms(text, 1000, MAX_AUDIT_AGE_MS, &l->policy->keep_audit_ms))
		return POLICY_FAIL(l, v,
				   "keep_audit needs \"for ever\", or a time of up to 100 years: a "
				   "whole number, followed by days, weeks or years");
	return policy_refuse_months(l, v);
}

/* policy_load reads galleries and opening later, because they refer to the other sections. */
static int load_policy_section(struct policy_loader *l, const struct yaml_value *v)
{
	if (!strcmp(v->key, "version"))
		return policy_read_name(l, v, &l->policy->version);
	if (!strcmp(v->key, "deployment"))
		return policy_read_name(l, v, &l->policy->deployment);
	if (!strcmp(v->key, "purposes"))
		return load_purposes(l, v);
	if (!strcmp(v->key, "keep_audit"))
		return load_keep_audit(l, v);
	if (!strcmp(v->key, "ranks"))
		return ranks_load(l->policy, v, l->message);
	if (!strcmp(v->key, "estate"))
		return estate_load(l->policy, v, l->message);
	if (!strcmp(v->key, "galleries") || !strcmp(v->key, "opening"))
		return 0;
	if (POLICY_MISSPELT(l, v, "a policy", "version", "deployment", "purposes", "galleries",
			    "ranks", "keep_audit", "estate", "opening"))
		return BM_ECONF;
	return POLICY_FAIL(l, v,
			   "a policy has no option \"%s\"; it has version, deployment, purposes, "
			   "galleries, ranks, keep_audit, estate and opening",
			   v->key);
}

int policy_load(struct policy_loader *l)
{
	struct policy *policy = l->policy;
	const struct yaml_value *root = yaml_tree_root(policy->tree);
	int error = 0, of_galleries;

	*l->message = '\0';
	arena_init(&policy->arena, MAX_MEMORY);
	for (const struct yaml_value *v = root->first; v; v = v->next)
		error = policy_worse(error, load_policy_section(l, v));
	if (!error && (!policy->version || !policy->deployment || !policy->purposes))
		error = POLICY_FAIL(l, root, "a policy needs version, deployment and purposes");
	of_galleries = policy_load_galleries(l, yaml_find(root, "galleries"));
	/* These checks need every purpose and every group. */
	if (!error) {
		error = hours_load(policy, yaml_find(root, "opening"), l->message);
		error = policy_worse(error, estate_check(policy, l->message));
	}
	return policy_worse(error, of_galleries);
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
	*message = '\0';
	arena_init(&scratch.arena, MAX_MEMORY);
	error = load_purpose(&l, map, &purpose);
	arena_deinit(&scratch.arena);
	/* Callers print one line for each purpose. */
	message[strcspn(message, "\n")] = '\0';
	if (error == BM_ENOMEM)
		snprintf(message, POLICY_MESSAGE_LEN, "policy: %s", bm_error_text(BM_ENOMEM));
	return error;
}
