/* The corrected score of two faces. */
#include "neighbours.h"

#include <assert.h>
#include <math.h>
#include <string.h>

#include "base/bytes.h"
#include "match/score/score.h"

/* Templates that are scored at once. */
#define NEIGHBOURS_BLOCK 256

/* The neighbours of one face so far, the nearest first: their cosines with it and with the other.
 */
struct nearest {
	float own[NEIGHBOURS_K], other[NEIGHBOURS_K];
	size_t n;
};

static void neighbours_offer(struct nearest *nearest, float own, float other)
{
	size_t at = nearest->n;

	if (at < NEIGHBOURS_K)
		nearest->n++;
	else if (own <= nearest->own[--at])
		return;
	for (; at && nearest->own[at - 1] < own; at--) {
		nearest->own[at] = nearest->own[at - 1];
		nearest->other[at] = nearest->other[at - 1];
	}
	nearest->own[at] = own;
	nearest->other[at] = other;
}

/* How well the other face fits these neighbours. */
static float neighbours_fit(const struct nearest *nearest)
{
	float sum = 0;

	for (size_t i = 0; i < nearest->n; i++)
		sum += nearest->other[i];
	return sum / NEIGHBOURS_K;
}

float neighbours_score(const struct neighbours *sample, const struct neighbours_face *a,
		       const struct neighbours_face *b)
{
	_Alignas(64) float both[2 * NEIGHBOURS_MAX_DIM];
	float cosines[2 * NEIGHBOURS_BLOCK];
	struct nearest of_a = {0}, of_b = {0};
	const size_t dim = sample->dim;

	assert(dim <= NEIGHBOURS_MAX_DIM);
	memcpy(both, a->template, dim * sizeof(float));
	memcpy(both + dim, b->template, dim * sizeof(float));
	for (size_t first = 0; first < sample->n; first += NEIGHBOURS_BLOCK) {
		const size_t left = sample->n - first;
		const size_t n = left < NEIGHBOURS_BLOCK ? left : NEIGHBOURS_BLOCK;

		score_kernel()->scan(sample->templates + first * dim, n, both, 2, dim, cosines);
		for (size_t i = 0; i < n; i++) {
			const uint64_t person = sample->people[first + i];
			const float with_a = cosines[i], with_b = cosines[n + i];

			if (person == NEIGHBOURS_NOBODY || person == a->person ||
			    person == b->person || with_a >= sample->alike ||
			    with_b >= sample->alike)
				continue;
			neighbours_offer(&of_a, with_a, with_b);
			neighbours_offer(&of_b, with_b, with_a);
		}
	}
	bytes_wipe(both, 2 * dim * sizeof(float));
	return fmaf(-NEIGHBOURS_WEIGHT / 2, neighbours_fit(&of_a) + neighbours_fit(&of_b),
		    score_dot(a->template, b->template, dim));
}

size_t neighbours_count(const struct neighbours *sample)
{
	size_t n = 0;

	for (size_t i = 0; i < sample->n; i++)
		n += sample->people[i] != NEIGHBOURS_NOBODY;
	return n;
}
