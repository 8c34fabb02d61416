#include "closest.h"

#include <math.h>

#include "growth.h"

/* Pairs are listed for the targets up to this one, even if no purpose has such a target yet. */
#define CLOSEST_LEAST_FPIR 0.05
/* Some further pairs are listed, since they set the threshold once closer ones are settled. */
#define CLOSEST_FURTHER 10

int closest_prepare(struct service_call *call, Biomatch__Node__V1__Measurement *all)
{
	Biomatch__Node__V1__MeasuredPair **room = call_alloc(call, CLOSEST_MAX * sizeof(*room));

	if (!room)
		return BM_ENOMEM;
	if (all->n_closest > CLOSEST_MAX)
		all->n_closest = CLOSEST_MAX;
	for (size_t i = 0; i < all->n_closest; i++)
		room[i] = all->closest[i];
	all->closest = room;
	return 0;
}

static Biomatch__Node__V1__MeasuredPair *closest_copy(struct service_call *call,
						      Biomatch__Node__V1__MeasuredPair pair)
{
	char **texts[] = {&pair.subject, &pair.encounter, &pair.other, &pair.other_encounter};
	Biomatch__Node__V1__MeasuredPair *copy = call_alloc(call, sizeof(*copy));

	for (size_t i = 0; i < sizeof(texts) / sizeof(texts[0]); i++) {
		*texts[i] = arena_strndup(&call->arena, *texts[i], strlen(*texts[i]));
		if (!*texts[i])
			return NULL;
	}
	if (copy)
		*copy = pair;
	return copy;
}

/* Returns the place of the same two subjects, else the first free place, else the last one. */
static size_t closest_find_place(const Biomatch__Node__V1__Measurement *all,
				 const Biomatch__Node__V1__MeasuredPair *pair)
{
	for (size_t i = 0; i < all->n_closest; i++) {
		if (!strcmp(all->closest[i]->subject, pair->other) &&
		    !strcmp(all->closest[i]->other, pair->subject))
			return i;
	}
	return all->n_closest < CLOSEST_MAX ? all->n_closest : CLOSEST_MAX - 1;
}

int closest_add(struct service_call *call, Biomatch__Node__V1__Measurement *all,
		const Biomatch__Node__V1__MeasuredPair *pair)
{
	size_t at = closest_find_place(all, pair);
	Biomatch__Node__V1__MeasuredPair *copy;

	if (at < all->n_closest && all->closest[at]->score >= pair->score)
		return 0;
	copy = closest_copy(call, *pair);
	if (!copy)
		return BM_ENOMEM;
	if (at == all->n_closest)
		all->n_closest++;
	for (; at && all->closest[at - 1]->score < pair->score; at--)
		all->closest[at] = all->closest[at - 1];
	all->closest[at] = copy;
	return 0;
}

int closest_drop_erased(struct service_call *call, struct gallery_snapshot *snapshot,
			const struct gallery_info *gallery, Biomatch__Node__V1__Measurement *all)
{
	float *face = call_alloc(call, gallery->dim * sizeof(*face));
	struct gallery_encounter facts;
	size_t kept = 0;

	if (!face)
		return BM_ENOMEM;
	for (size_t i = 0; i < all->n_closest; i++) {
		Biomatch__Node__V1__MeasuredPair *pair = all->closest[i];
		int error = gallery_template(snapshot, gallery, pair->subject, pair->encounter,
					     face, &facts);

		if (!error)
			error = gallery_template(snapshot, gallery, pair->other,
						 pair->other_encounter, face, &facts);
		if (!error)
			all->closest[kept++] = pair;
		else if (error != BM_ENOREFERENCE && error != BM_ENOENCOUNTER &&
			 error != BM_EEXPIRED)
			return error;
	}
	all->n_closest = kept;
	return 0;
}

static double closest_largest_target(const struct policy *policy, const char *gallery)
{
	double largest = CLOSEST_LEAST_FPIR;
	const struct policy_purpose *purpose = NULL;

	while ((purpose = growth_next_user(policy, gallery, purpose)))
		largest = fmax(largest, purpose->target_fpir);
	return largest;
}

/* A threshold is the next number above the score that sets it. */
static bool closest_raises(float score, float threshold)
{
	return nextafterf(score, 2) >= threshold;
}

/* Returns the smallest measured target whose threshold the score raises, or 0 for none. */
static double closest_smallest_target(const Biomatch__V1__MeasureGalleryResponse *out, float score)
{
	double target = 0;

	for (size_t i = 0; i < out->n_points && out->points[i]->fpir; i++) {
		if (closest_raises(score, out->points[i]->threshold))
			target = out->points[i]->target_fpir;
	}
	return target;
}

static int closest_report_pair(struct service_call *call,
			       const Biomatch__Node__V1__MeasuredPair *from,
			       Biomatch__V1__MeasureGalleryResponse *out, struct outcome *outcome)
{
	Biomatch__V1__ThresholdPair *to =
		call_message(call, &biomatch__v1__threshold_pair__descriptor);
	const char *gallery = call->request.galleries[0];

	if (!to)
		return BM_ENOMEM;
	to->subject_id = from->subject;
	to->encounter_id = from->encounter;
	to->other_id = from->other;
	to->other_encounter_id = from->other_encounter;
	/* Exact scores would help to rebuild a template. */
	to->score = round(100 * (double)from->score) / 100;
	to->target_fpir = closest_smallest_target(out, from->score);
	out->threshold_pairs[out->n_threshold_pairs++] = to;
	outcome->scores[outcome->n_scores++] =
		(struct outcome_score){gallery, from->subject, from->score, 0};
	outcome->scores[outcome->n_scores++] =
		(struct outcome_score){gallery, from->other, from->score, 0};
	return 0;
}

int closest_report(struct service_call *call, Biomatch__Node__V1__Measurement *all,
		   Biomatch__V1__MeasureGalleryResponse *out, struct outcome *outcome)
{
	const struct accuracy_strangers strangers = measurement_strangers(all);
	const double target = fmin(closest_largest_target(call->policy->policy, all->gallery),
				   out->points[0]->target_fpir);
	size_t further = 0;
	float lowest;
	int error;

	out->threshold_pairs = call_alloc(call, CLOSEST_MAX * sizeof(*out->threshold_pairs));
	if (!out->threshold_pairs)
		return BM_ENOMEM;
	error = accuracy_search_threshold(&strangers, target, &lowest);
	for (size_t i = 0; !error && i < all->n_closest; i++) {
		const float score = all->closest[i]->score;

		further += !closest_raises(score, lowest);
		if (further <= CLOSEST_FURTHER && closest_smallest_target(out, score) > 0)
			error = closest_report_pair(call, all->closest[i], out, outcome);
	}
	all->n_closest = 0;
	return error;
}
