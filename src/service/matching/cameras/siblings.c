#include "siblings.h"

#include <assert.h>
#include <math.h>
#include <stdlib.h>
#include <string.h>

#include "base/ascending.h"

#define SIBLINGS_DEVIATIONS 0.6f
/* Four standard deviations of the siblings' means, by their median absolute deviation. */
#define SIBLINGS_SPREADS (4 * 1.4826f)
/* Values that a mean needs. */
#define SIBLINGS_LEAST_VALUES (CAMERA_BLOCK / 2)

static const struct {
	const char *name;
	int worse;             /* the sign of a difference that matters; 0 for both */
	float least_deviation; /* where all pictures are alike, not every difference matters */
} siblings_measures[CAMERA_MEASURES] = {
	[CAMERA_RECOGNISABILITY] = {"recognisability", -1, 5},
	[CAMERA_LIGHT] = {"light", -1, 15},
	[CAMERA_GLARE] = {"glare", -1, 15},
	[CAMERA_SHARPNESS] = {"sharpness", -1, 10},
	[CAMERA_TILT] = {"tilt", 0, 6},
	[CAMERA_REFERRALS] = {"referrals", 1, 40},
};

const char *camera_measure_name(enum camera_measure measure)
{
	return siblings_measures[measure].name;
}

bool camera_count(struct camera_record *record, const float values[CAMERA_MEASURES])
{
	struct camera_sums *sums = record->blocks[CAMERA_BLOCKS];

	for (int i = 0; i < CAMERA_MEASURES; i++) {
		if (isnan(values[i]))
			continue;
		sums[i].n++;
		sums[i].sum += values[i];
		sums[i].squares += values[i] * values[i];
	}
	if (++record->pictures < CAMERA_BLOCK)
		return false;
	memmove(record->blocks[0], record->blocks[1], CAMERA_BLOCKS * sizeof(record->blocks[0]));
	memset(sums, 0, sizeof(record->blocks[0]));
	record->pictures = 0;
	return true;
}

static struct camera_sums siblings_add_up(const struct camera_record *record,
					  enum camera_measure measure)
{
	struct camera_sums all = {0};

	for (int i = 0; i < CAMERA_BLOCKS; i++) {
		all.n += record->blocks[i][measure].n;
		all.sum += record->blocks[i][measure].sum;
		all.squares += record->blocks[i][measure].squares;
	}
	return all;
}

static float siblings_median(float *values, size_t n)
{
	qsort(values, n, sizeof(*values), ascending_float);
	return (values[(n - 1) / 2] + values[n / 2]) / 2;
}

/* Their median, and how far from it a camera may be. False where too few have values. */
static bool siblings_find_norm(const struct camera_record *const *siblings, size_t n,
			       enum camera_measure measure, float *median, float *limit)
{
	float means[CAMERA_MOST_SIBLINGS], deviations[CAMERA_MOST_SIBLINGS], deviation;
	size_t m = 0;

	assert(n <= CAMERA_MOST_SIBLINGS);
	for (size_t i = 0; i < n; i++) {
		const struct camera_sums all = siblings_add_up(siblings[i], measure);

		if (all.n < SIBLINGS_LEAST_VALUES)
			continue;
		means[m] = all.sum / (float)all.n;
		deviations[m] = sqrtf(fmaxf(all.squares / (float)all.n - means[m] * means[m], 0));
		m++;
	}
	if (m < CAMERA_LEAST_SIBLINGS)
		return false;
	*median = siblings_median(means, m);
	for (size_t i = 0; i < m; i++)
		means[i] = fabsf(means[i] - *median);
	deviation =
		fmaxf(siblings_median(deviations, m), siblings_measures[measure].least_deviation);
	*limit = fmaxf(SIBLINGS_DEVIATIONS * deviation,
		       SIBLINGS_SPREADS * siblings_median(means, m));
	return true;
}

void camera_judge(const struct camera_record *record, const struct camera_record *const *siblings,
		  size_t n, enum camera_measure measure, struct camera_verdict *verdict)
{
	const struct camera_sums all = siblings_add_up(record, measure);
	int worse = siblings_measures[measure].worse, beyond = 0;
	float limit;

	if (!all.n || !siblings_find_norm(siblings, n, measure, &verdict->siblings, &limit)) {
		verdict->differs = false;
		return;
	}
	verdict->value = all.sum / (float)all.n;
	if (!worse)
		worse = verdict->value < verdict->siblings ? -1 : 1;
	for (int i = 0; i < CAMERA_BLOCKS; i++) {
		const struct camera_sums *block = &record->blocks[i][measure];

		beyond += block->n >= SIBLINGS_LEAST_VALUES &&
			  (float)worse * (block->sum / (float)block->n - verdict->siblings) > limit;
	}
	verdict->differs = beyond >= (verdict->differs ? 1 : CAMERA_BLOCKS);
}
