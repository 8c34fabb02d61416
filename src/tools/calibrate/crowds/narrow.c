/*
 * A crowd for one group, which may be small. Its people show in how much of a template lies along
 * some axes, not in which side of them. So a ridge regression with the kernel k = x.y + q (x.y)^2
 * tells the group from those of other groups. The kernel is a quadratic form, so nobody's template
 * has to be kept: the form's main axes are, and the weight of each.
 *
 * A share is 0 where most others are, and 1 for the group's innermost fifth. Both ends, and the
 * margin, are measured on people who are left out in turn, which needs no second regression (Allen
 * 1974).
 */
#include <cblas.h>
#include <math.h>
#include <stdlib.h>
#include <string.h>

#include "base/ascending.h"
#include "crowds.h"
#include "match/score/score.h"

#define NARROW_SQUARES 16.0
#define NARROW_RIDGE   0.1
/* Of all weight in the regression a group has this at least, however few its people are. */
#define NARROW_WEIGHT 0.3
#define NARROW_AXES   32
/*
 * The share of others who are outside, and of the group that is short of the middle. Poor pictures
 * reach less far into a crowd, so a long ramp spares the mates whose scores are lowest.
 */
#define NARROW_OUTSIDE 0.8
#define NARROW_MIDDLE  0.8
/* Of a group at least, and of all in the regression at most. */
#define NARROW_PEOPLE     64
#define NARROW_MAX_PEOPLE 4000
/* As a share of the threshold. More turns mates away, and stops few more strangers. */
#define NARROW_MAX_MARGIN 0.33

/* LAPACK: the inverse of a positive definite matrix, and a symmetric one's eigenvectors, in place.
 */
void dpotrf_(const char *uplo, const int *n, double *a, const int *lda, int *info);
void dpotri_(const char *uplo, const int *n, double *a, const int *lda, int *info);
void dsyev_(const char *jobz, const char *uplo, const int *n, double *a, const int *lda, double *w,
	    double *work, const int *lwork, int *info);

struct narrow {
	struct crowds *crowds;
	uint32_t people[NARROW_MAX_PEOPLE]; /* the members, then the others */
	size_t members;
	int n, dim;
	float *scores; /* of members with those before them */
	double *rows, *kernel, *target, *weights, *left_out;
	double outside, middle; /* the ends of the ramp */
	/* What is learnt: the linear part, and the axes with their values, the largest last. */
	double *line, *form, *values, constant;
};

/* Of a person whom the regression has not seen. */
static double narrow_share(const struct narrow *c, int person)
{
	return fmin(fmax((c->left_out[person] - c->outside) / (c->middle - c->outside), 0), 1);
}

/* How often strangers of the group match. A margin other than 0 needs the ramp. */
static struct accuracy_rate narrow_rate(const struct narrow *c, double margin)
{
	const float *score = c->scores;
	double matches = 0;

	for (int a = 0; a < (int)c->members; a++) {
		for (int b = 0; b < a; b++) {
			const double less =
				margin > 0 ? margin * narrow_share(c, a) * narrow_share(c, b) : 0;

			matches += (double)*score++ - less >= (double)c->crowds->threshold;
		}
	}
	return accuracy_share(matches, (double)(score - c->scores));
}

/* The least margin that holds the upper end of the rate's interval: few people get a safer one. */
static double narrow_margin(const struct narrow *c)
{
	double low = 0, high = NARROW_MAX_MARGIN * fmax((double)c->crowds->threshold, 0);

	while (high - low > 0.001) {
		const double margin = (low + high) / 2;

		if (narrow_rate(c, margin).high > CROWDS_EXCESS * CROWDS_FMR)
			low = margin;
		else
			high = margin;
	}
	return high;
}

/* The templates, who is in the group, and the weight of each person. */
static void narrow_aim(struct narrow *c)
{
	const double share = fmax((double)c->members / c->n, NARROW_WEIGHT);
	const size_t dim = (size_t)c->dim, others = (size_t)c->n - c->members;

	for (size_t i = 0; i < (size_t)c->n; i++) {
		c->target[i] = i < c->members;
		c->weights[i] =
			i < c->members ? share / (double)c->members : (1 - share) / (double)others;
		for (size_t d = 0; d < dim; d++)
			c->rows[i * dim + d] = (double)c->crowds->people[c->people[i]].template[d];
	}
}

/* The inverse of the kernel matrix; both halves of it. */
static int narrow_invert(struct narrow *c)
{
	double *k = c->kernel;
	int info;

	cblas_dsyrk(CblasColMajor, CblasUpper, CblasTrans, c->n, c->dim, 1, c->rows, c->dim, 0, k,
		    c->n);
	for (size_t b = 0; b < (size_t)c->n; b++) {
		for (size_t a = 0; a <= b; a++) {
			double *at = k + b * (size_t)c->n + a;

			*at += NARROW_SQUARES * *at * *at;
		}
		k[b * (size_t)c->n + b] += NARROW_RIDGE / (c->weights[b] * c->n);
	}
	dpotrf_("U", &c->n, k, &c->n, &info);
	if (!info)
		dpotri_("U", &c->n, k, &c->n, &info);
	return info ? BM_EINVAL : 0;
}

