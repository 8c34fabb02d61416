/* The option `morphs` of a purpose: where the remainder of a brought photograph is searched. */
#include <string.h>

#include "base/parse.h"
#include "option.h"

#define MORPHS_EXAMPLE   "{gallery: residents, bpcer: 0.01}"
#define MORPHS_MAX_BPCER 0.5
#define MORPHS_MAX_SIZE  UINT64_C(10000000000)

static int morphs_load_value(struct policy_loader *l, const struct yaml_value *v,
			     struct policy_morphs *out)
{
	if (!strcmp(v->key, "gallery"))
		return policy_read_name(l, v, &out->gallery);
	if (!strcmp(v->key, "gallery_size"))
		return policy_read_count(l, v, 1, MORPHS_MAX_SIZE, &out->gallery_size);
	if (POLICY_MISSPELT(l, v, "morphs", "gallery", "bpcer", "gallery_size"))
		return BM_ECONF;
	if (strcmp(v->key, "bpcer") != 0)
		return POLICY_FAIL(l, v, "morphs has gallery, bpcer and gallery_size, not \"%s\"",
				   v->key);
	if (v->kind != YAML_SCALAR || parse_double(v->text, 0, MORPHS_MAX_BPCER, &out->bpcer) ||
	    out->bpcer <= 0)
		return POLICY_FAIL(l, v,
				   "bpcer needs the share of honest applicants who may be "
				   "referred, above 0 and at most %g",
				   MORPHS_MAX_BPCER);
	return 0;
}

static int morphs_load(struct policy_loader *l, const struct policy_option *o,
		       const struct yaml_value *map, struct policy_purpose *p)
{
	struct policy_morphs *out = &p->morphs;
	int error = 0;

	(void)o;
	for (const struct yaml_value *v = map->kind == YAML_MAP ? map->first : NULL; v; v = v->next)
		error = policy_worse(error, morphs_load_value(l, v, out));
	if (!error && (!out->gallery || out->bpcer <= 0))
		return POLICY_FAIL(l, map, "morphs needs all of " MORPHS_EXAMPLE);
	return error;
}

static int morphs_check_rate(struct policy_loader *l, const struct yaml_value *at,
			     const struct policy_morphs *morphs)
{
	const double share = policy_search_fmr(morphs->bpcer, morphs->gallery_size);
	double smallest;
	float score;

	if (!l->pack || !pack_remainder_threshold(l->pack, share, &score, &smallest))
		return 0;
	return POLICY_FAIL(
		l, at,
		"morphs: bpcer %g among %llu references needs a rate of %.3g for each, "
		"the sample of model pack %s supports %g; raise bpcer, which refers more, "
		"or measure more people with `biomatch calibrate --morphs`",
		morphs->bpcer, (unsigned long long)morphs->gallery_size, share, l->pack->model,
		smallest);
}

int policy_check_morphs(struct policy_loader *l, const struct yaml_value *map,
			const struct policy_purpose *p)
{
	const uint32_t others = 1u << POLICY_VERIFY | 1u << POLICY_ENROL | 1u << POLICY_UPDATE;
	const struct yaml_value *at = yaml_find(map, "morphs");

	if (!p->morphs.gallery)
		return p->cases.open && !(p->operations & others)
			       ? POLICY_FAIL(l, yaml_find(map, "cases"),
					     "cases has no use with these operations, unless the "
					     "purpose has morphs")
			       : 0;
	if (p->rehearsal)
		return POLICY_FAIL(l, at,
				   "a rehearsal searches for no morphs; ask it for the reason "
				   "UNCERTAIN, which is what an endpoint gets for one");
	if (p->refer_fmr && p->cases.open >> POLICY_CASE_UNCERTAIN & 1)
		return morphs_check_rate(l, at, &p->morphs);
	return POLICY_FAIL(l, at,
			   "morphs needs refer_fmr, and cases with open: [uncertain], so "
			   "that an endpoint cannot tell a morph from an uncertain score");
}

static bool morphs_put(const struct policy_option *o, const struct policy_purpose *p, FILE *out)
{
	(void)o;
	if (!p->morphs.gallery)
		return false;
	fprintf(out, "%s, BPCER %g", p->morphs.gallery, p->morphs.bpcer);
	if (p->morphs.gallery_size)
		fprintf(out, " among %llu", (unsigned long long)p->morphs.gallery_size);
	return true;
}

const struct policy_kind policy_kind_morphs = {morphs_load, morphs_put};
