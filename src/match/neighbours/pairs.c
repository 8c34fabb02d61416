/* All pairs of a sample, and the scale that is measured on them. */
#include <math.h>
#include <stdbool.h>
#include <stdlib.h>

#include "base/priority.h"
#include "match/product/product.h"
#include "match/score/score.h"
#include "neighbours.h"

/* A cosine of 1, as it is stored. */
#define PAIRS_ONE PRODUCT_SAMPLE_STEPS
/* The side of a square of pairs that are scored at once. */
#define PAIRS_TILE PRODUCT_ROWS
/* A histogram of corrected scores, from -PAIRS_REACH to PAIRS_REACH. */
#define PAIRS_REACH 2.5f
#define PAIRS_STEPS 5000
#define PAIRS_BINS  25000
/* Fewer pairs above a threshold than this are chance, not a measurement. */
#define PAIRS_LEAST 30
/* The scale is never extrapolated more steeply than this, nor less steeply than 1. */
#define PAIRS_STEEPEST 2

/* The neighbours of a template, the nearest first. The last stands in for the pair's other side. */
struct pairs_nearest {
	uint32_t at[NEIGHBOURS_K + 1];
	int16_t cosines[NEIGHBOURS_K + 1];
};

struct neighbours_pairs {
	const struct neighbours *sample;
	size_t people;
	int16_t *cosines; /* n x n */
	struct pairs_nearest *nearest;
};

static int16_t pairs_cut(float cosine)
{
	return (int16_t)(cosine * PAIRS_ONE);
}

/* Works like the scan of a kernel, but keeps each estimate that is cut as its exact score is. */
static void pairs_estimate(const float *rows, size_t n, const float *probes, size_t m, size_t dim,
			   float *out)
{
	const float *estimates = product_tile(rows, n, probes, m), error = product_error(dim);

	for (size_t i = 0; i < m * n; i++) {
		out[i] = estimates[i];
		if (pairs_cut(out[i] - error) != pairs_cut(out[i] + error))
			out[i] = score_dot(rows + i % n * dim, probes + i / n * dim, dim);
	}
}

static void pairs_score_tile(struct neighbours_pairs *pairs, const float *templates, size_t top,
			     size_t left, bool by_product)
{
	const size_t all = pairs->sample->n, dim = pairs->sample->dim;
	const size_t m = all - top < PAIRS_TILE ? all - top : PAIRS_TILE;
	const size_t n = all - left < PAIRS_TILE ? all - left : PAIRS_TILE;
	const float *rows = templates + left * dim, *probes = templates + top * dim;
	float scores[PAIRS_TILE * PAIRS_TILE];

	if (by_product)
		pairs_estimate(rows, n, probes, m, dim, scores);
	else
		score_kernel()->scan(rows, n, probes, m, dim, scores);
	for (size_t b = left; b < left + n; b++) {
		for (size_t a = top; a < top + m; a++)
			pairs->cosines[a * all + b] = pairs->cosines[b * all + a] =
				pairs_cut(scores[(a - top) * n + b - left]);
	}
}

static void pairs_score_all(struct neighbours_pairs *pairs, const float *templates)
{
	const bool by_product = product_begin(PRODUCT_SAMPLE, pairs->sample->dim);

	for (size_t top = 0; top < pairs->sample->n; top += PAIRS_TILE) {
		for (size_t left = top; left < pairs->sample->n; left += PAIRS_TILE) {
			pairs_score_tile(pairs, templates, top, left, by_product);
			priority_offer();
		}
	}
	if (by_product)
		product_end();
}

/* The first template of the same person. */
static uint32_t pairs_root(uint32_t *parents, uint32_t at)
{
	while (parents[at] != at)
		at = parents[at] = parents[parents[at]];
	return at;
}

/* Two unlike pictures of a person are known for that by a third one that is like both. */
static int pairs_leave_out_copies(const struct neighbours_pairs *pairs, uint64_t *people)
{
	const size_t n = pairs->sample->n;
	const int alike = (int)(pairs->sample->alike * PAIRS_ONE);
	uint32_t *parents = malloc(n * sizeof(*parents));

	if (!parents)
		return BM_ENOMEM;
	for (uint32_t b = 0; b < n; b++) {
		parents[b] = b;
		for (uint32_t a = 0; a < b; a++) {
			uint32_t one, other;

			if (pairs->cosines[b * n + a] < alike && people[a] != people[b])
				continue;
			one = pairs_root(parents, a);
			other = pairs_root(parents, b);
			parents[one > other ? one : other] = one > other ? other : one;
		}
	}
	for (uint32_t i = 0; i < n; i++) {
		if (parents[i] != i)
			people[i] = NEIGHBOURS_NOBODY;
	}
	free(parents);
	return 0;
}

static void pairs_find_nearest(struct neighbours_pairs *pairs, size_t a)
{
	const struct neighbours *sample = pairs->sample;
	const int16_t *cosines = pairs->cosines + a * sample->n;
	uint32_t *nearest = pairs->nearest[a].at;
	size_t found = 0;

	for (uint32_t b = 0; b < sample->n; b++) {
		size_t at = found;

		if (b == a || sample->people[b] == NEIGHBOURS_NOBODY)
			continue;
		if (found <= NEIGHBOURS_K)
			found++;
		else if (cosines[b] <= cosines[nearest[--at]])
			continue;
		for (; at && cosines[nearest[at - 1]] < cosines[b]; at--)
			nearest[at] = nearest[at - 1];
		nearest[at] = b;
	}
	for (size_t i = 0; i < found; i++)
		pairs->nearest[a].cosines[i] = cosines[nearest[i]];
}

