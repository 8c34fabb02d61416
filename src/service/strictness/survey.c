#include "survey.h"

#include <assert.h>
#include <math.h>
#include <stdlib.h>

#include "base/clock.h"
#include "base/priority.h"
#include "face/pack/pack.h"

struct survey_sample {
	const struct pack *pack;
	size_t n, bytes;
	uint32_t people[SURVEY_MAX];
	uint64_t likeness[SURVEY_MAX];
	float recognisability[SURVEY_MAX];
	struct pack_shares shares[SURVEY_MAX];
	float templates[];
};

static int survey_sample_add(struct survey_sample *sample, struct gallery_snapshot *snapshot,
			     const struct gallery_info *gallery, uint64_t row)
{
	const struct pack *pack = sample->pack;
	float *template = sample->templates + sample->n * pack->dim;
	int error = gallery_sample_template(snapshot, gallery, row, clock_wall_ms(), template,
					    &sample->recognisability[sample->n],
					    &sample->likeness[sample->n]);

	if (error)
		return error == BM_ENOREFERENCE ? 0 : error;
	pack_place(pack, pack->axes, template, &sample->shares[sample->n]);
	sample->people[sample->n] = (uint32_t)sample->n;
	sample->n++;
	return 0;
}

int survey_sample_new(struct gallery_snapshot *snapshot, const struct gallery_info *gallery,
		      const struct pack *pack, const uint64_t *rows, size_t n,
		      struct survey_sample **out)
{
	const size_t bytes = sizeof(**out) + n * pack->dim * sizeof(float);
	struct survey_sample *sample = calloc(1, bytes);
	int error = 0;

	assert(n <= SURVEY_MAX);
	if (!sample)
		return BM_ENOMEM;
	sample->pack = pack;
	sample->bytes = bytes;
	for (size_t i = 0; !error && i < n; i++)
		error = survey_sample_add(sample, snapshot, gallery, rows[i]);
	if (error)
		survey_sample_free(sample);
	else
		*out = sample;
	return error;
}

void survey_sample_free(struct survey_sample *sample)
{
	if (sample)
		bytes_wipe(sample, sample->bytes);
	free(sample);
}

/*
 * As it is held against a threshold. Two who score like mates are one person under two names, and
 * known look-alikes are no random strangers.
 */
static float survey_score(const void *ctx, size_t a, size_t b, float cosine)
{
	const struct survey_sample *sample = ctx;
	const struct pack *pack = sample->pack;
	const float margin =
		pack_margin(pack, sample->recognisability[a], sample->recognisability[b]);
	const float score =
		pack_correct(pack, cosine, &sample->shares[a], &sample->shares[b], margin);

	/* Once for each person: decisions come first. */
	if (b == a + 1)
		priority_offer();
	if (score >= pack->band_mate || sample->likeness[a] == sample->likeness[b])
		return NAN;
	return score - margin;
}

/* A measured score is trusted only for the upper end of its rate's interval. */
static int survey_compare(const struct pack *pack, const struct accuracy_set *set,
			  const struct accuracy *found, struct survey *out)
{
	struct accuracy_point by_pack[ACCURACY_MAX_POINTS];
	float thresholds[ACCURACY_MAX_POINTS], expected;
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

int survey_measure(const struct survey_sample *sample, struct survey *out)
{
	const struct accuracy_set set = {
		.rows = sample->templates,
		.people = sample->people,
		.n = sample->n,
		.n_people = sample->n,
		.dim = sample->pack->dim,
		.adjust = survey_score,
		.ctx = sample,
		.strangers_only = true,
	};
	struct accuracy found;
	int error;

	*out = (struct survey){.measured_ms = clock_wall_ms(), .people = sample->n};
	if (sample->n < SURVEY_MIN)
		return 0;
	error = accuracy_measure(&set, &found);
	if (error)
		return error == BM_EINVAL ? 0 : error; /* all are one person */
	return survey_compare(sample->pack, &set, &found, out);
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
