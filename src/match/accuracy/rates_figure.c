#include <math.h>
#include <stdbool.h>

#include "rates.h"

/*
 * The normal deviate of 97.5 % over that of Student's t, squared: a variance that is estimated from
 * few groups may be far off (Korn and Graubard, Survey Methodology 24, 1998). The series is that of
 * Cornish and Fisher.
 */
static double figure_freedom(double groups)
{
	const double z = 1.959963984540054, z2 = z * z, f = groups - 1;
	double t = z * (1 + (z2 + 1) / (4 * f) + (5 * z2 * z2 + 16 * z2 + 3) / (96 * f * f) +
			(3 * z2 * z2 * z2 + 19 * z2 * z2 + 17 * z2 - 15) / (384 * f * f * f));

	return z2 / (t * t);
}

/* How trials and errors of one kind are spread over the groups. */
struct spread {
	double trials, errors;
	double people;   /* Kish's effective number: trials^2 over the sum of everybody's squared */
	double groups;   /* in which there is anybody */
	double variance; /* of the rate */
};

/* Trials of a group, and how many of them are accepted at a point. */
static void figure_group(const struct rates_cell *cell, enum rates_kind kind, size_t group,
			 size_t point, double *trials, double *accepted)
{
	*trials = *accepted = 0;
	for (size_t place = 0; place <= RATES_POINTS; place++) {
		double n = cell->groups[kind][group].places[place];

		*trials += n;
		if (place > point)
			*accepted += n;
	}
	if (point == RATES_AS_DECIDED)
		*accepted = cell->groups[kind][group].accepted;
}

static struct spread figure_spread(const struct rates_cell *cell, enum rates_kind kind,
				   size_t point)
{
	double trials[RATES_GROUPS], errors[RATES_GROUPS], uneven = 0, scatter = 0;
	struct spread out = {0};

	for (size_t g = 0; g < RATES_GROUPS; g++) {
		figure_group(cell, kind, g, point, &trials[g], &errors[g]);
		if (kind == RATES_GENUINE)
			errors[g] = trials[g] - errors[g];
		out.trials += trials[g];
		out.groups += trials[g] > 0;
		out.errors += errors[g];
	}
	if (out.trials <= 0)
		return out;
	for (size_t g = 0; g < RATES_GROUPS; g++) {
		uneven += pow(trials[g] - out.trials / RATES_GROUPS, 2);
		scatter += pow(errors[g] - out.errors / out.trials * trials[g], 2);
	}
	/* As many people, each alike often, would be spread as unevenly. */
	uneven *= (double)RATES_GROUPS / (RATES_GROUPS - 1);
	out.people = fmin(uneven > 0 ? out.trials * out.trials / uneven : out.trials, out.trials);
	/* One group cannot show how much groups differ. */
	if (out.groups > 1)
		out.variance = out.groups / (out.groups - 1) * scatter / (out.trials * out.trials);
	return out;
}

/*
 * Wilson's interval of as many independent trials as would vary like this. Where there is no error,
 * or one group alone, it is of as many as there are people.
 */
static void figure_fill(const struct spread *spread, double variance, double groups, double people,
			struct rates_figure *out)
{
	double rate = spread->trials > 0 ? spread->errors / spread->trials : 0;
	double plain = rate * (1 - rate), n = people;

	if (plain > 0 && groups > 1)
		n = fmin(variance > 0 ? plain / variance : people, spread->trials) *
		    figure_freedom(groups);
	*out = (struct rates_figure){
		.trials = spread->trials,
		.errors = spread->errors,
		.people = people,
		.rate = accuracy_share(rate * n, n),
	};
}

static void figure_fnmr(const struct rates_cell *cell, size_t point, struct rates_figure *out)
{
	struct spread spread = figure_spread(cell, RATES_GENUINE, point);

	figure_fill(&spread, spread.variance, spread.groups, spread.people, out);
}

/*
 * A comparison depends on two people. Both variances have its own chance in them, so that is taken
 * out once (Cameron, Gelbach and Miller, Journal of Business & Economic Statistics 29, 2011).
 */
static void figure_fmr(const struct rates_cell *cell, size_t point, struct rates_figure *out)
{
	struct spread probes = figure_spread(cell, RATES_STRANGERS, point);
	struct spread references = figure_spread(cell, RATES_REFERENCES, point);
	double rate = probes.trials > 0 ? probes.errors / probes.trials : 0;
	double chance = probes.trials > 0 ? rate * (1 - rate) / probes.trials : 0;
	double variance = fmax(probes.variance + references.variance - chance,
			       fmax(probes.variance, references.variance));

	figure_fill(&probes, variance, fmin(probes.groups, references.groups),
		    fmin(probes.people, references.people), out);
}

/*
 * Keeps the confidence intervals monotonic. A threshold with fewer errors in a sample cannot have a
 * higher true rate. So no interval may end above that of a point with at least as many errors, or
 * begin below that of a point with at most as many. This matters most for a point without errors:
 * alone, it has to assume that all comparisons of a person fail together.
 */
static void figure_in_order(const struct rates_cell *cell, size_t point, struct rates_figure *out,
			    void (*measure)(const struct rates_cell *, size_t,
					    struct rates_figure *))
{
	measure(cell, point, out);
	for (size_t i = 0; i <= RATES_AS_DECIDED; i++) {
		struct rates_figure other;

		measure(cell, i, &other);
		if (other.errors >= out->errors)
			out->rate.high = fmin(out->rate.high, other.rate.high);
		if (other.errors <= out->errors)
			out->rate.low = fmax(out->rate.low, other.rate.low);
	}
}

void rates_fnmr(const struct rates_cell *cell, size_t point, struct rates_figure *out)
{
	figure_in_order(cell, point, out, figure_fnmr);
}

void rates_fmr(const struct rates_cell *cell, size_t point, struct rates_figure *out)
{
	figure_in_order(cell, point, out, figure_fmr);
}
