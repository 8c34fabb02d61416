/* The option max_reference_age of a purpose: {0: 2y, 11: 5y, 18: 10y}. */
#include <ctype.h>
#include <string.h>

#include "base/parse.h"
#include "option.h"

#define AGES_EXAMPLE "as in {0: 2y, 11: 5y, 18: 10y}"

/* Released policies may write "07". */
static const char *ages_skip_zeros(const char *text)
{
	while (text[0] == '0' && isdigit((unsigned char)text[1]))
		text++;
	return text;
}

/* Years follow the calendar, and other units do not. */
static bool ages_is_in_years(const char *time)
{
	return time[strspn(time, "0123456789 ")] == 'y';
}

static int ages_load_step(struct policy_loader *l, const struct yaml_value *v, const char *former,
			  struct policy_reference_ages *ages)
{
	uint64_t from, ms;

	if (parse_uint(ages_skip_zeros(v->key), 0, POLICY_MAX_AGE, &from) ||
	    v->kind != YAML_SCALAR ||
	    parse_duration_ms(ages_skip_zeros(v->text), CLOCK_DAY_MS,
			      POLICY_MAX_AGE * PARSE_YEAR_MS, &ms))
		return POLICY_FAIL(l, v,
				   "max_reference_age needs ages of 0 to %d, each with 1d to "
				   "%dy, " AGES_EXAMPLE,
				   POLICY_MAX_AGE, POLICY_MAX_AGE);
	if (ages->n == POLICY_MAX_AGE_STEPS)
		return POLICY_FAIL(l, v, "max_reference_age has at most %d ages",
				   POLICY_MAX_AGE_STEPS);
	if (ages->n ? from <= ages->steps[ages->n - 1].from : from != 0)
		return POLICY_FAIL(
			l, v,
			"the ages of max_reference_age must begin with 0 and rise, " AGES_EXAMPLE);
	if (ages->n && ms < ages->steps[ages->n - 1].ms)
		return POLICY_FAIL(l, v,
				   "max_reference_age must allow at least %s from the age of %s, "
				   "as it does for younger people",
				   former, v->key);
	ages->steps[ages->n++] = (struct policy_age_step){
		(unsigned)from, ages_is_in_years(v->text) ? (unsigned)(ms / PARSE_YEAR_MS) : 0, ms};
	return 0;
}

static int ages_load(struct policy_loader *l, const struct policy_option *o,
		     const struct yaml_value *map, struct policy_purpose *p)
{
	const char *former = "";
	int error = 0;

	if (map->kind != YAML_MAP || !map->first)
		return POLICY_FAIL(l, map, "%s needs ages and years, " AGES_EXAMPLE, o->key);
	for (const struct yaml_value *v = map->first; !error && v; former = v->text, v = v->next)
		error = ages_load_step(l, v, former, &p->max_reference_age);
	return error;
}

static bool ages_put(const struct policy_option *o, const struct policy_purpose *p, FILE *out)
{
	const struct policy_reference_ages *ages = &p->max_reference_age;

	(void)o;
	for (unsigned i = 0; i < ages->n; i++) {
		fputs(i ? ", " : "", out);
		if (ages->steps[i].years)
			fprintf(out, "%uy", ages->steps[i].years);
		else
			policy_put_ms(ages->steps[i].ms, out);
		fprintf(out, " from age %u", ages->steps[i].from);
	}
	return ages->n;
}

const struct policy_kind policy_kind_reference_ages = {ages_load, ages_put};
