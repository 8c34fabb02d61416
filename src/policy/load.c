/* Reads a policy, and checks each of its purposes against the model pack. */
#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "galleries.h"
#include "option.h"
#include "review.h"

#define MAX_MEMORY ((size_t)16 << 20)

#define BIT(operation) (1u << (operation))

/* What is there must have a use, and what is needed must be there. */
static int check_options(struct policy_loader *l, const struct yaml_value *map,
			 const struct policy_purpose *p)
{
	for (const struct policy_option *o = policy_options; o->key; o++) {
		const struct yaml_value *v = yaml_find(map, o->key);

		if (!v && o->required_by & p->operations)
			return POLICY_FAIL(l, map, "purpose \"%s\" needs %s",
					   p->name ? p->name : "", o->key);
		if (v && !(o->used_by & p->operations))
			return POLICY_FAIL(l, v, "%s has no use with these operations", v->key);
	}
	if (!p->target_fpir != !p->gallery_size || !p->target_fpir != !p->max_candidates)
		return POLICY_FAIL(l, map,
				   "purpose \"%s\" needs all of target_fpir, gallery_size and "
				   "max_candidates, or none",
				   p->name);
	if (p->duplicate_check && !p->target_fpir)
		return POLICY_FAIL(
			l, yaml_find(map, "duplicate_check"),
			"duplicate_check needs target_fpir, gallery_size and max_candidates "
			"for its search");
	if (p->enrols_matched &&
	    !(p->operations & (BIT(POLICY_COMPARE) | BIT(POLICY_VERIFY_DOCUMENT))))
		return POLICY_FAIL(
			l, yaml_find(map, "enrols"),
			"enrols: matched needs the operation compare or verify_document");
	if (p->refer_fmr && p->refer_fmr <= p->target_fmr)
		return POLICY_FAIL(
			l, yaml_find(map, "refer_fmr"),
			"refer_fmr must be larger than target_fmr: what lies between is referred");
	return 0;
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
	const struct yaml_value *of_pad =
		yaml_find(map, "pad_thresholds") ?: yaml_find(map, "pad_room");
	const struct yaml_value *of_fresh =
		yaml_find(map, "capture_lifetime") ?: yaml_find(map, "retry_within");

	if (p->pad_threshold > 0 && p->pad_bpcer > 0)
		return POLICY_FAIL(l, map,
				   "purpose \"%s\" has pad_threshold and pad_bpcer; remove one",
				   p->name);
	if ((p->pad != POLICY_PAD_OFF) != (p->pad_threshold > 0 || p->pad_bpcer > 0))
		return POLICY_FAIL(l, map,
				   "purpose \"%s\" needs pad_threshold with pad: refer or reject "
				   "or record, and only then; pad_bpcer can take its place",
				   p->name);
	if (of_pad && p->pad == POLICY_PAD_OFF)
		return POLICY_FAIL(l, of_pad, "%s has no use with pad: off", of_pad->key);
	if (of_fresh && !p->fresh_captures)
		return POLICY_FAIL(l, of_fresh, "%s needs fresh_captures: true", of_fresh->key);
	for (size_t i = 0; i < p->pad_thresholds.n; i++) {
		const char *class = p->pad_thresholds.list[i].class;

		if (class && !load_has_class(p, class))
			return POLICY_FAIL(l, of_pad,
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
		return POLICY_FAIL(l, yaml_find(map, "target_fpir"),
				   "target_fpir has no use with these operations");
	if (p->better_fit && p->operations & BIT(POLICY_VERIFY) &&
	    (!p->target_fpir || !(p->cases.open & BIT(POLICY_CASE_REFER))))
		return POLICY_FAIL(l, yaml_find(map, "better_fit"),
				   "better_fit needs target_fpir, gallery_size and max_candidates "
				   "for its search, and cases with open: [refer]");
	return 0;
}

static int check_faces_differ(struct policy_loader *l, const struct yaml_value *map,
			      const struct policy_purpose *p)
{
	if (p->cases.open & BIT(POLICY_CASE_FACES_DIFFER) && !p->refers_other_face)
		return POLICY_FAIL(l, yaml_find(map, "cases"),
				   "cases that open for faces_differ need faces_differ: refer");
	return 0;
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
		return POLICY_FAIL(l, at, "%s cannot be rehearsed; give it another purpose",
				   policy_operation_names[__builtin_ctz(others)]);
	if (!strcmp(p->classes[0], "*"))
		return POLICY_FAIL(l, at,
				   "a rehearsal answers MATCH for anyone; name the classes that "
				   "may use it, not \"*\"");
	if (p->attempts.limit || p->cases.open)
		return POLICY_FAIL(l, at, "a rehearsal counts no attempts and opens no cases");
	return 0;
}

/* Verify has a probe of frames meet references; both sides of Compare may have frames. */
static unsigned most_attempts(const struct policy_purpose *p)
{
	unsigned others = 1;

	if (p->operations & BIT(POLICY_VERIFY))
		others = p->max_references;
	if (p->operations & BIT(POLICY_COMPARE) && others < p->max_frames)
		others = p->max_frames;
	return p->max_frames * others;
}

static int check_fmr(struct policy_loader *l, const struct yaml_value *map,
		     const struct policy_purpose *p)
{
	unsigned attempts = most_attempts(p);
	double fmr = policy_search_fmr(p->target_fmr, attempts), smallest;
	float score;

	if (!p->target_fmr || !pack_threshold(l->pack, fmr, &score, &smallest))
		return 0;
	if (attempts == 1)
		return POLICY_FAIL(
			l, yaml_find(map, "target_fmr"),
			"target_fmr %g is beyond what calibration %s supports; the smallest "
			"is %g",
			p->target_fmr, l->pack->calibration_id, smallest);
	return POLICY_FAIL(
		l, yaml_find(map, "target_fmr"),
		"target_fmr %g over %u attempts needs a false match rate of %.3g, calibration "
		"%s supports %g; raise the target or lower max_frames (now %u) or "
		"max_references (%u)",
		p->target_fmr, attempts, fmr, l->pack->calibration_id, smallest, p->max_frames,
		p->max_references);
}

/* The calibration's sample must support what the purpose promises. */
static int check_targets(struct policy_loader *l, const struct yaml_value *map,
			 const struct policy_purpose *p)
{
	double fmr = policy_search_fmr(p->target_fpir, p->gallery_size * p->max_frames), smallest;
	float score;
	int error = check_fmr(l, map, p);

	if (error)
		return error;
	/* Beyond what was measured the zone could be empty without a word. */
	if (p->refer_fmr > l->pack->calibration[0].fmr)
		return POLICY_FAIL(
			l, yaml_find(map, "refer_fmr"),
			"refer_fmr %g is beyond what calibration %s has measured; the largest "
			"is %g",
			p->refer_fmr, l->pack->calibration_id, l->pack->calibration[0].fmr);
	/* Of a gallery that is measured each search is checked. */
	if (!policy_goes_by_gallery(p) && p->target_fpir &&
	    pack_threshold(l->pack, fmr, &score, &smallest))
		return POLICY_FAIL(
			l, yaml_find(map, "target_fpir"),
			"target_fpir %g over %llu references with max_frames %u needs a false "
			"match rate of %.3g, calibration %s supports %g; raise the target or lower "
			"gallery_size or max_frames",
			p->target_fpir, (unsigned long long)p->gallery_size, p->max_frames, fmr,
			l->pack->calibration_id, smallest);
	return 0;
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
	/* A purpose that names the pack's calibration has asked for that alone. */
	if (p->calibration == POLICY_CALIBRATION_PACK && yaml_find(map, "calibration") &&
	    !yaml_find(map, "neighbours"))
		p->without_neighbours = true;
	/* What else is required depends on them. */
	if (!p->operations)
		return POLICY_FAIL(l, map, "purpose \"%s\" needs operations",
				   p->name ? p->name : "");
	error = check_options(l, map, p);
	if (!error)
		error = check_captures(l, map, p);
	if (!error)
		error = check_better_fit(l, map, p);
	if (!error)
		error = check_faces_differ(l, map, p);
	if (!error)
		error = check_rehearsal(l, map, p);
	if (!error)
		error = policy_check_morphs(l, yaml_find(map, "morphs") ?: map, p);
	return error || !l->pack ? error : check_targets(l, map, p);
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
		for (size_t i = 0; i < policy->n_purposes; i++) {
			if (!strcmp(policy->purposes[i].name, p->name))
				return POLICY_FAIL(l, v, "purpose \"%s\" stands twice", p->name);
		}
		policy->n_purposes++;
	}
	return 0;
}

static int load_root(struct policy_loader *l)
{
	struct policy *policy = l->policy;
	const struct yaml_value *root = yaml_tree_root(policy->tree);
	int error = 0;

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
			error = estate_load(policy, v, l->message);
		else if (strcmp(v->key, "opening") != 0)
			error = POLICY_FAIL(l, v, "a policy has no option \"%s\"", v->key);
	}
	if (!error && (!policy->version || !policy->deployment || !policy->purposes))
		error = POLICY_FAIL(l, root, "a policy needs version, deployment and purposes");
	if (!error)
		error = policy_load_admission(l, yaml_find(root, "galleries"));
	if (!error)
		error = hours_load(policy, yaml_find(root, "opening"), l->message);
	return error ? error : estate_check(policy, root, l->message);
}

