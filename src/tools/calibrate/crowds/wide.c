/*
 * Crowds that large groups share. The templates of people who are unlike those that a network was
 * trained on lean to one side, children's most of all, and each origin and sex a little to its own.
 * A wide crowd is such a side: a template's share is its reach along one axis, where that is
 * positive. With v the axis times the root of the margin, max(v.a, 0) max(v.b, 0) comes off a
 * score.
 *
 * All v are found together, by gradient descent (Adam: Kingma and Ba 2015) on the sum of
 *   - how far each group's false matches exceed the limit, as the square of a logarithm;
 *   - a soft maximum of what people lose of their score with themselves. One crowd after the other
 *     would take most from those in the middle of all, who could then not match at all;
 *   - what comes off the scores of mates, where the sample has any;
 *   - the squares of v.
 */
#include <cblas.h>
#include <math.h>
#include <stdlib.h>
#include <string.h>

#include "crowds.h"

#define WIDE_CROWDS 12
/* The false matches of fewer people tell more about these people than about their group. */
#define WIDE_PEOPLE 200
/* Times CROWDS_FMR, if every picture were so good that the gate added nothing. */
#define WIDE_EXCESS 3.5
/* Scores: the width of the step at the threshold, and of the soft maximum. */
#define WIDE_STEP 0.008f
#define WIDE_SOFT 0.2f
/* Pairs that are so far below the threshold count as none. */
#define WIDE_FAR (5 * WIDE_STEP)
/* Weights in the sum; that of the soft maximum is 1. */
#define WIDE_BY_EXCESS 0.4
#define WIDE_BY_MATES  10.0f
#define WIDE_BY_SQUARE 0.002f
/* The length of v at first, the number of steps, and the length of the first. */
#define WIDE_START  0.4f
#define WIDE_ROUNDS 200
#define WIDE_PACE   0.1f
/* A crowd with less of a margin is dropped. */
#define WIDE_LEAST 0.01f

/* Strangers who match or nearly do. */
struct wide_pair {
	uint32_t a, b;
	float above; /* the threshold */
};

struct wide_group {
	const struct group *group;
	struct wide_pair *pairs;
	size_t n, people;
	double before; /* its excess */
};

/* A number for each crowd. */
struct wide_place {
	float of[WIDE_CROWDS];
};

struct wide {
	struct crowds *crowds;
	struct wide_group *groups; /* the most crowded first */
	size_t n_groups, dim;
	/* Templates: one of each person, then those of mates, of whom firsts has the other. */
	float *rows;
	uint32_t *firsts;
	size_t people, n;
	struct wide_place *shares, *slopes; /* of each row; the latter of the sum, by its shares */
	/* WIDE_CROWDS times dim each: v, its gradient, and the running mean of that. */
	float *v, *gradient, *mean;
	float square[WIDE_CROWDS]; /* the running mean of each gradient's */
};

static float wide_product(const struct wide *w, size_t a, size_t b)
{
	float sum = 0;

	for (size_t k = 0; k < WIDE_CROWDS; k++)
		sum += w->shares[a].of[k] * w->shares[b].of[k];
	return sum;
}

/* The sum grows with the product of two rows' shares by so much. */
static void wide_charge(struct wide *w, size_t a, size_t b, float by)
{
	for (size_t k = 0; k < WIDE_CROWDS; k++) {
		w->slopes[a].of[k] += by * w->shares[b].of[k];
		w->slopes[b].of[k] += by * w->shares[a].of[k];
	}
}

/* 0 for a pair far below the threshold, 1 far above. */
static float wide_matches(const struct wide *w, const struct wide_pair *pair)
{
	const float above = pair->above - wide_product(w, pair->a, pair->b);

	return above < -WIDE_FAR ? 0 : 1 / (1 + expf(-above / WIDE_STEP));
}

static double wide_allowed(const struct wide_group *group)
{
	return CROWDS_FMR * (double)group->people * (double)(group->people - 1) / 2;
}

/* How many times as often as promised its strangers match. */
static double wide_excess(const struct wide *w, const struct wide_group *group)
{
	double matches = 0;

	for (size_t i = 0; i < group->n; i++)
		matches += (double)wide_matches(w, &group->pairs[i]);
	return matches / wide_allowed(group);
}

static void wide_charge_strangers(struct wide *w, const struct wide_group *group)
{
	const double excess = wide_excess(w, group);
	float by;

	if (excess <= WIDE_EXCESS)
		return;
	by = (float)(2 * WIDE_BY_EXCESS * log(excess / WIDE_EXCESS) /
		     (excess * wide_allowed(group)));
	for (size_t i = 0; i < group->n; i++) {
		const struct wide_pair *pair = &group->pairs[i];
		const float matches = wide_matches(w, pair);

		if (matches > 0)
			wide_charge(w, pair->a, pair->b, -by * matches * (1 - matches) / WIDE_STEP);
	}
}

