/* The option max_reference_age of a purpose: {0: 2y, 11: 5y, 18: 10y}. */
#include <stdlib.h>
#include <string.h>

#include "option.h"

#define AGES_EXAMPLE "as in {0: 2y, 11: 5y, 18: 10y}"

/* Returns a number of years that is followed by exactly this unit, or -1. */
static int ages_read_years(const char *text, const char *unit)
{
	const size_t digits = strspn(text, "0123456789");
	const long years = strtol(text, NULL, 10);

	return digits && !strcmp(text + digits, unit) && years <= POLICY_MAX_AGE ? (int)years : -1;
}

static int ages_load_step(struct policy_loader *l, const struct yaml_value *v,
			  struct policy_reference_ages *ages)
{
	const int from = ages_read_years(v->key, "");
	const int years = v->kind == YAML_SCALAR ? ages_read_years(v->text, "y") : -1;

	if (from < 0 || years < 1)
		return POLICY_FAIL(l, v,
				   "max_reference_age needs ages of 0 to %d, each with 1y to "
				   "%dy, " AGES_EXAMPLE,
				   POLICY_MAX_AGE, POLICY_MAX_AGE);
	if (ages->n == POLICY_MAX_AGE_STEPS)
		return POLICY_FAIL(l, v, "max_reference_age has at most %d ages",
				   POLICY_MAX_AGE_STEPS);
	if (ages->n ? (unsigned)from <= ages->steps[ages->n - 1].from : from != 0)
		return POLICY_FAIL(
			l, v,
			"the ages of max_reference_age must begin with 0 and rise, " AGES_EXAMPLE);
	if (ages->n && (unsigned)years < ages->steps[ages->n - 1].years)
		return POLICY_FAIL(l, v,
				   "max_reference_age must allow at least %uy from the age of %d, "
				   "as it does for younger people",
				   ages->steps[ages->n - 1].years, from);
	ages->steps[ages->n].from = (unsigned)from;
	ages->steps[ages->n++].years = (unsigned)years;
	return 0;
}

static int ages_load(struct policy_loader *l, const struct policy_option *o,
		     const struct yaml_value *map, struct policy_purpose *p)
{
	int error = 0;

	if (map->kind != YAML_MAP || !map->first)
		return POLICY_FAIL(l, map, "%s needs ages and years, " AGES_EXAMPLE, o->key);
	for (const struct yaml_value *v = map->first; !error && v; v = v->next)
		error = ages_load_step(l, v, &p->max_reference_age);
	return error;
}

static bool ages_put(const struct policy_option *o, const struct policy_purpose *p, FILE *out)
{
	const struct policy_reference_ages *ages = &p->max_reference_age;

	(void)o;
	for (unsigned i = 0; i < ages->n; i++)
		fprintf(out, "%s%uy from age %u", i ? ", " : "", ages->steps[i].years,
			ages->steps[i].from);
	return ages->n;
}

const struct policy_kind policy_kind_reference_ages = {ages_load, ages_put};
