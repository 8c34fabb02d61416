#include "seen.h"

#include <stdlib.h>

#define SEEN_MS (INT64_C(24) * 3600 * 1000 * SEEN_DAYS)

struct seen_face {
	int64_t at_ms;
	float recognisability;
	float template[];
};

struct seen {
	const struct pack *pack;
	pthread_mutex_t lock;
	size_t first, n; /* of a ring */
	size_t changes;
	uint64_t sums[SURVEY_MAX]; /* of the templates; 0 for an empty place */
	struct seen_face *faces[SURVEY_MAX];
};

struct seen *seen_new(const struct pack *pack)
{
	struct seen *seen = calloc(1, sizeof(*seen));

	if (seen) {
		seen->pack = pack;
		pthread_mutex_init(&seen->lock, NULL);
	}
	return seen;
}

static void seen_drop_oldest(struct seen *seen)
{
	struct seen_face *face = seen->faces[seen->first];

	bytes_discard(face, sizeof(*face) + seen->pack->dim * sizeof(float));
	seen->sums[seen->first] = 0;
	seen->first = (seen->first + 1) % SURVEY_MAX;
	seen->n--;
	seen->changes++;
}

void seen_free(struct seen *seen)
{
	if (!seen)
		return;
	while (seen->n)
		seen_drop_oldest(seen);
	pthread_mutex_destroy(&seen->lock);
	free(seen);
}

static bool seen_has(const struct seen *seen, uint64_t sum)
{
	for (size_t i = 0; i < SURVEY_MAX; i++) {
		if (seen->sums[i] == sum)
			return true;
	}
	return false;
}

void seen_add(struct seen *seen, const float *template, float recognisability, int64_t now_ms)
{
	const size_t bytes = seen->pack->dim * sizeof(float);
	const uint64_t sum = bytes_checksum(template, bytes) | 1;
	struct seen_face *face;

	pthread_mutex_lock(&seen->lock);
	face = seen_has(seen, sum) ? NULL : malloc(sizeof(*face) + bytes);
	if (face) {
		const size_t at = (seen->first + seen->n) % SURVEY_MAX;

		if (seen->n == SURVEY_MAX)
			seen_drop_oldest(seen);
		face->at_ms = now_ms;
		face->recognisability = recognisability;
		memcpy(face->template, template, bytes);
		seen->faces[at] = face;
		seen->sums[at] = sum;
		seen->n++;
		seen->changes++;
	}
	pthread_mutex_unlock(&seen->lock);
}

size_t seen_changes(struct seen *seen, int64_t now_ms)
{
	size_t changes;

	pthread_mutex_lock(&seen->lock);
	while (seen->n && now_ms - seen->faces[seen->first]->at_ms >= SEEN_MS)
		seen_drop_oldest(seen);
	changes = seen->changes;
	pthread_mutex_unlock(&seen->lock);
	return changes;
}

/* One face at a time, so that no call waits for all of them. */
static void seen_copy(struct seen *seen, size_t at, struct survey_sample *to, uint64_t *sum)
{
	pthread_mutex_lock(&seen->lock);
	if (seen->sums[at])
		survey_sample_add(to, seen->faces[at]->template, seen->faces[at]->recognisability,
				  seen->sums[at]);
	*sum += seen->sums[at];
	pthread_mutex_unlock(&seen->lock);
}

struct survey_sample *seen_sample(struct seen *seen, uint64_t *sum)
{
	struct survey_sample *sample;
	size_t first, n;

	pthread_mutex_lock(&seen->lock);
	first = seen->first;
	n = seen->n;
	sample = survey_sample_new(seen->pack, n);
	if (sample)
		seen->changes = 0;
	pthread_mutex_unlock(&seen->lock);
	*sum = 0;
	for (size_t i = 0; sample && i < n; i++)
		seen_copy(seen, (first + i) % SURVEY_MAX, sample, sum);
	return sample;
}