static void wide_charge_mates(struct wide *w)
{
	double all = 0;

	for (size_t i = 0; i < w->people; i++)
		all += (double)expf(wide_product(w, i, i) / WIDE_SOFT);
	for (size_t i = 0; i < w->people; i++)
		wide_charge(w, i, i, expf(wide_product(w, i, i) / WIDE_SOFT) / (float)all);
	for (size_t i = w->people; i < w->n; i++)
		wide_charge(w, w->firsts[i - w->people], i,
			    WIDE_BY_MATES / (float)(w->n - w->people));
}

static void wide_place(struct wide *w)
{
	cblas_sgemm(CblasRowMajor, CblasNoTrans, CblasTrans, (int)w->n, WIDE_CROWDS, (int)w->dim, 1,
		    w->rows, (int)w->dim, w->v, (int)w->dim, 0, (float *)w->shares, WIDE_CROWDS);
	for (size_t i = 0; i < w->n; i++) {
		for (size_t k = 0; k < WIDE_CROWDS; k++)
			w->shares[i].of[k] = fmaxf(w->shares[i].of[k], 0);
	}
}

static void wide_find_gradient(struct wide *w)
{
	memset(w->slopes, 0, w->n * sizeof(*w->slopes));
	for (size_t i = 0; i < w->n_groups; i++)
		wide_charge_strangers(w, &w->groups[i]);
	wide_charge_mates(w);
	for (size_t i = 0; i < w->n; i++) {
		for (size_t k = 0; k < WIDE_CROWDS; k++)
			w->slopes[i].of[k] = w->shares[i].of[k] > 0 ? w->slopes[i].of[k] : 0;
	}
	memcpy(w->gradient, w->v, WIDE_CROWDS * w->dim * sizeof(float));
	cblas_sgemm(CblasRowMajor, CblasTrans, CblasNoTrans, WIDE_CROWDS, (int)w->dim, (int)w->n, 1,
		    (float *)w->slopes, WIDE_CROWDS, w->rows, (int)w->dim, 2 * WIDE_BY_SQUARE,
		    w->gradient, (int)w->dim);
}

/*
 * Steps get shorter. They are scaled for each v, not for each element, which would blow up those
 * that are noise. A margin is at most 1, and so is the length of v.
 */
static void wide_step(struct wide *w, unsigned round)
{
	const float pace =
		WIDE_PACE * (1 - (float)round / WIDE_ROUNDS) / (1 - powf(0.9f, (float)round + 1));
	const float of_square = 1 - powf(0.99f, (float)round + 1);
	const int dim = (int)w->dim;

	for (size_t k = 0; k < WIDE_CROWDS; k++) {
		const float *gradient = w->gradient + k * w->dim;
		float *v = w->v + k * w->dim, *mean = w->mean + k * w->dim;

		cblas_sscal(dim, 0.9f, mean, 1);
		cblas_saxpy(dim, 0.1f, gradient, 1, mean, 1);
		w->square[k] += 0.01f * (cblas_sdot(dim, gradient, 1, gradient, 1) - w->square[k]);
		cblas_saxpy(dim, -pace / (sqrtf(w->square[k] / of_square) + 1e-5f), mean, 1, v, 1);
		cblas_sscal(dim, 1 / fmaxf(cblas_snrm2(dim, v, 1), 1), v, 1);
	}
}

/* Each of the most crowded groups begins a crowd, where its false matches lie. Returns how many. */
static size_t wide_begin(struct wide *w)
{
	size_t k = 0;

	for (; k < WIDE_CROWDS && k < w->n_groups && w->groups[k].before > WIDE_EXCESS; k++) {
		const struct wide_group *group = &w->groups[k];
		float *v = w->v + k * w->dim;

		for (size_t i = 0; i < group->n; i++) {
			cblas_saxpy((int)w->dim, 1, w->rows + group->pairs[i].a * w->dim, 1, v, 1);
			cblas_saxpy((int)w->dim, 1, w->rows + group->pairs[i].b * w->dim, 1, v, 1);
		}
		cblas_sscal((int)w->dim, WIDE_START / fmaxf(cblas_snrm2((int)w->dim, v, 1), 1), v,
			    1);
	}
	return k;
}

static int wide_add_pair(struct wide_group *group, struct wide_pair pair)
{
	if (!(group->n & (group->n - 1))) {
		struct wide_pair *grown =
			reallocarray(group->pairs, 2 * group->n + 1, sizeof(pair));

		if (!grown)
			return BM_ENOMEM;
		group->pairs = grown;
	}
	group->pairs[group->n++] = pair;
	return 0;
}

