#include "neighbourhood.h"

#include <math.h>
#include <stdio.h>

#include "service/matching/strictness/populations.h"

void neighbourhoods_open(struct neighbourhoods *out, const struct terms *terms, const char *gallery,
			 struct strictness *how)
{
	*out = (struct neighbourhoods){.pack = how->pack};
	if (terms->purpose->without_neighbours)
		return;
	populations_find_neighbourhoods(terms, gallery, out);
	for (size_t i = 0; i < out->n; i++) {
		const size_t len = strlen(how->sample_id);

		if (!strstr(how->sample_id, out->of[i]->id))
			snprintf(how->sample_id + len, sizeof(how->sample_id) - len, "%s%s",
				 len ? " " : "", out->of[i]->id);
	}
}

void neighbourhoods_open_call(struct neighbourhoods *out, const struct service_call *call)
{
	const struct terms terms = {.service = call->service, .purpose = call->purpose};
	struct strictness unnamed = {.pack = call->pack};

	neighbourhoods_open(out, &terms, call->request.galleries[0], &unnamed);
}

void neighbourhoods_close(struct neighbourhoods *all)
{
	while (all->n)
		neighbourhood_unref(all->of[--all->n]);
}

/* A score below every threshold needs no correction, and neither does one like that of mates. */
static bool neighbourhoods_concern(const struct neighbourhoods *all, float score)
{
	return all->n && score >= all->pack->calibration[0].score && score < all->pack->band_mate;
}

float neighbourhoods_deduct(const struct neighbourhoods *all, float score,
			    const struct neighbours_face *probe,
			    const struct neighbours_face *reference)
{
	float least = score;

	for (size_t i = 0; i < all->n && neighbourhoods_concern(all, score); i++) {
		const struct neighbourhood *one = all->of[i];
		const float corrected = neighbours_score(&one->sample, probe, reference);

		least = fminf(least, neighbours_convert(&one->scale, corrected));
	}
	return score - least;
}

int neighbourhoods_deduct_row(const struct neighbourhoods *all,
			      const struct neighbourhoods_probe *probe, uint64_t row, float score,
			      float *out)
{
	float template[PACK_MAX_DIM], recognisability;
	struct neighbours_face face = {.template = probe->template};
	struct neighbours_face reference = {.template = template};
	int error = 0;

	*out = 0;
	if (!neighbourhoods_concern(all, score))
		return 0;
	if (probe->subject)
		error = gallery_sample_likeness(probe->store, probe->txn, probe->gallery,
						probe->subject, &face.person);
	if (!error)
		error = gallery_sample_template(probe->store, probe->txn, probe->gallery, row,
						probe->now_ms, template, &recognisability,
						&reference.person);
	if (!error)
		*out = neighbourhoods_deduct(all, score, &face, &reference);
	bytes_wipe(template, sizeof(template));
	return error;
}
