/*
 * What comes off the scores of people whom a network leaves little room (pack.h, struct
 * pack_crowd). A group shows in how much of a template lies along some axes, not in which side of
 * them. So a ridge regression with the kernel k = x.y + q (x.y)^2 tells the group from everybody
 * else. The kernel is a quadratic form, so nobody's template has to be kept: the form's main axes
 * are, and the weight of each.
 *
 * Everybody who is in one of the groups is learnt from, by one picture. A share is 0 where most
 * others are, and 1 for the group's innermost fifth. Both ends, and the margin, are measured on
 * people who are left out in turn, which needs no second regression (Allen 1974).
 */
#include <cblas.h>
#include <math.h>
#include <stdlib.h>
#include <string.h>

#include "base/memstream.h"
#include "calibrate.h"
#include "match/score/score.h"

#define CROWDS_SQUARES 16.0
#define CROWDS_RIDGE   0.1
/* Of all weight in the regression a group has this at least, however few its people are. */
#define CROWDS_WEIGHT 0.3
#define CROWDS_AXES   32
/*
 * The share of others who are outside, and of the group that is short of the middle. Poor pictures
 * reach less far into a crowd, so a long ramp spares the mates whose scores are lowest.
 */
#define CROWDS_OUTSIDE 0.8
#define CROWDS_MIDDLE  0.8
/* The rate at which the margin is measured; fewer people do not show it. */
#define CROWDS_FMR    1e-3
#define CROWDS_PEOPLE 64
/* Times that rate which a group may reach. Stricter rates exceed their targets by more. */
#define CROWDS_EXCESS 1.75
/* As a share of that rate's threshold. More turns mates away, and stops few more strangers. */
#define CROWDS_MAX_MARGIN 0.33

/* LAPACK: the inverse of a positive definite matrix, and a symmetric one's eigenvectors, in place.
 */
void dpotrf_(const char *uplo, const int *n, double *a, const int *lda, int *info);
void dpotri_(const char *uplo, const int *n, double *a, const int *lda, int *info);
void dsyev_(const char *jobz, const char *uplo, const int *n, double *a, const int *lda, double *w,
	    double *work, const int *lwork, int *info);

struct crowds {
	const struct pack *pack;
	const struct groups *groups;
	uint32_t *labels; /* of the people who are learnt from */
	double *rows;     /* their templates */
	int n, dim;
	float threshold; /* of CROWDS_FMR */
	/* For one group after the other. */
	double *kernel, *target, *weights, *left_out;
	size_t members;
	double outside, middle; /* the ends of the ramp */
	/* What is learnt: the linear part, and the axes with their values, the largest last. */
	double *line, *form, *values, constant;
};

static int crowds_by_size(const void *a, const void *b)
{
	const double x = *(const double *)a, y = *(const double *)b;

	return (x > y) - (x < y);
}

static bool crowds_knows(const struct groups *groups, uint32_t label)
{
	for (size_t i = 0; i < groups->n; i++) {
		if (groups->list[i].has[label])
			return true;
	}
	return false;
}

static int crowds_choose(struct crowds *c, const struct pictures *pictures,
			 const struct looks *looks)
{
	const struct pack_recognisability *gate = &c->pack->recognisability;
	bool *seen = calloc(pictures->n_labels + 1, sizeof(*seen));

	c->labels = calloc(pictures->n_labels + 1, sizeof(*c->labels));
	c->rows = calloc((pictures->n_labels + 1) * looks->dim, sizeof(*c->rows));
	if (!seen || !c->labels || !c->rows) {
		free(seen);
		return BM_ENOMEM;
	}
	for (size_t i = 0; i < looks->n; i++) {
		const uint32_t label = pictures->list[i].label;

		if (seen[label] || !looks->list[i].made || !crowds_knows(c->groups, label) ||
		    (gate->weights && looks->list[i].recognisability < gate->reference))
			continue;
		seen[label] = true;
		for (size_t d = 0; d < looks->dim; d++)
			c->rows[(size_t)c->n * looks->dim + d] =
				(double)looks->templates[i * looks->dim + d];
		c->labels[c->n++] = label;
	}
	free(seen);
	return 0;
}

