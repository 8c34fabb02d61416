#include "saved_survey.h"

#include <stdlib.h>

#include "base/version.h"
#include "store/gallery/surveyed.h"

/* A survey of fewer people takes less than a tenth of a second. */
#define SAVED_MIN_PEOPLE 1000

static uint64_t saved_add(uint64_t sum, const void *data, size_t len)
{
	const uint64_t parts[] = {sum, len ? bytes_checksum(data, len) : 0};

	return bytes_checksum(parts, sizeof(parts));
}

/* Covers the correction's constants, and all that survey_measure reads of a pack. */
static uint64_t saved_method(const struct pack *pack)
{
	const struct pack_recognisability *check = &pack->recognisability;
	const float limits[] = {pack->band_mate, check->probe, check->reference, check->certain,
				check->margin};
	const float constants[] = {NEIGHBOURS_K, NEIGHBOURS_DENSITY, NEIGHBOURS_FIT};
	uint64_t sum = saved_add(0, bm_version, strlen(bm_version));

	sum = saved_add(sum, constants, sizeof(constants));
	sum = saved_add(sum, limits, sizeof(limits));
	for (size_t i = 0; i < pack->calibration_len; i++) {
		const double point[] = {pack->calibration[i].fmr, pack->calibration[i].score};

		sum = saved_add(sum, point, sizeof(point));
	}
	for (size_t i = 0; i < pack->n_crowds; i++) {
		const struct pack_crowd *crowd = &pack->crowds[i];

		sum = saved_add(sum, &crowd->margin, sizeof(crowd->margin));
		sum = saved_add(sum, crowd->weights, (1 + 2 * crowd->n_axes) * sizeof(float));
	}
	return saved_add(sum, pack->axes, pack->n_axes * pack->dim * sizeof(float));
}

static size_t saved_len(const struct saved_survey *saved)
{
	return offsetof(struct saved_survey, copies) + saved->n_copies * sizeof(saved->copies[0]);
}

static uint64_t saved_backlog(void *ctx, struct db_txn *txn)
{
	struct populations *all = ((struct service *)ctx)->populations;
	uint64_t n = 0;

	(void)txn;
	pthread_mutex_lock(&all->lock);
	for (const struct population *one = all->first; one && all->has_unsaved; one = one->next)
		n += one->unsaved != NULL;
	pthread_mutex_unlock(&all->lock);
	return n;
}

/* Returns an unsaved survey for free, or NULL. Decisions need the lock, so it is not held for
 * writes. */
static struct saved_survey *saved_take(struct populations *all, struct gallery_info *gallery)
{
	struct saved_survey *saved = NULL;

	pthread_mutex_lock(&all->lock);
	for (struct population *one = all->first; one && !saved; one = one->next) {
		saved = one->unsaved;
		one->unsaved = NULL;
		*gallery = one->gallery;
	}
	all->has_unsaved = saved;
	pthread_mutex_unlock(&all->lock);
	return saved;
}

static int saved_write_all(struct job_step *step)
{
	struct populations *all = ((struct service *)step->ctx)->populations;
	struct gallery_info gallery;

	for (struct saved_survey *saved; (saved = saved_take(all, &gallery)); free(saved))
		surveyed_write(step->txn, &gallery, saved, saved_len(saved));
	return step->txn->error;
}

const struct job saved_survey_job = {
	.name = "saved_surveys",
	.place = JOB_WRITE,
	.backlog = saved_backlog,
	.step = saved_write_all,
};

static void saved_fill(const struct population *one, struct saved_survey *out)
{
	out->method = saved_method(one->pack);
	out->members_sum = one->members_sum;
	out->next_row = one->gallery.next_row;
	out->encounters = one->gallery.encounters;
	out->survey = one->survey;
	out->scale = one->neighbourhood->scale;
	for (size_t i = 0; i < one->n_members; i++) {
		if (one->neighbourhood->sample.people[i] == NEIGHBOURS_NOBODY)
			out->copies[out->n_copies++] = one->members[i].number;
	}
}

void saved_survey_write(struct populations *all, struct population *one)
{
	struct saved_survey *saved;

	if (!one->neighbourhood || one->n_members < SAVED_MIN_PEOPLE)
		return;
	saved = calloc(1, sizeof(*saved));
	if (!saved)
		return;
	saved_fill(one, saved);
	pthread_mutex_lock(&all->lock);
	free(one->unsaved);
	one->unsaved = saved;
	all->has_unsaved = true;
	pthread_mutex_unlock(&all->lock);
}

static bool saved_is_whole(const struct saved_survey *saved, size_t len)
{
	return saved->n_copies <= SURVEY_MAX && len == saved_len(saved) &&
	       saved->survey.n_points <= ACCURACY_MAX_POINTS && saved->scale.n > 1 &&
	       saved->scale.n <= NEIGHBOURS_MAX_POINTS;
}

struct saved_survey *saved_survey_read(struct gallery_snapshot *snapshot,
				       const struct population *one)
{
	struct saved_survey *saved;
	struct bytes record;

	if (!surveyed_read(gallery_snapshot_txn(snapshot), one->gallery.set, &record) ||
	    record.len > sizeof(*saved))
		return NULL;
	saved = calloc(1, sizeof(*saved));
	if (!saved)
		return NULL;
	memcpy(saved, record.data, record.len);
	if (saved->method == saved_method(one->pack) && saved_is_whole(saved, record.len))
		return saved;
	free(saved);
	return NULL;
}

void saved_survey_apply(const struct saved_survey *saved, const struct gallery_member *members,
			struct neighbourhood *neighbourhood)
{
	neighbourhood->scale = saved->scale;
	for (size_t copy = 0; copy < saved->n_copies; copy++) {
		for (size_t i = 0; i < neighbourhood->sample.n; i++) {
			if (members[i].number == saved->copies[copy])
				neighbourhood->sample.people[i] = NEIGHBOURS_NOBODY;
		}
	}
}