int neighbours_pairs_new(struct neighbours *sample, const float *templates,
			 struct neighbours_pairs **out)
{
	struct neighbours_pairs *pairs = calloc(1, sizeof(*pairs));
	int error = BM_ENOMEM;

	if (!pairs)
		return error;
	pairs->sample = sample;
	pairs->cosines = calloc(sample->n * sample->n, sizeof(*pairs->cosines));
	pairs->nearest = calloc(sample->n, sizeof(*pairs->nearest));
	if (pairs->cosines && pairs->nearest) {
		pairs_score_all(pairs, templates);
		error = pairs_leave_out_copies(pairs, sample->people);
	}
	if (error) {
		neighbours_pairs_free(pairs);
		return error;
	}
	pairs->people = neighbours_count(sample);
	for (size_t a = 0; a < sample->n; a++)
		pairs_find_nearest(pairs, a);
	*out = pairs;
	return 0;
}

void neighbours_pairs_free(struct neighbours_pairs *pairs)
{
	if (!pairs)
		return;
	free(pairs->nearest);
	free(pairs->cosines);
	free(pairs);
}

float neighbours_cosine(const struct neighbours_pairs *pairs, size_t a, size_t b)
{
	return (float)pairs->cosines[a * pairs->sample->n + b] / PAIRS_ONE;
}

float neighbours_pair(const struct neighbours_pairs *pairs, size_t a, size_t b)
{
	const struct neighbours *sample = pairs->sample;
	const struct pairs_nearest *of_a = &pairs->nearest[a], *of_b = &pairs->nearest[b];
	const int16_t *with_a = pairs->cosines + a * sample->n;
	const float all = 2 * NEIGHBOURS_K * PAIRS_ONE;
	int density = 0, fit = 0;

	if (sample->people[a] == NEIGHBOURS_NOBODY || sample->people[b] == NEIGHBOURS_NOBODY)
		return NAN;
	for (size_t i = 0; i < NEIGHBOURS_K; i++) {
		const size_t near_a = of_a->at[i] == b ? NEIGHBOURS_K : i;
		const size_t near_b = of_b->at[i] == a ? NEIGHBOURS_K : i;

		density += of_a->cosines[near_a] + of_b->cosines[near_b];
		fit += pairs->cosines[of_a->at[near_a] * sample->n + b] + with_a[of_b->at[near_b]];
	}
	return neighbours_correct(neighbours_cosine(pairs, a, b), (float)density / all,
				  (float)fit / all);
}

static void pairs_count(const struct neighbours_pairs *pairs, uint32_t counts[PAIRS_BINS])
{
	for (size_t a = 0; a < pairs->sample->n; a++) {
		for (size_t b = a + 1; b < pairs->sample->n; b++) {
			const float bin =
				(neighbours_pair(pairs, a, b) + PAIRS_REACH) * PAIRS_STEPS;

			if (bin >= 0 && bin < PAIRS_BINS)
				counts[(size_t)bin]++;
		}
		priority_offer();
	}
}

/*
 * The highest scores of a sample are those of people who are in it twice with unlike pictures, and
 * of relatives. Their number grows with the people, so a point rests on more pairs than that.
 */
static size_t pairs_find_points(const uint32_t counts[PAIRS_BINS], double people,
				struct neighbours_scale *scale)
{
	const double all = people * (people - 1) / 2, least = fmax(PAIRS_LEAST, people / 4);
	size_t n = 0, bin = 0;
	double above = all;

	for (; n < scale->n && scale->points[n].rate * all >= least; n++) {
		const size_t before = bin;

		while (bin < PAIRS_BINS && above > scale->points[n].rate * all)
			above -= counts[bin++];
		if (bin == before)
			break;
		scale->points[n].corrected = (float)bin / PAIRS_STEPS - PAIRS_REACH;
	}
	return n;
}

int neighbours_measure(const struct neighbours_pairs *pairs, struct neighbours_scale *scale)
{
	uint32_t *counts = calloc(PAIRS_BINS, sizeof(*counts));
	size_t n = 0;

	if (!counts)
		return BM_ENOMEM;
	if (pairs->people > NEIGHBOURS_K + 1) {
		pairs_count(pairs, counts);
		n = pairs_find_points(counts, (double)pairs->people, scale);
	}
	scale->n = n < 2 ? 0 : n;
	free(counts);
	return 0;
}

static float pairs_slope(const struct neighbours_point *from, const struct neighbours_point *to)
{
	return (to->threshold - from->threshold) / (to->corrected - from->corrected);
}

float neighbours_convert(const struct neighbours_scale *scale, float corrected)
{
	const struct neighbours_point *from = scale->points, *last = from + scale->n - 1;
	float slope = fminf(fmaxf(pairs_slope(from, last), 1), PAIRS_STEEPEST);

	while (from < last && corrected >= from[1].corrected)
		from++;
	if (from < last && corrected >= from->corrected)
		slope = pairs_slope(from, from + 1);
	return fmaf(corrected - from->corrected, slope, from->threshold);
}
