/* The rules of a gallery for standing and admission. */
#include <string.h>

#include "base/clock.h"
#include "base/parse.h"
#include "galleries.h"
#include "option.h"

/* The rate for a further face, if neither a purpose nor its gallery has one. */
#define ADMISSION_DEFAULT_FMR 1e-3

/* The options of a purpose that a gallery can have. */
static const char *const admission_keys[] = {"target_fmr", "faces_differ", "duplicate_check",
					     "retention",  "supersede",    NULL};

bool policy_is_admission_key(const char *key)
{
	for (const char *const *known = admission_keys; *known; known++) {
		if (!strcmp(*known, key))
			return true;
	}
	return !strcmp(key, "standing") || !strcmp(key, "erase_rank") ||
	       !strcmp(key, "reserve_ids") || !strcmp(key, "findings_about") ||
	       !strcmp(key, "new_documents") || !strcmp(key, "wrong_pictures");
}

static const struct gallery_rules *gallery_rules_find(const struct policy *policy, const char *name)
{
	static const struct gallery_rules none;

	for (size_t i = 0; name && i < policy->n_galleries; i++) {
		if (!strcmp(policy->galleries[i].name, name))
			return &policy->galleries[i];
	}
	return &none;
}

static int gallery_rules_need_standing(struct policy_loader *l, const struct yaml_value *map,
				       const struct yaml_value *v)
{
	if (!yaml_find(map, "standing"))
		return POLICY_FAIL(l, v, "%s needs a standing; add one to this gallery", v->key);
	return 0;
}

static int gallery_rules_load_reserve(struct policy_loader *l, const struct yaml_value *map,
				      const struct yaml_value *v, uint64_t *out)
{
	return policy_read_time(l, v, 1000, UINT64_C(36525) * CLOCK_DAY_MS, out)
		       ?: gallery_rules_need_standing(l, map, v);
}

static int gallery_rules_load_about(struct policy_loader *l, const struct yaml_value *map,
				    const struct yaml_value *v, bool *is_face)
{
	*is_face = v->text && !strcmp(v->text, "face");
	if (!*is_face && (!v->text || strcmp(v->text, "id") != 0))
		return POLICY_FAIL(l, v, "findings_about is id or face");
	return gallery_rules_need_standing(l, map, v);
}

static int gallery_rules_load_finding(struct policy_loader *l, const struct yaml_value *map,
				      const struct yaml_value *v, bool *out)
{
	if (!v->text || parse_bool(v->text, out))
		return POLICY_FAIL(l, v, "%s needs true or false", v->key);
	return *out ? gallery_rules_need_standing(l, map, v) : 0;
}

static int gallery_rules_load(struct policy_loader *l, const struct yaml_value *map,
			      struct gallery_rules *out)
{
	double smallest;
	float score;
	int error = 0;

	out->name = map->key;
	for (const struct yaml_value *v = map->first; !error && v; v = v->next) {
		const struct policy_option *option = policy_find_option(v->key);

		if (!strcmp(v->key, "standing"))
			error = policy_read_name(l, v, &out->standing);
		else if (!strcmp(v->key, "erase_rank"))
			error = policy_read_count(l, v, 1, POLICY_MAX_RANK, &out->erase_rank);
		else if (!strcmp(v->key, "reserve_ids"))
			error = gallery_rules_load_reserve(l, map, v, &out->reserve_ms);
		else if (!strcmp(v->key, "findings_about"))
			error = gallery_rules_load_about(l, map, v, &out->findings_about_face);
		else if (!strcmp(v->key, "new_documents"))
			error = gallery_rules_load_finding(l, map, v, &out->new_documents);
		else if (!strcmp(v->key, "wrong_pictures"))
			error = gallery_rules_load_finding(l, map, v, &out->wrong_pictures);
		else if (option)
			error = option->kind->load(l, option, v, &out->rules);
	}
	if (error || !l->pack || !out->rules.target_fmr ||
	    !pack_threshold(l->pack,
			    policy_search_fmr(out->rules.target_fmr, POLICY_DEFAULT_REFERENCES),
			    &score, &smallest))
		return error;
	return POLICY_FAIL(l, map,
			   "gallery \"%s\": target_fmr %g is beyond what calibration %s supports "
			   "for %d references; if you raise it above %g, more strangers match",
			   out->name, out->rules.target_fmr, l->pack->calibration_id,
			   POLICY_DEFAULT_REFERENCES, smallest * POLICY_DEFAULT_REFERENCES);
}

static void gallery_rules_mark_purposes(struct policy *policy, const char *gallery)
{
	for (size_t i = 0; i < policy->n_purposes; i++) {
		struct policy_purpose *p = &policy->purposes[i];

		p->has_standing |= policy_has_gallery(p, gallery) ||
				   (p->morphs.gallery && !strcmp(p->morphs.gallery, gallery));
	}
}

int policy_load_admission(struct policy_loader *l, const struct yaml_value *map)
{
	const struct yaml_value *first = map ? map->first : NULL;
	struct policy *policy = l->policy;
	size_t n = 0;
	int error = 0;

	for (const struct yaml_value *v = first; v; v = v->next)
		n++;
	policy->galleries = arena_alloc(&policy->arena, (n + 1) * sizeof(*policy->galleries));
	if (!policy->galleries)
		return BM_ENOMEM;
	for (const struct yaml_value *v = first; v; v = v->next) {
		struct gallery_rules *gallery = &policy->galleries[policy->n_galleries++];

		error = policy_worse(error, gallery_rules_load(l, v, gallery));
		if (gallery->standing)
			gallery_rules_mark_purposes(policy, gallery->name);
	}
	return error;
}

