/* What is left of a photograph's template beside the person who brought it. */
#include <math.h>

#include "match/score/score.h"
#include "pack.h"

/*
 * The part of the capture that is taken out. Partners in a morph are chosen to look alike, so
 * taking all of it would take some of the partner, too.
 */
#define REMAINDER_TAKEN 0.7f
/*
 * The power of the deviation that a threshold follows. With 1, everybody would be referred equally
 * often. The threshold that finds most morphs for the same total moves about two thirds as far.
 */
#define REMAINDER_FOLLOWS 0.7f

void pack_remainder(const struct pack *pack, const float *photograph, const float *capture,
		    float *out)
{
	const float along = REMAINDER_TAKEN * score_dot(photograph, capture, pack->dim);
	float length;

	for (size_t i = 0; i < pack->dim; i++)
		out[i] = fmaf(-along, capture[i], photograph[i]);
	/* Both are unit vectors, so this is at least 1 - REMAINDER_TAKEN. */
	length = sqrtf(score_dot(out, out, pack->dim));
	for (size_t i = 0; i < pack->dim; i++)
		out[i] /= length;
}

float pack_remainder_adapt(const struct pack *pack, float threshold, float mean, float deviation)
{
	const struct pack_remainders *usual = &pack->remainders;

	if (!usual->n)
		return threshold;
	return mean +
	       (threshold - usual->mean) * powf(deviation / usual->deviation, REMAINDER_FOLLOWS);
}
