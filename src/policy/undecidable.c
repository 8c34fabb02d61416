/* Finds the cases that a policy opens, but that no officer could decide. */
#include <stdarg.h>
#include <string.h>

#include "loaded.h"
#include "review.h"

#define BIT(n) (1u << (n))

/* The cases that one purpose opens in one gallery. "*" stands for galleries that nobody names. */
struct caseload {
	const struct policy *policy;
	const struct policy_purpose *purpose;
	const char *gallery;
	FILE *out;
};

/* What the officers' purposes for a gallery offer together. */
struct desks {
	bool exist, in_service, see_file;
	bool have_rank, have_senior;
};

__attribute__((format(printf, 2, 3))) static void undecidable_warn(const struct caseload *load,
								   const char *format, ...)
{
	va_list arguments;

	fprintf(load->out, "warning: cases of purpose %s", load->purpose->name);
	if (load->gallery)
		fprintf(load->out, " in gallery %s", load->gallery);
	fputs(": ", load->out);
	va_start(arguments, format);
	vfprintf(load->out, format, arguments);
	va_end(arguments);
	fputc('\n', load->out);
}

static bool undecidable_in_service(const struct policy *policy, const struct policy_purpose *desk)
{
	struct policy_cameras group;
	size_t at = 0;

	return !policy_has_estate(policy) || policy_next_cameras(policy, desk, &at, &group);
}

/* If the policy lists no ranks, or officers state their own, any rank is possible. */
static bool undecidable_has_rank(const struct policy *policy, const struct policy_purpose *desk,
				 unsigned least)
{
	uint32_t rank;

	for (const struct yaml_value *v = policy->ranks; v; v = v->next) {
		if (policy_find_rank(policy, v->key, &rank) && rank >= least)
			return true;
	}
	return !policy->ranks || !desk->authenticates_officers;
}

static void undecidable_add_desk(const struct caseload *load, const struct policy_purpose *desk,
				 struct desks *desks)
{
	const unsigned least = load->purpose->cases.min_rank;

	desks->exist = true;
	if (!undecidable_in_service(load->policy, desk))
		return;
	desks->in_service = true;
	desks->see_file |= desk->pictures_on_file || desk->operations & BIT(POLICY_IMAGE);
	desks->have_rank |= undecidable_has_rank(load->policy, desk, least);
	desks->have_senior |=
		desk->office_of_one ||
		undecidable_has_rank(load->policy, desk, desk->senior_rank ?: least + 1);
}

static struct desks undecidable_find_desks(const struct caseload *load)
{
	struct desks desks = {0};

	for (size_t i = 0; i < load->policy->n_purposes; i++) {
		const struct policy_purpose *p = &load->policy->purposes[i];

		if (p->operations & BIT(POLICY_CASES) && policy_has_gallery(p, load->gallery))
			undecidable_add_desk(load, p, &desks);
	}
	return desks;
}

static void undecidable_check_officers(const struct caseload *load, const struct desks *desks)
{
	const struct policy_cases *cases = &load->purpose->cases;

	if (!desks->exist)
		undecidable_warn(load, "nobody may work on them; add a purpose with the operation "
				       "cases for this gallery");
	else if (!desks->in_service)
		undecidable_warn(load, "no endpoint that may work on them is in service; add the "
				       "officers' class to the estate");
	else if (!desks->have_rank)
		undecidable_warn(
			load, "no entry of ranks reaches min_rank %u; add one, or lower min_rank",
			cases->min_rank);
	else if (cases->second_officer && !desks->have_senior)
		undecidable_warn(load, "no entry of ranks is senior enough to settle a "
				       "disagreement; add one, or set a lower senior_rank");
}

static void undecidable_check_file(const struct caseload *load, const struct desks *desks)
{
	if (desks->in_service && !desks->see_file)
		undecidable_warn(load, "officers may not see the pictures on file; give their "
				       "purpose `pictures_on_file: true`");
	for (size_t i = 0; i < load->policy->n_purposes; i++) {
		const struct policy_purpose *p = &load->policy->purposes[i];

		if (p->operations & BIT(POLICY_ENROL) && !p->keep_image && !p->rehearsal &&
		    (!strcmp(load->gallery, "*") || policy_has_gallery(p, load->gallery)))
			undecidable_warn(load,
					 "officers have no picture on file to compare with; give "
					 "the purpose %s `keep_image: portrait`",
					 p->name);
	}
}

/* An application brings both of its pictures. Every other case needs one on file. */
static bool undecidable_needs_file(const struct policy_purpose *purpose)
{
	return purpose->operations & BIT(POLICY_VERIFY) ||
	       purpose->cases.open & ~(BIT(POLICY_CASE_UNCERTAIN) | BIT(POLICY_CASE_DEAD_END));
}

static void undecidable_check_gallery(struct caseload load, const char *gallery, bool needs_file)
{
	struct desks desks;

	load.gallery = gallery;
	desks = undecidable_find_desks(&load);
	undecidable_check_officers(&load, &desks);
	if (needs_file)
		undecidable_check_file(&load, &desks);
}

static void undecidable_check_purpose(struct caseload load)
{
	const struct policy_purpose *p = load.purpose;

	if (!p->cases.keep_image)
		undecidable_warn(
			&load,
			"officers do not see the capture; add `keep_image: portrait` to cases");
	for (size_t i = 0; i < p->n_galleries; i++)
		undecidable_check_gallery(load, p->galleries[i], undecidable_needs_file(p));
	if (p->morphs.gallery && !policy_has_gallery(p, p->morphs.gallery))
		undecidable_check_gallery(load, p->morphs.gallery, false);
}

void policy_review_cases(const struct policy *policy, FILE *out)
{
	for (size_t i = 0; i < policy->n_purposes; i++) {
		const struct policy_purpose *p = &policy->purposes[i];

		if (p->cases.open && !p->rehearsal)
			undecidable_check_purpose((struct caseload){policy, p, NULL, out});
	}
}
