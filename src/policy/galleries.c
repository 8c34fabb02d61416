#include "galleries.h"

#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "base/names.h"
#include "base/partition.h"
#include "base/text/id_form.h"
#include "option.h"

_Static_assert(offsetof(struct gallery_rules, rules) == 0, "the kinds get the address of rules");
_Static_assert(ID_RULE_AS_WRITTEN == 0 && ID_RULE_UPPER == 1 && ID_RULE_LOWER == 2,
	       "gallery.yaml lists the choices of case in this order");

/* Returns the place of the first mention whose name sorts after this one. */
static size_t rules_mention_after(const struct policy *policy, const char *name)
{
	return PARTITION_POINT(i, 0, policy->n_mentions,
			       strcmp(policy->mentions[i].name, name) <= 0);
}

const struct gallery_rules *policy_gallery_rules(const struct policy *policy, const char *name)
{
	static const struct gallery_rules none;
	const size_t after = name ? rules_mention_after(policy, name) : 0;
	const struct gallery_rules *rules = after ? policy->mentions[after - 1].rules : NULL;

	return rules && !strcmp(rules->name, name) ? rules : &none;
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
	out->map = map;
	if (!name_is_of_gallery(out->name))
		return POLICY_FAIL(l, map, "gallery \"%.64s\": " NAME_OF_GALLERY_RULE, out->name);
	if (map->kind != YAML_MAP)
		return rules_list_options(l, map, out->name);
	for (const struct yaml_value *v = map->first; v; v = v->next)
		error = policy_worse(error, rules_load_option(l, v, out));
	return error ?: rules_make_id_rule(l, map, out) ?: rules_check_rate(l, map, out);
}

static int rules_load_galleries(struct policy_loader *l, const struct yaml_value *map)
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

/* A gallery's rules come after its other mentions. */
static int rules_order_mentions(const void *one, const void *other)
{
	const struct gallery_mention *a = one, *b = other;

	return strcmp(a->name, b->name) ?: !b->rules - !a->rules;
}

static void rules_mention(struct policy *policy, const char *name,
			  const struct gallery_rules *rules)
{
	if (name && name_is_of_gallery(name))
		policy->mentions[policy->n_mentions++] = (struct gallery_mention){name, rules};
}

static int rules_sort_mentions(struct policy *policy)
{
	size_t room = policy->n_galleries + 1;

	for (size_t i = 0; i < policy->n_purposes; i++)
		room += policy->purposes[i].n_galleries + 1;
	policy->mentions = arena_alloc(&policy->arena, room * sizeof(*policy->mentions));
	if (!policy->mentions)
		return BM_ENOMEM;
	for (size_t i = 0; i < policy->n_galleries; i++)
		rules_mention(policy, policy->galleries[i].name, &policy->galleries[i]);
	for (size_t i = 0; i < policy->n_purposes; i++) {
		const struct policy_purpose *purpose = &policy->purposes[i];

		/* A rehearsal reads no gallery. */
		for (size_t j = 0; !purpose->rehearsal && j < purpose->n_galleries; j++)
			rules_mention(policy, purpose->galleries[j], NULL);
		rules_mention(policy, purpose->morphs.gallery, NULL);
	}
	qsort(policy->mentions, policy->n_mentions, sizeof(*policy->mentions),
	      rules_order_mentions);
	return 0;
}

static int rules_order_standings(const void *one, const void *other)
{
	const struct gallery_rules *a = *(const struct gallery_rules *const *)one;
	const struct gallery_rules *b = *(const struct gallery_rules *const *)other;

	return strcmp(a->standing ?: a->name, b->standing ?: b->name) ?: (a > b) - (a < b);
}

static int rules_sort_standings(struct policy *policy)
{
	const size_t n = policy->n_galleries;

	policy->by_standing = arena_alloc(&policy->arena, (n + 1) * sizeof(*policy->by_standing));
	if (!policy->by_standing)
		return BM_ENOMEM;
	for (size_t i = 0; i < n; i++)
		policy->by_standing[i] = &policy->galleries[i];
	qsort(policy->by_standing, n, sizeof(*policy->by_standing), rules_order_standings);
	return 0;
}

int policy_load_galleries(struct policy_loader *l, const struct yaml_value *map)
{
	const int error = rules_load_galleries(l, map);

	return policy_worse(error,
			    rules_sort_mentions(l->policy) ?: rules_sort_standings(l->policy));
}

bool policy_next_gallery(const struct policy *policy, struct policy_gallery *gallery)
{
	const size_t at = rules_mention_after(policy, gallery->name ?: "");
	const char *next = at < policy->n_mentions ? policy->mentions[at].name : NULL;

	if (next)
		*gallery =
			(struct policy_gallery){next, policy_gallery_rules(policy, next)->id_rule};
	return next;
}

struct policy_cases policy_duplicate_terms(const struct policy *policy, const char *gallery)
{
	struct policy_cases out = {0};
	size_t n;
	const struct policy_purpose *purposes = policy_purposes(policy, &n);

	for (const struct policy_purpose *p = purposes; p < purposes + n; p++) {
		if (!(p->cases.open & 1u << POLICY_CASE_DUPLICATE) || p->rehearsal ||
		    !policy_has_gallery(p, gallery))
			continue;
		out.keep_ms = MAX(out.keep_ms, p->cases.keep_ms);
		out.min_rank = MAX(out.min_rank, p->cases.min_rank);
		out.second_officer |= p->cases.second_officer & 1u << POLICY_CASE_DUPLICATE;
	}
	return out;
}
