#include "survey.h"

#include <assert.h>
#include <math.h>
#include <stdlib.h>

#include "base/clock.h"
#include "base/priority.h"
#include "face/pack/pack.h"

_Static_assert(ACCURACY_MAX_POINTS <= NEIGHBOURS_MAX_POINTS, "a scale has room for every target");

struct survey_sample {
	const struct pack *pack;
	struct neighbourhood *neighbourhood;
	struct neighbours_pairs *pairs; /* once it is measured */
	size_t bytes;
	uint32_t people[SURVEY_MAX];
	uint64_t likeness[SURVEY_MAX];
	float recognisability[SURVEY_MAX];
	struct pack_shares shares[SURVEY_MAX];
	_Alignas(16) float templates[];
};

struct survey_sample *survey_sample_new(const struct pack *pack, size_t room)
{
	const size_t bytes = sizeof(struct survey_sample) + room * pack->dim * sizeof(float);
	struct survey_sample *sample = calloc(1, bytes);

	assert(room <= SURVEY_MAX);
	if (!sample)
		return NULL;
	sample->pack = pack;
	sample->bytes = bytes;
	sample->neighbourhood = neighbourhood_new(pack, room);
	if (sample->neighbourhood)
		return sample;
	free(sample);
	return NULL;
}

void survey_sample_free(struct survey_sample *sample)
{
	if (!sample)
		return;
	neighbours_pairs_free(sample->pairs);
	neighbourhood_unref(sample->neighbourhood);
	bytes_discard(sample, sample->bytes);
}

void survey_sample_add(struct survey_sample *sample, const float *template, float recognisability,
		       uint64_t likeness)
{
	struct neighbours *faces = &sample->neighbourhood->sample;
	const size_t at = faces->n;

	neighbours_add(faces, template, likeness);
	memcpy(sample->templates + at * faces->dim, template, faces->dim * sizeof(float));
	sample->likeness[at] = likeness;
	sample->people[at] = (uint32_t)at;
	sample->recognisability[at] = recognisability;
}

int survey_sample_add_row(struct survey_sample *sample, struct gallery_store *store,
			  struct gallery_snapshot *snapshot, const struct gallery_info *gallery,
			  uint64_t row, int64_t now_ms)
{
	float template[PACK_MAX_DIM], recognisability;
	uint64_t likeness;
	int error = gallery_sample_template(store, gallery_snapshot_txn(snapshot), gallery, row,
					    now_ms, template, &recognisability, &likeness);

	if (!error)
		survey_sample_add(sample, template, recognisability, likeness);
	bytes_wipe(template, sizeof(template));
	return error;
}

struct neighbourhood *survey_sample_faces(struct survey_sample *sample)
{
	atomic_fetch_add(&sample->neighbourhood->refs, 1);
	return sample->neighbourhood;
}

/*
 * As it is held against a threshold. Two who score like mates are one person under two names, and
 * known look-alikes are no random strangers.
 */
static float survey_score(const void *ctx, size_t a, size_t b, float unset)
{
	const struct survey_sample *sample = ctx;
	const struct pack *pack = sample->pack;
	const float cosine = neighbours_cosine(sample->pairs, a, b);
	float margin, score;

	(void)unset;
	/* Once for each person: decisions come first. */
	if (b == a + 1)
		priority_offer();
	if (sample->likeness[a] == sample->likeness[b])
		return NAN;
	/* Most pairs are below every threshold. */
	if (cosine < pack->calibration[0].score)
		return cosine;
	margin = pack_margin(pack, sample->recognisability[a], sample->recognisability[b]);
	score = pack_correct(pack, cosine, &sample->shares[a], &sample->shares[b], margin);
	return score >= pack->band_mate ? NAN : score - margin;
}

/* The same once the neighbours have corrected it. */
static float survey_score_corrected(const void *ctx, size_t a, size_t b, float unset)
{
	const struct survey_sample *sample = ctx;
	const uint64_t *people = sample->neighbourhood->sample.people;
	const float score = survey_score(ctx, a, b, unset);

	if (people[a] == NEIGHBOURS_NOBODY || people[b] == NEIGHBOURS_NOBODY)
		return NAN;
	if (!(score >= sample->pack->calibration[0].score))
		return score;
	return fminf(score, neighbours_convert(&sample->neighbourhood->scale,
					       neighbours_pair(sample->pairs, a, b)));
}

