/*
 * Scores that mean the same for everybody. A network leaves some faces less room than others, and
 * strangers among them score higher. A crowd is such a region; what two templates both have of it
 * is taken off their score.
 */
#include <assert.h>
#include <math.h>

#include "loading.h"
#include "match/score/score.h"

/* 0 outside of a crowd, 1 from its middle on. fma has one result on every machine. */
static float crowd_share(const struct pack_crowd *crowd, const float *along)
{
	const float *weight = crowd->weights;
	double share = (double)*weight++;

	for (size_t i = 0; i < crowd->n_axes; i++, weight += 2) {
		const double reach = (double)along[i];

		share = fma(reach, fma(reach, (double)weight[1], (double)weight[0]), share);
	}
	return (float)fmin(fmax(share, 0), 1);
}

void pack_place(const struct pack *pack, const float *axes, const float *embedding,
		struct pack_shares *out)
{
	float reach[PACK_MAX_AXES];
	const float *along = reach;

	*out = (struct pack_shares){0};
	if (!pack->n_crowds)
		return;
	score_kernel()->scan(axes, pack->n_axes, embedding, 1, pack->dim, reach);
	for (size_t i = 0; i < pack->n_crowds; along += pack->crowds[i++].n_axes)
		out->of[i] = crowd_share(&pack->crowds[i], along);
}

float pack_correct(const struct pack *pack, float cosine, const struct pack_shares *a,
		   const struct pack_shares *b, float margin)
{
	float score = cosine;

	for (size_t i = 0; i < pack->n_crowds; i++)
		score = fmaf(-pack->crowds[i].margin, a->of[i] * b->of[i], score);
	return fminf(score + margin, cosine);
}

bool pack_is_crowded(const struct pack *pack, const struct pack_shares *place)
{
	for (size_t i = 0; i < pack->n_crowds; i++) {
		if (place->of[i] > 0)
			return true;
	}
	return false;
}

float pack_score(const struct pack *pack, const float *a, const float *b, float margin)
{
	struct pack_shares shares[2];

	pack_place(pack, pack->axes, a, &shares[0]);
	pack_place(pack, pack->axes, b, &shares[1]);
	return pack_correct(pack, score_dot(a, b, pack->dim), &shares[0], &shares[1], margin);
}