/* Of a person whom the regression has not seen. */
static double crowds_share(const struct crowds *c, int person)
{
	return fmin(fmax((c->left_out[person] - c->outside) / (c->middle - c->outside), 0), 1);
}

/* How often strangers of the group match. A margin other than 0 needs the ramp. */
static struct accuracy_rate crowds_rate(const struct crowds *c, double margin)
{
	double pairs = 0, matches = 0;

	for (int a = 0; a < c->n; a++) {
		for (int b = 0; b < a && c->target[a] > 0; b++) {
			double score;

			if (c->target[b] <= 0)
				continue;
			score = cblas_ddot(c->dim, c->rows + (size_t)a * c->dim, 1,
					   c->rows + (size_t)b * c->dim, 1);
			if (margin > 0)
				score -= margin * crowds_share(c, a) * crowds_share(c, b);
			matches += score >= (double)c->threshold;
			pairs++;
		}
	}
	return accuracy_share(matches, pairs);
}

/* The least margin that holds the upper end of the rate's interval: few people get a safer one. */
static double crowds_margin(const struct crowds *c)
{
	double low = 0, high = CROWDS_MAX_MARGIN * fmax((double)c->threshold, 0);

	while (high - low > 0.001) {
		const double margin = (low + high) / 2;

		if (crowds_rate(c, margin).high > CROWDS_EXCESS * CROWDS_FMR)
			low = margin;
		else
			high = margin;
	}
	return high;
}

/* Who is in the group, and the weight of each person. */
static void crowds_aim(struct crowds *c, const struct group *group)
{
	double share;

	c->members = 0;
	for (int i = 0; i < c->n; i++) {
		c->target[i] = group->has[c->labels[i]];
		c->members += group->has[c->labels[i]];
	}
	share = fmax((double)c->members / c->n, CROWDS_WEIGHT);
	for (int i = 0; i < c->n; i++)
		c->weights[i] = c->target[i] > 0
					? share / (double)c->members
					: (1 - share) / (double)((size_t)c->n - c->members);
}

/* The inverse of the kernel matrix; both halves of it. */
static int crowds_invert(struct crowds *c)
{
	double *k = c->kernel;
	int info;

	cblas_dsyrk(CblasColMajor, CblasUpper, CblasTrans, c->n, c->dim, 1, c->rows, c->dim, 0, k,
		    c->n);
	for (size_t b = 0; b < (size_t)c->n; b++) {
		for (size_t a = 0; a <= b; a++) {
			double *at = k + b * (size_t)c->n + a;

			*at += CROWDS_SQUARES * *at * *at;
		}
		k[b * (size_t)c->n + b] += CROWDS_RIDGE / (c->weights[b] * c->n);
	}
	dpotrf_("U", &c->n, k, &c->n, &info);
	if (!info)
		dpotri_("U", &c->n, k, &c->n, &info);
	return info ? BM_EINVAL : 0;
}

