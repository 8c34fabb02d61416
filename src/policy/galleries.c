#include "galleries.h"

#include <string.h>

#include "base/names.h"
#include "base/text/id_form.h"
#include "option.h"

_Static_assert(offsetof(struct gallery_rules, rules) == 0, "the kinds get the address of rules");
_Static_assert(ID_RULE_AS_WRITTEN == 0 && ID_RULE_UPPER == 1 && ID_RULE_LOWER == 2,
	       "gallery.yaml lists the choices of case in this order");

const struct gallery_rules *policy_gallery_rules(const struct policy *policy, const char *name)
{
	static const struct gallery_rules none;

	for (size_t i = 0; name && i < policy->n_galleries; i++) {
		if (!strcmp(policy->galleries[i].name, name))
			return &policy->galleries[i];
	}
	return &none;
}

static int rules_list_options(struct policy_loader *l, const struct yaml_value *at,
			      const char *name)
{
	return POLICY_FAIL(
		l, at,
		"gallery \"%s\": a gallery may have %s, each with one value, as in {case: upper}",
		name, policy_gallery_keys);
}

static int rules_load_option(struct policy_loader *l, const struct yaml_value *v,
			     struct gallery_rules *out)
{
	const struct policy_option *o = policy_gallery_options;

	while (o->key && strcmp(o->key, v->key) != 0)
		o++;
	if (!o->key)
		return policy_refuse_option(l, v, "a gallery", policy_gallery_options);
	return v->text ? o->kind->load(l, o, v, &out->rules) : rules_list_options(l, v, out->name);
}

static int rules_make_id_rule(struct policy_loader *l, const struct yaml_value *map,
			      struct gallery_rules *out)
{
	char text[ID_RULE_FAULT_LEN];
	const char *ignored = out->ignore ?: "";
	const char *key = id_rule_init(&out->id_rule, "", out->letter_case, ignored, text)
				  ? "ignore"
				  : "pattern";
	const char *fault =
		id_rule_init(&out->id_rule, out->pattern ?: "", out->letter_case, ignored, text);

	if (!fault)
		return 0;
	return POLICY_FAIL(l, yaml_find(map, key) ?: map, "gallery \"%s\": %s", out->name, fault);
}

static int rules_check_rate(struct policy_loader *l, const struct yaml_value *map,
			    const struct gallery_rules *out)
{
	double smallest;
	float score;

	if (!l->pack || !out->rules.target_fmr ||
	    !pack_threshold(l->pack,
			    policy_search_fmr(out->rules.target_fmr, POLICY_DEFAULT_REFERENCES),
			    &score, &smallest))
		return 0;
	return POLICY_FAIL(l, map,
			   "gallery \"%s\": target_fmr %g is beyond what calibration %s supports "
			   "for %d references; if you raise it above %g, more strangers match",
			   out->name, out->rules.target_fmr, l->pack->calibration_id,
			   POLICY_DEFAULT_REFERENCES, smallest * POLICY_DEFAULT_REFERENCES);
}

static int rules_load_gallery(struct policy_loader *l, const struct yaml_value *map,
			      struct gallery_rules *out)
{
	int error = 0;

	out->name = map->key;
	if (!name_is_of_gallery(out->name))
		return POLICY_FAIL(l, map, "gallery \"%.64s\": " NAME_OF_GALLERY_RULE, out->name);
	if (map->kind != YAML_MAP)
		return rules_list_options(l, map, out->name);
	for (const struct yaml_value *v = map->first; v; v = v->next)
		error = policy_worse(error, rules_load_option(l, v, out));
	return error ?: rules_make_id_rule(l, map, out) ?: rules_check_rate(l, map, out);
}

int policy_load_galleries(struct policy_loader *l, const struct yaml_value *map)
{
	struct policy *policy = l->policy;
	size_t n = 0;
	int error = 0;

	if (!map)
		return 0;
	if (map->kind != YAML_MAP)
		return POLICY_FAIL(
			l, map,
			"galleries needs a rule for each name, as in {staff: {case: upper}}");
	for (const struct yaml_value *v = map->first; v; v = v->next)
		n++;
	policy->galleries = arena_alloc(&policy->arena, (n + 1) * sizeof(*policy->galleries));
	if (!policy->galleries)
		return BM_ENOMEM;
	for (const struct yaml_value *v = map->first; v; v = v->next)
		error = policy_worse(
			error, rules_load_gallery(l, v, &policy->galleries[policy->n_galleries++]));
	return error;
}

/* Keeps the first name that sorts behind `after`. */
static void rules_consider(const char *name, const char *after, const char **first)
{
	if (name && name_is_of_gallery(name) && strcmp(name, after) > 0 &&
	    (!*first || strcmp(name, *first) < 0))
		*first = name;
}

bool policy_next_gallery(const struct policy *policy, struct policy_gallery *gallery)
{
	const char *after = gallery->name ?: "", *next = NULL;

	for (size_t i = 0; i < policy->n_galleries; i++)
		rules_consider(policy->galleries[i].name, after, &next);
	for (size_t i = 0; i < policy->n_purposes; i++) {
		const struct policy_purpose *purpose = &policy->purposes[i];

		/* A rehearsal reads no gallery. */
		for (size_t j = 0; !purpose->rehearsal && j < purpose->n_galleries; j++)
			rules_consider(purpose->galleries[j], after, &next);
		rules_consider(purpose->morphs.gallery, after, &next);
	}
	if (next)
		*gallery =
			(struct policy_gallery){next, policy_gallery_rules(policy, next)->id_rule};
	return next;
}