static int wide_add_group(struct wide *w, const struct group *group)
{
	uint32_t members[CROWDS_MAX_MEMBERS];
	const size_t n = crowds_choose(w->crowds, group, true, CROWDS_MAX_MEMBERS, members);
	struct wide_group *to = &w->groups[w->n_groups];
	int error = 0;

	if (n < WIDE_PEOPLE)
		return 0;
	w->n_groups++;
	*to = (struct wide_group){.group = group, .people = n};
	for (size_t a = 0; a < n; a++) {
		for (size_t b = 0; !error && b < a; b++) {
			const float above = crowds_score(w->crowds, members[a], members[b]) -
					    w->crowds->threshold;

			if (above >= -WIDE_FAR)
				error = wide_add_pair(
					to, (struct wide_pair){members[a], members[b], above});
		}
	}
	to->before = wide_excess(w, to);
	return error;
}

static int wide_by_excess(const void *a, const void *b)
{
	const struct wide_group *x = a, *y = b;

	return (x->before < y->before) - (x->before > y->before)
		       ?: strcmp(x->group->name, y->group->name);
}

static void wide_copy_rows(struct wide *w)
{
	const size_t len = w->dim * sizeof(float);

	w->n = w->people;
	for (size_t i = 0; i < w->people; i++) {
		const struct crowds_person *person = &w->crowds->people[i];

		memcpy(w->rows + i * w->dim, person->template, len);
		if (!person->mate)
			continue;
		w->firsts[w->n - w->people] = (uint32_t)i;
		memcpy(w->rows + w->n++ * w->dim, person->mate, len);
	}
}

/* The descent ends a little above the limit. */
static void wide_report(const struct wide *w, bool *held)
{
	printf("Strangers in good pictures match so many times as often as promised at %.0e:\n\n"
	       "| group | people | before | with wide crowds |\n|---|--:|--:|--:|\n",
	       CROWDS_FMR);
	for (const struct wide_group *each = w->groups; each < w->groups + w->n_groups; each++) {
		const double after = wide_excess(w, each);

		printf("| %s | %zu | %.1f | %.1f |\n", each->group->name, each->people,
		       each->before, after);
		held[each->group - w->crowds->groups->list] = after <= 1.1 * WIDE_EXCESS;
	}
	putchar('\n');
}

static int wide_keep(struct wide *w)
{
	static const float reach[] = {0, 1, 0};
	int error = 0;

	for (float *v = w->v; !error && v < w->v + WIDE_CROWDS * w->dim; v += w->dim) {
		const float length = cblas_snrm2((int)w->dim, v, 1);

		if (length * length < WIDE_LEAST)
			continue;
		cblas_sscal((int)w->dim, 1 / length, v, 1);
		error = crowds_add(w->crowds, fminf(length * length, 1), reach, v, 1);
	}
	crowds_place(w->crowds);
	return error;
}

static int wide_fit(struct wide *w, bool *held)
{
	const struct groups *groups = w->crowds->groups;
	int error = 0;

	wide_copy_rows(w);
	for (size_t i = 0; !error && i < groups->n; i++)
		error = wide_add_group(w, &groups->list[i]);
	qsort(w->groups, w->n_groups, sizeof(*w->groups), wide_by_excess);
	if (error || !wide_begin(w))
		return error;
	wide_place(w);
	for (unsigned round = 0; round < WIDE_ROUNDS; round++) {
		wide_find_gradient(w);
		wide_step(w, round);
		wide_place(w);
	}
	wide_report(w, held);
	return wide_keep(w);
}

int wide_learn(struct crowds *c, bool *held)
{
	const size_t dim = c->pack.dim, rows = 2 * c->n + 1, len = WIDE_CROWDS * dim;
	struct wide w = {
		.crowds = c,
		.groups = calloc(c->groups->n + 1, sizeof(*w.groups)),
		.dim = dim,
		.rows = calloc(rows, dim * sizeof(float)),
		.firsts = calloc(rows, sizeof(*w.firsts)),
		.people = c->n,
		.shares = calloc(2 * rows, sizeof(*w.shares)),
		.v = calloc(3 * len, sizeof(float)),
	};
	int error = BM_ENOMEM;

	if (w.groups && w.rows && w.firsts && w.shares && w.v) {
		w.slopes = w.shares + rows;
		w.gradient = w.v + len;
		w.mean = w.gradient + len;
		error = wide_fit(&w, held);
	}
	for (size_t i = 0; w.groups && i < w.n_groups; i++)
		free(w.groups[i].pairs);
	free(w.groups);
	free(w.rows);
	free(w.firsts);
	free(w.shares);
	free(w.v);
	return error;
}