/* The form, whose eigenvectors are the axes. */
static int crowds_solve(struct crowds *c)
{
	const int dim = c->dim, room = 64 * dim;
	double *part = calloc((size_t)c->n + 1, sizeof(*part));
	double *scaled = malloc(((size_t)c->n + 1) * (size_t)dim * sizeof(*scaled));
	double *work = malloc((size_t)room * sizeof(*work)), mean = 0;
	int info = 0;

	if (!part || !scaled || !work) {
		info = BM_ENOMEM;
		goto out;
	}
	for (int i = 0; i < c->n; i++)
		mean += c->weights[i] * c->target[i];
	for (int i = 0; i < c->n; i++)
		c->left_out[i] = c->target[i] - mean;
	cblas_dsymv(CblasColMajor, CblasUpper, c->n, 1, c->kernel, c->n, c->left_out, 1, 0, part,
		    1);
	for (size_t i = 0; i < (size_t)c->n; i++) {
		c->left_out[i] = c->target[i] - part[i] / c->kernel[i * (size_t)c->n + i];
		for (size_t d = 0; d < (size_t)dim; d++)
			scaled[i * (size_t)dim + d] =
				CROWDS_SQUARES * part[i] * c->rows[i * (size_t)dim + d];
	}
	c->constant = mean;
	cblas_dgemv(CblasColMajor, CblasNoTrans, dim, c->n, 1, c->rows, dim, part, 1, 0, c->line,
		    1);
	cblas_dgemm(CblasColMajor, CblasNoTrans, CblasTrans, dim, dim, c->n, 1, scaled, dim,
		    c->rows, dim, 0, c->form, dim);
	dsyev_("V", "U", &dim, c->form, &dim, c->values, work, &room, &info);
	info = info ? BM_EINVAL : 0;
out:
	free(part);
	free(scaled);
	free(work);
	return info;
}

/* The axis with the largest value that is left; what all that stay add on average is a constant. */
static size_t crowds_next_axis(const struct crowds *c)
{
	size_t last = (size_t)c->dim - 1, first = 0;

	while (first < last && isnan(c->values[first]))
		first++;
	while (last > first && isnan(c->values[last]))
		last--;
	return fabs(c->values[first]) > fabs(c->values[last]) ? first : last;
}

static double crowds_rest(const struct crowds *c)
{
	double sum = 0;

	for (int d = 0; d < c->dim; d++) {
		for (int i = 0; !isnan(c->values[d]) && i < c->n; i++)
			sum += c->values[d] * pow(cblas_ddot(c->dim, c->form + (size_t)d * c->dim,
							     1, c->rows + (size_t)i * c->dim, 1),
						  2);
	}
	return sum / c->n;
}

/* The lowest and the highest of the ramp, on people left out. */
static int crowds_ramp(struct crowds *c)
{
	double *sorted = malloc(((size_t)c->n + 1) * sizeof(*sorted));

	if (!sorted)
		return BM_ENOMEM;
	for (int inside = 0; inside < 2; inside++) {
		size_t n = 0;

		for (int i = 0; i < c->n; i++) {
			if (c->target[i] == inside)
				sorted[n++] = c->left_out[i];
		}
		qsort(sorted, n, sizeof(*sorted), crowds_by_size);
		*(inside ? &c->middle : &c->outside) =
			sorted[(size_t)((inside ? CROWDS_MIDDLE : CROWDS_OUTSIDE) * (double)n)];
	}
	free(sorted);
	return c->outside < c->middle ? 0 : BM_EINVAL;
}

static int crowds_print(struct crowds *c, const char *source, double margin, FILE *to)
{
	float weights[2 * (CROWDS_AXES + 1) + 1] = {0}, *axes;
	const double length = cblas_dnrm2(c->dim, c->line, 1), ramp = c->middle - c->outside;
	const size_t n = 1 + (size_t)(c->dim < CROWDS_AXES ? c->dim : CROWDS_AXES);
	int error;

	axes = malloc(n * (size_t)c->dim * sizeof(*axes));
	if (!axes)
		return BM_ENOMEM;
	for (size_t i = 0; i < n; i++) {
		const size_t at = i ? crowds_next_axis(c) : 0;
		const double *from = i ? c->form + at * (size_t)c->dim : c->line;

		weights[1 + 2 * i + (i > 0)] = (float)((i ? c->values[at] : length) / ramp);
		for (int d = 0; d < c->dim; d++)
			axes[i * (size_t)c->dim + (size_t)d] = (float)(from[d] / (i ? 1 : length));
		if (i)
			c->values[at] = NAN;
	}
	weights[0] = (float)((c->constant + crowds_rest(c) - c->outside) / ramp);
	fprintf(to, "  - source: %s\n    margin: %.3f\n", source, margin);
	error = manifest_print_floats(to, 4, "weights", weights, 2 * n + 1);
	if (!error)
		error = manifest_print_vectors(to, 4, "axes", axes, n, (size_t)c->dim);
	free(axes);
	return error;
}

