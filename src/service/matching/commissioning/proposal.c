#include "proposal.h"

#include <math.h>
#include <stdlib.h>
#include <string.h>

#include "base/ascending.h"

/* A score counts as at least this far from 0 and 1, so that its log odds are finite. */
#define PROPOSAL_SUREST 1e-6
/* The distance of the threshold from the median, and the target for which it holds unscaled. */
#define PROPOSAL_DEVIATIONS     3.0f
#define PROPOSAL_LEAST_DISTANCE 4.0f
#define PROPOSAL_USUAL_TARGET   0.01
/* The standard deviation of a normal distribution, in median absolute deviations. */
#define PROPOSAL_MAD_TO_DEVIATION 1.4826f
/* After a shift, this many people in a row are this far on one side of the former median. */
#define SHIFT_PEOPLE 12
#define SHIFT_ODDS   0.5f

size_t score_ring_find(const struct score_ring *ring, uint32_t ticket)
{
	size_t at = 0;

	while (at < ring->n && ring->tickets[at] != ticket)
		at++;
	return at;
}

void score_ring_add(struct score_ring *ring, uint32_t ticket, float odds)
{
	size_t at = score_ring_find(ring, ticket);

	if (at == SCORE_RING_LEN)
		at = 0;
	if (at < ring->n) {
		const size_t later = --ring->n - at;

		memmove(ring->tickets + at, ring->tickets + at + 1, later * sizeof(*ring->tickets));
		memmove(ring->odds + at, ring->odds + at + 1, later * sizeof(*ring->odds));
	}
	ring->tickets[ring->n] = ticket;
	ring->odds[ring->n++] = odds;
}

void score_ring_merge(struct score_ring *ring, const struct score_ring *from, size_t n)
{
	for (size_t i = n < from->n ? from->n - n : 0; i < from->n; i++)
		score_ring_add(ring, from->tickets[i], from->odds[i]);
}

bool score_ring_has_shifted(const struct score_ring *before, const struct score_ring *since)
{
	struct score_ring sorted = *before;
	size_t above = 0, below = 0;
	float median;

	if (!before->n || since->n < SHIFT_PEOPLE)
		return false;
	median = proposal_median(sorted.odds, sorted.n);
	for (size_t i = since->n - SHIFT_PEOPLE; i < since->n; i++) {
		above += since->odds[i] > median + SHIFT_ODDS;
		below += since->odds[i] < median - SHIFT_ODDS;
	}
	return above == SHIFT_PEOPLE || below == SHIFT_PEOPLE;
}

float proposal_odds(float score)
{
	const double share = fmin(fmax((double)score, PROPOSAL_SUREST), 1 - PROPOSAL_SUREST);

	return (float)log(share / (1 - share));
}

float proposal_score(float odds)
{
	return (float)(1 / (1 + exp(-(double)odds)));
}

float proposal_median(float *odds, size_t n)
{
	qsort(odds, n, sizeof(*odds), ascending_float);
	return (odds[(n - 1) / 2] + odds[n / 2]) / 2;
}

/* Returns the k-th smallest distance from the median, from 0. The nearest values are adjacent. */
static float proposal_nearest(const float *sorted, size_t n, float median, size_t k)
{
	float least = INFINITY;

	for (size_t i = 0; i + k < n; i++)
		least = fminf(least, fmaxf(median - sorted[i], sorted[i + k] - median));
	return least;
}

static float proposal_distance(const float *sorted, size_t n, float median)
{
	const float low = proposal_nearest(sorted, n, median, (n - 1) / 2);
	const float high = proposal_nearest(sorted, n, median, n / 2);
	const float deviation = PROPOSAL_MAD_TO_DEVIATION * (low + high) / 2;

	return fmaxf(PROPOSAL_DEVIATIONS * deviation, PROPOSAL_LEAST_DISTANCE);
}

/* Returns the z that a standard normal variable exceeds with this probability, by bisection. */
static double proposal_quantile(double share)
{
	double z = 0;

	for (int bit = 2; bit > -20; bit--) {
		const double next = z + ldexp(1, bit);

		if (erfc(next * M_SQRT1_2) / 2 > share)
			z = next;
	}
	return z;
}

float proposal_threshold(float *odds, size_t n, double bpcer, float usual)
{
	const double scale = proposal_quantile(bpcer) / proposal_quantile(PROPOSAL_USUAL_TARGET);
	float median = proposal_median(odds, n);

	for (; *odds < median - PROPOSAL_LEAST_DISTANCE; n--)
		odds++;
	median = proposal_median(odds, n);
	return fmaxf(median - (float)scale * proposal_distance(odds, n, median),
		     fminf(median - (float)scale * PROPOSAL_LEAST_DISTANCE, usual));
}
