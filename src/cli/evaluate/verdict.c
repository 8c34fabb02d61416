#include "verdict.h"

#include <math.h>

#include "rules.h"

/* The names of groups leave this much of the text for the sentence's end. */
#define VERDICT_END         48
#define VERDICT_MOST_PEOPLE 1000000
/* The interval estimates its people from random groups, and may find this many times too few. */
#define VERDICT_MARGIN 1.5

enum verdict_level verdict_judge(const struct rates_figure *strangers, double target)
{
	if (strangers->rate.low > target)
		return VERDICT_MISSED;
	return strangers->rate.high <= target ? VERDICT_HOLDS : VERDICT_OPEN;
}

/* Two people's comparisons in both directions count as one (rates.h). */
static double verdict_count_pairs(double people, double target)
{
	return people * fmin((people - 1) / 2, fmin(rules_count_room(target), RULES_STRANGERS));
}

/* Returns how many independent pairs would give the end of the interval that has to move. */
static double verdict_count_independent(const struct rates_figure *strangers, double target)
{
	const struct accuracy_rate seen = strangers->rate;
	double few = 1, many = fmax(strangers->trials, 1);

	while (many > 1.01 * few) {
		const double pairs = sqrt(few * many);
		const struct accuracy_rate then = accuracy_share(seen.rate * pairs, pairs);

		if (seen.rate > target ? then.low > seen.low : then.high < seen.high)
			many = pairs;
		else
			few = pairs;
	}
	return few;
}

uint64_t verdict_count_needed(const struct rates_figure *strangers, uint64_t listed, double target)
{
	const bool has_interval = listed > 1 && strangers->trials > 0;
	const double independent = has_interval ? verdict_count_independent(strangers, target) : 0;

	/* Each step raises the second digit, so that the result is a round number. */
	for (uint64_t people = 10, step = 1; people <= VERDICT_MOST_PEOPLE; people += step) {
		const double sure = (double)people / VERDICT_MARGIN;
		double pairs = verdict_count_pairs(sure, target);
		struct rates_figure then;

		/* False matches come from single people, so their doubt falls only with the people.
		 */
		if (has_interval)
			pairs = fmin(pairs, independent * (strangers->errors > 0
								   ? sure / (double)listed
								   : pairs / verdict_count_pairs(
										     (double)listed,
										     target)));
		then = (struct rates_figure){
			.rate = accuracy_share(strangers->rate.rate * pairs, pairs)};
		if (people > listed && verdict_judge(&then, target) != VERDICT_OPEN)
			return people;
		if (people == 100 * step)
			step *= 10;
	}
	return 0;
}

const char *verdict_name(enum verdict_level level)
{
	static const char *const names[] = {"holds", "open", "missed"};

	return names[level];
}

/*
 * Writes a sentence that names the groups of a level whose rate is above the target. Returns false,
 * and leaves the verdict alone, if there is no such group.
 */
static bool verdict_name_groups(const struct evaluation *e, size_t side, enum verdict_level level,
				const char *lead, struct verdict *out)
{
	const double target = e->sides[side].purpose->target_fmr;
	size_t len = 0, unnamed = 0;

	for (const struct column *c = e->columns; c < e->columns + e->n_columns; c++) {
		for (const struct group *g = c->groups; g < c->groups + c->n; g++) {
			const struct rates_figure f = counts_strangers(&g->of[side]);
			char heading[64], name[sizeof(out->text) - VERDICT_END];

			if (f.rate.rate <= target || verdict_judge(&f, target) != level)
				continue;
			text_clean(c->heading, heading, sizeof(heading));
			snprintf(name, sizeof(name), "%s %s \"%s\" (%.1f times the target)",
				 len ? "," : lead, heading, g->of->funnel.name,
				 f.rate.rate / target);
			if (len + strlen(name) < sizeof(name))
				len = (size_t)(stpcpy(out->text + len, name) - out->text);
			else
				unnamed++;
		}
	}
	if (unnamed)
		snprintf(out->text + len, VERDICT_END, ", and %zu more.", unnamed);
	else if (len)
		strcpy(out->text + len, ".");
	return len;
}

struct verdict verdict_of_side(const struct evaluation *e, size_t side)
{
	static const char *const texts[] = {
		"The target holds on these people.",
		"More people are needed to show whether strangers stay within the target.",
		"Strangers match more often than the target allows."};
	const struct rates_figure all = counts_strangers(&e->all[side]);
	struct verdict out = {.level = verdict_judge(&all, e->sides[side].purpose->target_fmr)};

	snprintf(out.text, sizeof(out.text), "%s",
		 all.trials > 0 ? texts[out.level]
				: "The list has no two people whose pictures could be crossed.");
	if (verdict_name_groups(
		    e, side, VERDICT_MISSED,
		    out.level == VERDICT_MISSED
			    ? "Strangers match more often than the target allows, overall and "
			      "within"
			    : "Strangers match more often than the target allows within",
		    &out))
		out.level = VERDICT_MISSED;
	else if (out.level != VERDICT_MISSED &&
		 verdict_name_groups(
			 e, side, VERDICT_OPEN,
			 out.level == VERDICT_HOLDS
				 ? "The overall rate is within the target, but more people are "
				   "needed to judge"
				 : "More people are needed to judge the overall rate, and",
			 &out))
		out.level = VERDICT_OPEN;
	return out;
}