static int crowds_learn_group(struct crowds *c, const struct group *group, const char *source,
			      FILE *to, size_t *learnt)
{
	double margin;
	int error;

	crowds_aim(c, group);
	if (c->members < CROWDS_PEOPLE || crowds_rate(c, 0).rate <= CROWDS_EXCESS * CROWDS_FMR) {
		printf("%s: %zu people, margin 0.000: %s\n", group->name, c->members,
		       c->members < CROWDS_PEOPLE ? "too few people" : "not needed");
		return 0;
	}
	if (c->members == (size_t)c->n)
		return complain(BM_EINVAL, "everybody is in %s; add people of other groups",
				group->name);
	if (++*learnt > PACK_MAX_CROWDS)
		return complain(BM_EINVAL, "more than %d groups need a margin; join some of them",
				PACK_MAX_CROWDS);
	error = crowds_invert(c) ?: crowds_solve(c) ?: crowds_ramp(c);
	if (error == BM_EINVAL)
		complain(error, "the templates do not tell %s from others", group->name);
	if (error)
		return error;
	margin = crowds_margin(c);
	printf("%s: %zu people, margin %.3f\n", group->name, c->members, margin);
	printf("  strangers match %.1f times as often as promised at %.0e, and %.1f times with "
	       "it\n",
	       crowds_rate(c, 0).rate / CROWDS_FMR, CROWDS_FMR,
	       crowds_rate(c, margin).rate / CROWDS_FMR);
	return crowds_print(c, source, margin, to);
}

static int crowds_learn(struct crowds *c, const char *source, FILE *to)
{
	size_t learnt = 0;
	double smallest;
	int error = 0;

	if (pack_threshold(c->pack, CROWDS_FMR, &c->threshold, &smallest))
		return complain(BM_EINVAL,
				"the calibration ends at an FMR of %g, and crowds need %g; "
				"calibrate with more people",
				smallest, CROWDS_FMR);
	for (size_t i = 0; !error && i < c->groups->n; i++)
		error = crowds_learn_group(c, &c->groups->list[i], source, to, &learnt);
	return error;
}

int crowds_make(const struct pack *pack, const char *pack_dir, const struct pictures *pictures,
		const struct looks *looks, const struct groups *groups, const char *source,
		bool write)
{
	struct crowds c = {.pack = pack, .groups = groups, .dim = (int)looks->dim};
	const size_t dim = looks->dim;
	char *text = NULL;
	size_t len, n;
	FILE *memory = memstream_open(&text, &len);
	int error = memory ? crowds_choose(&c, pictures, looks) : BM_ENOMEM;

	n = (size_t)c.n;
	c.kernel = malloc((n * n + 1) * sizeof(double));
	c.target = malloc((n + 1) * sizeof(double));
	c.weights = malloc((n + 1) * sizeof(double));
	c.left_out = malloc((n + 1) * sizeof(double));
	c.line = malloc(dim * sizeof(double));
	c.form = malloc(dim * dim * sizeof(double));
	c.values = malloc(dim * sizeof(double));
	if (!c.kernel || !c.target || !c.weights || !c.left_out || !c.line || !c.form || !c.values)
		error = BM_ENOMEM;
	if (!error) {
		fputs("crowds:\n", memory);
		error = crowds_learn(&c, source ? source : "not said", memory);
		fputs(ftell(memory) > 8 ? "\n" : "  []\n\n", memory);
	}
	if (memory && fclose(memory) && !error)
		error = BM_ENOMEM;
	if (!error && write)
		error = manifest_replace(pack_dir, "crowds", text, len);
	free(text);
	free(c.labels);
	free(c.rows);
	free(c.kernel);
	free(c.target);
	free(c.weights);
	free(c.left_out);
	free(c.line);
	free(c.form);
	free(c.values);
	return error;
}
