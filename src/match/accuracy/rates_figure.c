/*
 * An interval is the union of two kinds. Both ends of each kind can only rise if a trial becomes an
 * error, so a worse result never looks better. An interval from an estimated variance lacks that.
 *
 * - Wilson's interval, with one trial for each person or pair of people. It bounds a rate with few
 *   errors or none.
 * - The empirical likelihood interval of the random groups (Owen, Empirical Likelihood, 2001). It
 *   is wider if a few people have most errors. It has the rates that result from giving the groups
 *   other positive weights, and the allowed weights do not depend on the errors.
 */
#include <math.h>
#include <stdbool.h>

#include "rates.h"

#define FIGURE_BISECTIONS 44

/* How trials and errors are spread over the groups. */
struct spread {
	double trials[RATES_GROUPS], errors[RATES_GROUPS];
};

static void figure_add(const struct rates_cell *cell, enum rates_kind kind, size_t point,
		       struct spread *to)
{
	for (size_t g = 0; g < RATES_GROUPS; g++) {
		const int32_t *places = cell->groups[kind][g].places;
		double trials = 0, accepted = 0;

		for (size_t place = 0; place <= RATES_POINTS; place++) {
			trials += places[place];
			accepted += place > point ? places[place] : 0;
		}
		if (point == RATES_AS_DECIDED)
			accepted = cell->groups[kind][g].accepted;
		to->trials[g] += trials;
		to->errors[g] += kind == RATES_GENUINE ? trials - accepted : accepted;
	}
}

/* Returns the sums, and Kish's effective number of people: so many would be spread as unevenly. */
static struct rates_figure figure_sum(const struct spread *spread)
{
	struct rates_figure out = {0};
	double uneven = 0;

	for (size_t g = 0; g < RATES_GROUPS; g++) {
		out.trials += spread->trials[g];
		out.errors += spread->errors[g];
	}
	if (out.trials <= 0)
		return out;
	for (size_t g = 0; g < RATES_GROUPS; g++)
		uneven += pow(spread->trials[g] - out.trials / RATES_GROUPS, 2);
	uneven *= (double)RATES_GROUPS / (RATES_GROUPS - 1);
	out.people = fmin(uneven > 0 ? out.trials * out.trials / uneven : out.trials, out.trials);
	return out;
}

/* Returns Student's deviate of 97.5 %, by the series of Cornish and Fisher. */
static double figure_deviate(double f)
{
	const double z = 1.959963984540054, z2 = z * z;

	return z * (1 + (z2 + 1) / (4 * f) + (5 * z2 * z2 + 16 * z2 + 3) / (96 * f * f) +
		    (3 * z2 * z2 * z2 + 19 * z2 * z2 + 17 * z2 - 15) / (384 * f * f * f));
}

/*
 * Returns whether the likelihood ratio against a rate is at most `most`. The ratio is the maximum
 * of a product over lambda. Newton's steps are damped, so every factor stays positive.
 */
static bool figure_admits(const struct spread *spread, double rate, double most)
{
	for (double lambda = 0;;) {
		double ratio = 1, slope = 0, curvature = 0;

		for (size_t g = 0; g < RATES_GROUPS; g++) {
			const double excess = spread->errors[g] - rate * spread->trials[g];
			const double factor = 1 + lambda * excess, term = excess / factor;

			ratio *= factor;
			slope += term;
			curvature += term * term;
		}
		if (!(ratio <= most) || slope * slope <= 1e-12 * curvature)
			return ratio <= most;
		lambda += slope / (curvature + fabs(slope) * sqrt(curvature));
	}
}

/* Moves one end of an interval toward 0 or 1, as far as the groups admit. */
static double figure_reach(const struct spread *spread, double end, double toward, double most)
{
	if (end == toward || !figure_admits(spread, end, most))
		return end;
	for (int i = 0; i < FIGURE_BISECTIONS; i++) {
		const double middle = (end + toward) / 2;

		if (figure_admits(spread, middle, most))
			end = middle;
		else
			toward = middle;
	}
	return end;
}

/* The spread has each trial `copies` times, which divides a person's effect on its rate. */
static void figure_widen(const struct spread *spread, unsigned copies, struct accuracy_rate *rate)
{
	double groups = 0, most;

	for (size_t g = 0; g < RATES_GROUPS; g++)
		groups += spread->trials[g] > 0;
	/* One group cannot show how much groups differ. */
	if (groups < 2)
		return;
	most = exp(pow(copies * figure_deviate(groups - 1), 2) / 2);
	rate->low = figure_reach(spread, rate->low, 0, most);
	rate->high = figure_reach(spread, rate->high, 1, most);
}

static struct accuracy_rate figure_share(const struct rates_figure *f, double independent)
{
	return accuracy_share(f->trials > 0 ? f->errors / f->trials * independent : 0, independent);
}

void rates_fnmr(const struct rates_cell *cell, size_t point, struct rates_figure *out)
{
	struct spread claims = {0};

	figure_add(cell, RATES_GENUINE, point, &claims);
	*out = figure_sum(&claims);
	out->rate = figure_share(out, out->people);
	figure_widen(&claims, 1, &out->rate);
}

/*
 * A person may match strangers as a probe, as a reference, or as both. All comparisons of two
 * people, in either direction, may match together.
 */
void rates_fmr_repeated(const struct rates_cell *cell, size_t point, double visits,
			struct rates_figure *out)
{
	struct spread probes = {0}, references = {0}, both;
	double others;

	figure_add(cell, RATES_STRANGERS, point, &probes);
	figure_add(cell, RATES_REFERENCES, point, &references);
	both = probes;
	figure_add(cell, RATES_REFERENCES, point, &both);
	*out = figure_sum(&probes);
	others = figure_sum(&references).people;
	out->rate =
		figure_share(out, fmin(out->trials / visits, fmax(out->people * others / 2, 1)));
	out->people = fmin(out->people, others);
	figure_widen(&both, 2, &out->rate);
	figure_widen(&probes, 1, &out->rate);
	figure_widen(&references, 1, &out->rate);
}

void rates_fmr(const struct rates_cell *cell, size_t point, struct rates_figure *out)
{
	rates_fmr_repeated(cell, point, 1, out);
}