const char *policy_standing(const struct policy *policy, const char *gallery)
{
	return gallery_rules_find(policy, gallery)->standing;
}

unsigned policy_erase_rank(const struct policy *policy, const char *gallery)
{
	return (unsigned)gallery_rules_find(policy, gallery)->erase_rank;
}

uint64_t policy_reserve_ms(const struct policy *policy, const char *gallery)
{
	return gallery_rules_find(policy, gallery)->reserve_ms;
}

bool policy_findings_about_face(const struct policy *policy, const char *gallery)
{
	return gallery_rules_find(policy, gallery)->findings_about_face;
}

bool policy_new_documents(const struct policy *policy, const char *gallery)
{
	return gallery_rules_find(policy, gallery)->new_documents;
}

bool policy_wrong_pictures(const struct policy *policy, const char *gallery)
{
	return gallery_rules_find(policy, gallery)->wrong_pictures;
}

const char *policy_next_sharing(const struct policy *policy, const char *gallery, size_t *at)
{
	const struct gallery_rules *own = gallery_rules_find(policy, gallery);

	if (!*at) {
		*at = 1;
		return gallery;
	}
	while (own->standing && *at <= policy->n_galleries) {
		const struct gallery_rules *other = &policy->galleries[(*at)++ - 1];

		if (other != own && other->standing && !strcmp(other->standing, own->standing))
			return other->name;
	}
	return NULL;
}

/* A rate of 0 is one that is not stated. */
static double gallery_rules_stricter(double a, double b)
{
	return a && (!b || a < b) ? a : b;
}

static double gallery_rules_verify_fmr(const struct policy *policy, const char *gallery)
{
	double rate = 0;

	for (size_t i = 0; i < policy->n_purposes; i++) {
		const struct policy_purpose *p = &policy->purposes[i];

		if (policy_has_operation(p, POLICY_VERIFY) && policy_has_gallery(p, gallery))
			rate = gallery_rules_stricter(rate, p->target_fmr);
	}
	return rate ?: ADMISSION_DEFAULT_FMR;
}

struct policy_purpose policy_admission(const struct policy *policy,
				       const struct policy_purpose *purpose, const char *gallery)
{
	const struct policy_purpose *rules = &gallery_rules_find(policy, gallery)->rules;
	struct policy_purpose out = *purpose;

	out.target_fmr = gallery_rules_stricter(purpose->target_fmr, rules->target_fmr)
				 ?: gallery_rules_verify_fmr(policy, gallery);
	out.has_standing = policy_standing(policy, gallery) != NULL;
	out.refers_other_face |= rules->refers_other_face;
	if (purpose->target_fpir && rules->duplicate_check > purpose->duplicate_check)
		out.duplicate_check = rules->duplicate_check;
	if (rules->retention_ms && (!out.retention_ms || rules->retention_ms < out.retention_ms))
		out.retention_ms = rules->retention_ms;
	/* A registrar's move or merge erases nothing, unless that purpose says so. */
	out.supersede |= rules->supersede && policy_has_operation(purpose, POLICY_ENROL);
	return out;
}

static void gallery_rules_put(const struct policy_option *option, const struct gallery_rules *of,
			      FILE *out)
{
	if (!option->kind->put(option, &of->rules, out))
		fputs(option->unset, out);
}

static void gallery_rules_compare(const char *name, const struct gallery_rules *from,
				  const struct gallery_rules *to, FILE *out)
{
	if (strcmp(from->standing ?: "", to->standing ?: "") != 0)
		fprintf(out, "gallery %s: standing %s -> %s\n", name, from->standing ?: "none",
			to->standing ?: "none");
	if (from->erase_rank != to->erase_rank)
		fprintf(out, "gallery %s: erasure under a finding from rank %u -> %u\n", name,
			(unsigned)from->erase_rank, (unsigned)to->erase_rank);
	if (from->findings_about_face != to->findings_about_face)
		fprintf(out, "gallery %s: findings at gates are about the %s\n", name,
			to->findings_about_face ? "id -> face" : "face -> id");
	if (from->new_documents != to->new_documents)
		fprintf(out, "gallery %s: officers accept new documents %s\n", name,
			to->new_documents ? "no -> yes" : "yes -> no");
	if (from->wrong_pictures != to->wrong_pictures)
		fprintf(out, "gallery %s: officers set wrong pictures aside %s\n", name,
			to->wrong_pictures ? "no -> yes" : "yes -> no");
	if (from->reserve_ms != to->reserve_ms) {
		fprintf(out, "gallery %s: merged ids reserved for ", name);
		policy_put_ms(from->reserve_ms, out);
		fputs(" -> ", out);
		policy_put_ms(to->reserve_ms, out);
		fputc('\n', out);
	}
	for (const char *const *key = admission_keys; *key; key++) {
		const struct policy_option *o = policy_find_option(*key);

		if (!o || !memcmp((const char *)&from->rules + o->at,
				  (const char *)&to->rules + o->at, o->size))
			continue;
		fprintf(out, "gallery %s: %s ", name, o->words);
		gallery_rules_put(o, from, out);
		fputs(" -> ", out);
		gallery_rules_put(o, to, out);
		fputc('\n', out);
	}
}

void policy_compare_admission(const struct policy *from, const struct policy *to, FILE *out)
{
	for (size_t i = 0; i < to->n_galleries; i++) {
		const struct gallery_rules *now = &to->galleries[i];

		gallery_rules_compare(now->name, gallery_rules_find(from, now->name), now, out);
	}
	for (size_t i = 0; i < from->n_galleries; i++) {
		const struct gallery_rules *before = &from->galleries[i];
		const struct gallery_rules *now = gallery_rules_find(to, before->name);

		if (!now->name)
			gallery_rules_compare(before->name, before, now, out);
	}
}
