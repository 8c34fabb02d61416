/* The rules of a gallery for standing and admission. */
#include <string.h>

#include "base/names.h"
#include "base/partition.h"
#include "galleries.h"
#include "option.h"

/* The rate for a further face, if neither a purpose nor its gallery has one. */
#define ADMISSION_DEFAULT_FMR 1e-3

const char *policy_standing(const struct policy *policy, const char *gallery)
{
	return policy_gallery_rules(policy, gallery)->standing ?: gallery;
}

unsigned policy_erase_rank(const struct policy *policy, const char *gallery)
{
	return (unsigned)policy_gallery_rules(policy, gallery)->erase_rank;
}

uint64_t policy_reserve_ms(const struct policy *policy, const char *gallery)
{
	return policy_gallery_rules(policy, gallery)->reserve_ms;
}

bool policy_new_documents(const struct policy *policy, const char *gallery)
{
	return policy_gallery_rules(policy, gallery)->new_documents;
}

static int gallery_rules_order_at(const struct policy *policy, size_t at, const char *standing)
{
	const struct gallery_rules *rules = policy->by_standing[at];

	return strcmp(rules->standing ?: rules->name, standing);
}

/* Returns the place in by_standing at which the galleries of a standing begin. */
static size_t gallery_rules_first_of(const struct policy *policy, const char *standing)
{
	return PARTITION_POINT(i, 0, policy->n_galleries,
			       gallery_rules_order_at(policy, i, standing) < 0);
}

const char *policy_next_sharing(const struct policy *policy, const char *gallery, size_t *at)
{
	const char *standing = policy_standing(policy, gallery);

	if (!*at) {
		*at = 1;
		return gallery;
	}
	if (*at == SIZE_MAX)
		return NULL;
	for (size_t i = gallery_rules_first_of(policy, standing) + *at - 1;
	     i < policy->n_galleries && !gallery_rules_order_at(policy, i, standing); i++) {
		const char *other = policy->by_standing[i]->name;

		++*at;
		if (strcmp(other, gallery) != 0)
			return other;
	}
	*at = SIZE_MAX;
	/* The gallery after which the standing is named needs no entry to share it. */
	if (strcmp(standing, gallery) != 0 && name_is_of_gallery(standing) &&
	    !policy_gallery_rules(policy, standing)->name)
		return standing;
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
	const struct policy_purpose *rules = &policy_gallery_rules(policy, gallery)->rules;
	struct policy_purpose out = *purpose;

	out.target_fmr = gallery_rules_stricter(purpose->target_fmr, rules->target_fmr)
				 ?: gallery_rules_verify_fmr(policy, gallery);
	if (purpose->target_fpir && rules->duplicate_check > purpose->duplicate_check)
		out.duplicate_check = rules->duplicate_check;
	if (rules->retention_ms && (!out.retention_ms || rules->retention_ms < out.retention_ms))
		out.retention_ms = rules->retention_ms;
	/* A registrar's move or merge erases nothing, unless that purpose says so. */
	out.supersede |= rules->supersede && policy_has_operation(purpose, POLICY_ENROL);
	return out;
}
