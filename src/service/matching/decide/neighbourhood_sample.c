/* The samples themselves, which the surveys make and hand out. neighbourhood.c uses them. */
#include <stdlib.h>

#include "neighbourhood.h"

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
