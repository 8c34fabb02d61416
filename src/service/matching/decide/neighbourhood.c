#include "neighbourhood.h"

#include <math.h>
#include <stdio.h>
#include <stdlib.h>

#include "service/core/feature.h"

_Static_assert(PACK_MAX_DIM <= NEIGHBOURS_MAX_DIM, "any pack's templates can be corrected");

static struct neighbourhood *neighbourhood_alloc(size_t dim, size_t room)
{
	struct neighbourhood *one = calloc(1, sizeof(*one));

	if (!one)
		return NULL;
	atomic_init(&one->refs, 1);
	one->sample.dim = dim;
	one->sample.codes = calloc(room + 1, dim);
	one->sample.steps = calloc(room + 1, sizeof(*one->sample.steps));
	one->sample.people = calloc(room + 1, sizeof(*one->sample.people));
	if (one->sample.codes && one->sample.steps && one->sample.people)
		return one;
	neighbourhood_unref(one);
	return NULL;
}

struct neighbourhood *neighbourhood_new(const struct pack *pack, size_t room)
{
	struct neighbourhood *one = neighbourhood_alloc(pack->dim, room);

	/* Halfway from the strictest threshold to the median of mates. */
	if (one)
		one->sample.alike =
			(pack->calibration[pack->calibration_len - 1].score + pack->band_mate) / 2;
	return one;
}

struct neighbourhood *neighbourhood_copy(const struct neighbourhood *from)
{
	const struct neighbours *sample = &from->sample;
	struct neighbourhood *one = neighbourhood_alloc(sample->dim, sample->n);

	if (!one)
		return NULL;
	strcpy(one->id, from->id);
	one->scale = from->scale;
	one->sample.n = sample->n;
	one->sample.alike = sample->alike;
	memcpy(one->sample.codes, sample->codes, sample->n * sample->dim);
	memcpy(one->sample.steps, sample->steps, sample->n * sizeof(*sample->steps));
	memcpy(one->sample.people, sample->people, sample->n * sizeof(*sample->people));
	return one;
}

void neighbourhood_unref(struct neighbourhood *one)
{
	if (!one || atomic_fetch_sub(&one->refs, 1) != 1)
		return;
	if (one->sample.n)
		bytes_wipe(one->sample.codes, one->sample.n * one->sample.dim);
	free(one->sample.codes);
	free(one->sample.steps);
	free(one->sample.people);
	free(one);
}

/* The largest first, in the same order on every node. */
static bool neighbourhood_precedes(const struct neighbourhood *a, const struct neighbourhood *b)
{
	return a->sample.n != b->sample.n ? a->sample.n > b->sample.n : strcmp(a->id, b->id) < 0;
}

void neighbourhoods_add(struct neighbourhoods *all, struct neighbourhood *one)
{
	size_t at = all->n;

	if (at < STRICTNESS_SAMPLES)
		all->n++;
	else if (neighbourhood_precedes(one, all->of[--at]))
		neighbourhood_unref(all->of[at]);
	else
		return;
	for (; at && neighbourhood_precedes(one, all->of[at - 1]); at--)
		all->of[at] = all->of[at - 1];
	atomic_fetch_add(&one->refs, 1);
	all->of[at] = one;
}

void neighbourhoods_open(struct neighbourhoods *out, const struct terms *terms, const char *gallery,
			 struct strictness *how)
{
	*out = (struct neighbourhoods){.pack = how->pack};
	if (terms->purpose->without_neighbours)
		return;
	FEATURES_CALL(terms->service, neighbourhoods_find, terms, gallery, out);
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
