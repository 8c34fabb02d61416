/* The option `cases` of a purpose: which decisions officers make. */
#include <string.h>

#include "option.h"

#define CASES_MAX_RANK 99

static const char *const policy_case_names[POLICY_CASE_KINDS] = {"refer", "uncertain", "duplicate",
								 "faces_differ", "dead_end"};

static int cases_load_open(const struct yaml_value *list, uint32_t *out)
{
	int kind = 0;

	if (list->kind != YAML_LIST || !list->first)
		return BM_EINVAL;
	for (const struct yaml_value *v = list->first; v; v = v->next) {
		if (v->kind != YAML_SCALAR)
			return BM_EINVAL;
		for (kind = 0; kind < POLICY_CASE_KINDS; kind++) {
			if (!strcmp(v->text, policy_case_names[kind]))
				break;
		}
		if (kind == POLICY_CASE_KINDS)
			return BM_EINVAL;
		*out |= 1u << kind;
	}
	return 0;
}

static int cases_read_kinds(struct policy_loader *l, const struct yaml_value *v, uint32_t *out)
{
	if (cases_load_open(v, out))
		return POLICY_FAIL(l, v,
				   "%s needs a list with some of [refer, uncertain, duplicate, "
				   "faces_differ, dead_end]",
				   v->key);
	return 0;
}

static int cases_load_value(struct policy_loader *l, const struct yaml_value *v,
			    struct policy_cases *out)
{
	uint64_t rank = 0;
	int error;

	if (!strcmp(v->key, "open"))
		return cases_read_kinds(l, v, &out->open);
	if (!strcmp(v->key, "second_officer")) {
		out->states_second_officer = true;
		return v->kind == YAML_LIST && !v->first
			       ? 0
			       : cases_read_kinds(l, v, &out->second_officer);
	}
	if (!strcmp(v->key, "within"))
		return policy_read_time(l, v, 1000, POLICY_MAX_CASE_MS, &out->within_ms);
	if (!strcmp(v->key, "keep"))
		return policy_read_time(l, v, 1000, POLICY_MAX_CASE_MS, &out->keep_ms)
			       ?: policy_refuse_months(l, v);
	if (!strcmp(v->key, "refer_for"))
		return policy_read_time(l, v, 1000, POLICY_MAX_CASE_MS, &out->refer_ms)
			       ?: policy_refuse_months(l, v);
	if (!strcmp(v->key, "keep_image"))
		return policy_read_keep(l, v, &out->keep_image);
	if (POLICY_MISSPELT(l, v, "cases", "open", "second_officer", "keep", "within", "refer_for",
			    "min_rank", "keep_image"))
		return BM_ECONF;
	if (strcmp(v->key, "min_rank") != 0)
		return POLICY_FAIL(l, v,
				   "cases has open, second_officer, keep, within, refer_for, "
				   "min_rank and keep_image, not \"%s\"",
				   v->key);
	error = policy_read_count(l, v, 1, CASES_MAX_RANK, &rank);
	out->min_rank = (unsigned)rank;
	return error;
}

static int cases_load(struct policy_loader *l, const struct policy_option *o,
		      const struct yaml_value *map, struct policy_purpose *p)
{
	struct policy_cases *out = &p->cases;
	int error = 0;

	(void)o;
	for (const struct yaml_value *v = map->kind == YAML_MAP ? map->first : NULL; v; v = v->next)
		error = policy_worse(error, cases_load_value(l, v, out));
	if (error)
		return error;
	if (!out->open || !out->keep_ms)
		return POLICY_FAIL(
			l, map, "cases needs open and keep, as in {open: [uncertain], keep: 30d}");
	if (out->second_officer & ~out->open)
		return POLICY_FAIL(l, yaml_find(map, "second_officer"),
				   "second_officer names a kind of case that open lacks");
	if (!out->within_ms)
		out->within_ms = out->keep_ms;
	if (out->within_ms > out->keep_ms)
		return POLICY_FAIL(l, yaml_find(map, "within"),
				   "cases are erased before the time to decide them is over; "
				   "within must not be longer than keep");
	return 0;
}

static bool cases_put_option(const struct policy_option *o, const struct policy_purpose *p,
			     FILE *out)
{
	const struct policy_cases *cases = &p->cases;

	(void)o;
	if (!cases->open)
		return false;
	policy_put_set(cases->open, policy_case_names, out);
	fputs(" within ", out);
	policy_put_ms(cases->within_ms, out);
	fputs(", kept ", out);
	policy_put_ms(cases->keep_ms, out);
	if (cases->min_rank)
		fprintf(out, ", least rank %u", cases->min_rank);
	if (cases->keep_image)
		fputs(cases->keep_image == POLICY_KEEP_FILE ? ", with pictures"
							    : ", with portraits",
		      out);
	if (cases->second_officer) {
		fputs(", a second officer for ", out);
		policy_put_set(cases->second_officer, policy_case_names, out);
	}
	if (cases->refer_ms) {
		fputs(", an adverse finding refers for ", out);
		policy_put_ms(cases->refer_ms, out);
	}
	return true;
}

const struct policy_kind policy_kind_cases = {cases_load, cases_put_option};