/* Takes the tree. */
static int load_tree(struct yaml_tree *tree, const struct pack *pack, struct policy **out,
		     char message[POLICY_MESSAGE_LEN])
{
	struct policy *policy = calloc(1, sizeof(*policy));
	struct policy_loader l = {.policy = policy, .pack = pack, .message = message};
	int error = BM_ENOMEM;

	if (policy) {
		arena_init(&policy->arena, MAX_MEMORY);
		policy->tree = tree;
		error = load_root(&l);
	} else {
		yaml_tree_close(tree);
	}
	if (!error) {
		*out = policy;
		return 0;
	}
	if (error == BM_ENOMEM)
		snprintf(message, POLICY_MESSAGE_LEN, "policy: %s", bm_error_text(error));
	if (policy)
		policy_close(policy);
	return error;
}

int policy_open(const char *path, const struct pack *pack, struct policy **out,
		char message[POLICY_MESSAGE_LEN])
{
	struct yaml_tree *tree;
	int error = yaml_tree_open(path, &tree, message);

	if (!error)
		error = load_tree(tree, pack, out, message);
	/* Tools read a policy without a pack. The daemon checks its targets, and warns. */
	if (!error && pack)
		policy_warn(*out);
	return error;
}

int policy_parse(struct bytes text, const struct pack *pack, struct policy **out,
		 char message[POLICY_MESSAGE_LEN])
{
	struct yaml_tree *tree;
	int error = yaml_tree_parse("policy", text, &tree, message);

	return error ? error : load_tree(tree, pack, out, message);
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

double policy_least_fmr(const struct policy_purpose *p)
{
	double least = p->target_fmr ? policy_search_fmr(p->target_fmr, most_attempts(p)) : 1;

	if (p->target_fpir && !policy_goes_by_gallery(p))
		least = fmin(least,
			     policy_search_fmr(p->target_fpir, p->gallery_size * p->max_frames));
	if (p->morphs.gallery)
		least = fmin(least, policy_search_fmr(p->morphs.bpcer, p->morphs.gallery_size));
	return least;
}

_Static_assert(POLICY_MESSAGE_LEN == YAML_MESSAGE_LEN, "the message is handed through");