/* The form, whose eigenvectors are the axes. */
static int narrow_solve(struct narrow *c)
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
				NARROW_SQUARES * part[i] * c->rows[i * (size_t)dim + d];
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
static size_t narrow_next_axis(const struct narrow *c)
{
	size_t last = (size_t)c->dim - 1, first = 0;

	while (first < last && isnan(c->values[first]))
		first++;
	while (last > first && isnan(c->values[last]))
		last--;
	return fabs(c->values[first]) > fabs(c->values[last]) ? first : last;
}

static double narrow_rest(const struct narrow *c)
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
static int narrow_ramp(struct narrow *c)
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
		qsort(sorted, n, sizeof(*sorted), ascending_double);
		*(inside ? &c->middle : &c->outside) =
			sorted[(size_t)((inside ? NARROW_MIDDLE : NARROW_OUTSIDE) * (double)n)];
	}
	free(sorted);
	return c->outside < c->middle ? 0 : BM_EINVAL;
}

static int narrow_keep(struct narrow *c, double margin)
{
	float weights[2 * (NARROW_AXES + 1) + 1] = {0}, *axes;
	const double length = cblas_dnrm2(c->dim, c->line, 1), ramp = c->middle - c->outside;
	const size_t n = 1 + (size_t)(c->dim < NARROW_AXES ? c->dim : NARROW_AXES);
	int error;

	axes = malloc(n * (size_t)c->dim * sizeof(*axes));
	if (!axes)
		return BM_ENOMEM;
	for (size_t i = 0; i < n; i++) {
		const size_t at = i ? narrow_next_axis(c) : 0;
		const double *from = i ? c->form + at * (size_t)c->dim : c->line;

		weights[1 + 2 * i + (i > 0)] = (float)((i ? c->values[at] : length) / ramp);
		for (int d = 0; d < c->dim; d++)
			axes[i * (size_t)c->dim + (size_t)d] = (float)(from[d] / (i ? 1 : length));
		if (i)
			c->values[at] = NAN;
	}
	weights[0] = (float)((c->constant + narrow_rest(c) - c->outside) / ramp);
	error = crowds_add(c->crowds, (float)margin, weights, axes, n);
	crowds_place(c->crowds);
	free(axes);
	return error;
}

static int narrow_fit(struct narrow *c, const char *name)
{
	double margin;
	int error;

	narrow_aim(c);
	error = narrow_invert(c) ?: narrow_solve(c) ?: narrow_ramp(c);
	if (error == BM_EINVAL)
		complain(error, "the templates do not tell %s from others", name);
	if (error)
		return error;
	margin = narrow_margin(c);
	printf("%s: %zu people, margin %.3f\n", name, c->members, margin);
	printf("  strangers match %.1f times as often as promised at %.0e, and %.1f times with "
	       "it\n",
	       narrow_rate(c, 0).rate / CROWDS_FMR, CROWDS_FMR,
	       narrow_rate(c, margin).rate / CROWDS_FMR);
	return narrow_keep(c, margin);
}

static int narrow_contrast(struct narrow *c, const struct group *group)
{
	const size_t dim = (size_t)c->dim;
	const size_t n =
		c->members + crowds_choose(c->crowds, group, false, NARROW_MAX_PEOPLE - c->members,
					   c->people + c->members);
	int error;

	if (n == c->members)
		return complain(BM_EINVAL, "everybody is in %s; add people of other groups",
				group->name);
	c->n = (int)n;
	c->rows = malloc((n * (dim + n + 3) + dim * (dim + 2)) * sizeof(double));
	if (!c->rows)
		return BM_ENOMEM;
	c->kernel = c->rows + n * dim;
	c->target = c->kernel + n * n;
	c->weights = c->target + n;
	c->left_out = c->weights + n;
	c->form = c->left_out + n;
	c->line = c->form + dim * dim;
	c->values = c->line + dim;
	error = narrow_fit(c, group->name);
	free(c->rows);
	return error;
}

/* Strangers whom the gate keeps apart need no crowd. */
static float narrow_score(const struct crowds *crowds, size_t a, size_t b)
{
	const struct crowds_person *one = &crowds->people[a], *other = &crowds->people[b];
	const float least = crowds->threshold + pack_margin(&crowds->pack, one->recognisability,
							    other->recognisability);

	return score_dot(one->template, other->template, crowds->pack.dim) < least
		       ? -INFINITY
		       : crowds_score(crowds, a, b);
}

int narrow_learn(struct crowds *crowds, const struct group *group)
{
	struct narrow c = {.crowds = crowds, .dim = (int)crowds->pack.dim};
	size_t pairs = 0;
	int error = 0;

	c.members = crowds_choose(crowds, group, true, CROWDS_MAX_MEMBERS, c.people);
	c.scores = malloc((c.members * c.members / 2 + 1) * sizeof(float));
	if (!c.scores)
		return BM_ENOMEM;
	for (size_t a = 0; a < c.members; a++) {
		for (size_t b = 0; b < a; b++)
			c.scores[pairs++] = narrow_score(crowds, c.people[a], c.people[b]);
	}
	if (c.members < NARROW_PEOPLE || narrow_rate(&c, 0).rate <= CROWDS_EXCESS * CROWDS_FMR)
		printf("%s: %zu people, margin 0.000: %s\n", group->name, c.members,
		       c.members < NARROW_PEOPLE ? "too few people" : "not needed");
	else
		error = narrow_contrast(&c, group);
	free(c.scores);
	return error;
}