/* A measured score is trusted only for the upper end of its rate's interval. */
static int survey_compare(const struct pack *pack, const struct accuracy_set *set,
			  const struct accuracy *found, float *thresholds, struct survey *out)
{
	struct accuracy_point by_pack[ACCURACY_MAX_POINTS];
	float expected;
	double smallest;
	size_t n = 0;
	int error;

	for (; n < found->n_points; n++) {
		const double rate = fmax(found->points[n].fmr.high, found->targets[n]);

		if (pack_threshold(pack, found->targets[n], &thresholds[n], &smallest) ||
		    pack_threshold(pack, rate, &expected, &smallest))
			break;
		out->points[n].target = found->targets[n];
		out->points[n].raise = fmaxf(found->points[n].score - expected, 0);
	}
	error = n ? accuracy_measure_at(set, thresholds, n, by_pack) : 0;
	for (; !error && out->n_points < n; out->n_points++)
		out->points[out->n_points].by_pack = by_pack[out->n_points].fmr;
	return error;
}

/* Measures the neighbourhood's scale. It has no points if too few of the people are different. */
static int survey_scale(struct survey_sample *sample, const struct survey *survey,
			const float *thresholds)
{
	struct neighbourhood *one = sample->neighbourhood;
	struct neighbours_scale *scale = &one->scale;

	if (neighbours_count(&one->sample) < SURVEY_MIN)
		return 0;
	for (size_t i = 0; i < survey->n_points; i++) {
		/* All rates beyond the pack's laxest have its threshold. */
		if (survey->points[i].target <= sample->pack->calibration[0].fmr * (1 + 1e-9))
			scale->points[scale->n++] = (struct neighbours_point){
				.rate = survey->points[i].target, .threshold = thresholds[i]};
	}
	return neighbours_measure(sample->pairs, scale);
}

static int survey_correct(struct survey_sample *sample, struct accuracy_set set,
			  const float *thresholds, struct survey *out,
			  struct neighbourhood **neighbourhood)
{
	struct accuracy_point corrected[ACCURACY_MAX_POINTS];
	int error = survey_scale(sample, out, thresholds);

	if (error || !sample->neighbourhood->scale.n)
		return error;
	set.adjust = survey_score_corrected;
	error = accuracy_measure_at(&set, thresholds, out->n_points, corrected);
	if (error)
		return error;
	for (size_t i = 0; i < out->n_points; i++)
		out->points[i].corrected = corrected[i].fmr;
	*neighbourhood = survey_sample_faces(sample);
	return 0;
}

int survey_measure(struct survey_sample *sample, struct survey *out,
		   struct neighbourhood **neighbourhood)
{
	struct neighbours *faces = &sample->neighbourhood->sample;
	const struct pack *pack = sample->pack;
	const struct accuracy_set set = {
		.people = sample->people,
		.n = faces->n,
		.n_people = faces->n,
		.adjust = survey_score,
		.ctx = sample,
		.strangers_only = true,
	};
	float thresholds[ACCURACY_MAX_POINTS];
	struct accuracy found;
	int error;

	*out = (struct survey){.measured_ms = clock_wall_ms(), .people = faces->n};
	if (faces->n < SURVEY_MIN)
		return 0;
	for (size_t i = 0; i < faces->n; i++)
		pack_place(pack, pack->axes, sample->templates + i * faces->dim,
			   &sample->shares[i]);
	error = neighbours_pairs_new(faces, sample->templates, &sample->pairs);
	if (!error)
		error = accuracy_measure(&set, &found);
	if (error)
		return error == BM_EINVAL ? 0 : error; /* all are one person */
	error = survey_compare(pack, &set, &found, thresholds, out);
	if (error || !out->n_points || !neighbourhood)
		return error;
	return survey_correct(sample, set, thresholds, out, neighbourhood);
}

float survey_raise(const struct survey *survey, double fmr)
{
	size_t at = 0;

	assert(survey->n_points);
	while (at + 1 < survey->n_points && survey->points[at].target > fmr)
		at++;
	if (at && survey->points[at].target < fmr)
		return fmaxf(survey->points[at - 1].raise, survey->points[at].raise);
	return survey->points[at].raise;
}
