/* The metrics that show the galleries' measurements, and warn of limits that none can raise. */
#include <math.h>

#include "base/log.h"
#include "calibration.h"
#include "growth.h"
#include "schedule.h"
#include "watch/metrics/scrape.h"

/* This many searched galleries always report their limits. Others do so only while near one. */
#define GROWTH_GALLERIES      32
#define GROWTH_METRICS_MEMORY ((size_t)1 << 20)

/* *listed counts the galleries that have such samples. */
static int growth_write_limits(struct service *service, struct gallery_snapshot *snapshot,
			       const struct gallery_info *gallery, size_t *listed,
			       struct scrape *out)
{
	struct policy_ref *policy = service_ref_policy(service);
	struct service_limits limits;
	const struct service_limit *designed = &limits.designed, *calibrated = &limits.calibrated;
	const int error = service_limits_under(policy->policy, service_pack(service),
					       service->options.store, snapshot, gallery, &limits);

	policy_unref(policy);
	if (error || !(*designed->purpose || *calibrated->purpose) ||
	    (*listed >= GROWTH_GALLERIES &&
	     fmax(designed->used, calibrated->used) <= SERVICE_LIMIT_NEAR))
		return error;
	if (*designed->purpose)
		metric_gallery_size_used_ratio(out, gallery->name, designed->purpose,
					       "gallery_size", designed->used);
	if (*calibrated->purpose)
		metric_gallery_size_used_ratio(out, gallery->name, calibrated->purpose,
					       "calibration", calibrated->used);
	++*listed;
	return 0;
}

/* How far a measurement is used up. Above 1, the job should have replaced it. */
struct calibration_use {
	bool is_kept; /* else the gallery was never measured, and the rest is 0 */
	double age, references;
	double model; /* 1 if other models have made the gallery's templates since */
};

static int growth_write_measurement(struct service *service, const struct gallery_info *gallery,
				    struct calibration_use *use, struct scrape *out)
{
	struct policy_ref *policy = service_ref_policy(service);
	const bool is_searched = growth_next_user(policy->policy, gallery->name, NULL);
	Biomatch__Node__V1__Measurement *stored;
	struct arena arena;
	int error;

	policy_unref(policy);
	*use = (struct calibration_use){0};
	arena_init(&arena, GROWTH_METRICS_MEMORY);
	error = measurement_read(service, gallery, &arena, &stored);
	if (stored)
		*use = (struct calibration_use){
			.is_kept = true,
			.age = (double)(clock_wall_ms() - stored->measured_ms) / CALIBRATION_AGE_MS,
			.references = (double)gallery->encounters /
				      fmax(CALIBRATION_GROWTH * (double)stored->references, 1),
			.model = !measurement_is_of(stored, gallery)};
	if (stored && is_searched && gallery->encounters && schedule_overdue(stored))
		metric_gallery_calibration_overdue(out, gallery->name, schedule_overdue(stored), 1);
	if (stored && measurement_latest(stored)->doubles)
		metric_gallery_measured_doubles(out, gallery->name,
						measurement_latest(stored)->doubles);
	arena_deinit(&arena);
	return error;
}

static void growth_write_use(const char *gallery, const struct calibration_use *use,
			     struct scrape *out)
{
	if (!use->is_kept)
		return;
	metric_gallery_calibration_used_ratio(out, gallery, "age", fmax(use->age, 0));
	metric_gallery_calibration_used_ratio(out, gallery, "references", use->references);
	metric_gallery_calibration_used_ratio(out, gallery, "model", use->model);
}

/* Among the galleries that share their series, the one that ends first counts. */
static void growth_join_use(struct calibration_use *all, const struct calibration_use *one)
{
	all->is_kept |= one->is_kept;
	all->age = fmax(all->age, one->age);
	all->references = fmax(all->references, one->references);
	all->model = fmax(all->model, one->model);
}

/* A measurement that cannot be read does not hide the other galleries. */
static int growth_write_galleries(struct service *service, struct gallery_snapshot *snapshot,
				  struct scrape *out)
{
	struct calibration_use use, others = {0};
	struct gallery_info gallery = {0};
	size_t n, seen = 0, listed = 0;
	int error, unread = 0;

	while (!(error = gallery_list(snapshot, gallery.name, &gallery, 1, &n)) && n) {
		error = growth_write_measurement(service, &gallery, &use, out);
		if (!error)
			error = growth_write_limits(service, snapshot, &gallery, &listed, out);
		if (error)
			unread = error;
		if (seen++ < SCRAPE_GALLERIES)
			growth_write_use(gallery.name, &use, out);
		else
			growth_join_use(&others, &use);
	}
	growth_write_use("other", &others, out);
	return error ?: unread;
}

void growth_write_metrics(struct service *service, struct scrape *out)
{
	struct gallery_snapshot *snapshot;
	int error = gallery_snapshot_open(service->options.store, &snapshot);

	if (!error) {
		error = growth_write_galleries(service, snapshot, out);
		gallery_snapshot_close(snapshot);
	}
	if (error)
		log_error("galleries_not_counted", "reason=%s", bm_error_reason(error));
}
