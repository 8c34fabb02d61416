#include "outgrown.h"

#include <inttypes.h>
#include <math.h>

#include "metrics.gen.h"
#include "store/gallery/gallery.h"

/* As in the alert BiomatchGalleryOutgrows. */
#define OUTGROWN_WARN 0.8
/* This many galleries always have metrics. As many again have them only while near a limit. */
#define OUTGROWN_GALLERIES 32

static double outgrown_used(const struct gallery_info *gallery, const struct service_limit *limit)
{
	return *limit->purpose ? (double)gallery->encounters / fmax((double)limit->references, 1)
			       : 0;
}

/* Advances to the next gallery, or to the first if *gallery is zeroed. Returns false at the end. */
static bool outgrown_next(struct gallery_snapshot *snapshot, struct gallery_info *gallery,
			  int *error)
{
	const struct gallery_info last = *gallery;
	size_t n = 0;

	if (!*error)
		*error = gallery_list(snapshot, last.name, gallery, 1, &n);
	return !*error && n;
}

static void outgrown_print_gallery(const struct gallery_info *gallery,
				   const struct service_limits *limits)
{
	const struct service_limit *designed = &limits->designed, *calibrated = &limits->calibrated;

	if (outgrown_used(gallery, designed) > OUTGROWN_WARN)
		printf("warning: gallery %s has %" PRIu64
		       " references, and purpose %s is designed for %" PRIu64
		       "; raise its gallery_size\n",
		       gallery->name, gallery->encounters, designed->purpose, designed->references);
	if (outgrown_used(gallery, calibrated) > OUTGROWN_WARN)
		printf("warning: gallery %s has %" PRIu64
		       " references, and purpose %s cannot search more than %" PRIu64
		       "; %srun `biomatch calibrate --gallery=%s`\n",
		       gallery->name, gallery->encounters, calibrated->purpose,
		       calibrated->references,
		       calibrated->can_measure ? "" : "give it `calibration: gallery`, and ",
		       gallery->name);
}

int outgrown_print(const struct policy *policy, const struct pack *pack,
		   struct gallery_store *store)
{
	struct gallery_snapshot *snapshot;
	struct gallery_info gallery = {0};
	struct service_limits limits;
	int error = gallery_snapshot_open(store, &snapshot);

	if (error)
		return error;
	while (outgrown_next(snapshot, &gallery, &error)) {
		error = service_limits_under(policy, pack, store, snapshot, &gallery, &limits);
		if (!error)
			outgrown_print_gallery(&gallery, &limits);
	}
	gallery_snapshot_close(snapshot);
	return error;
}

static void outgrown_write(const struct gallery_info *gallery, const struct service_limit *limit,
			   const char *name, FILE *out)
{
	metrics_write_sample(out, &metric_gallery_size_used_ratio,
			     (const char *[]){gallery->name, limit->purpose, name},
			     outgrown_used(gallery, limit));
}

/* Writes one of the two metrics about the ends of calibrations. */
static int outgrown_write_ends(const struct ops *ops, struct gallery_snapshot *snapshot,
			       const struct metric *metric, FILE *out)
{
	const bool is_date = metric == &metric_gallery_calibration_end_seconds;
	struct gallery_info gallery = {0};
	struct service_calibration_end end;
	int error = 0, unread = 0;

	metrics_write_head(out, metric);
	while (outgrown_next(snapshot, &gallery, &error)) {
		const int failed = service_calibration_end(ops->service, &gallery, &end);

		if (failed)
			unread = failed;
		else if (end.ms && (is_date || *end.overdue))
			metrics_write_sample(out, metric,
					     (const char *[]){gallery.name, end.overdue},
					     is_date ? (double)end.ms / 1000 : 1);
	}
	return error ?: unread;
}

int outgrown_scrape(const struct ops *ops, FILE *out)
{
	struct gallery_snapshot *snapshot;
	struct gallery_info gallery = {0};
	struct service_limits limits;
	int error = gallery_snapshot_open(ops->store, &snapshot), dates, overdue;
	size_t n = 0;

	if (error)
		return error;
	metrics_write_head(out, &metric_gallery_size_used_ratio);
	while (n < 2 * OUTGROWN_GALLERIES && outgrown_next(snapshot, &gallery, &error)) {
		error = service_limits(ops->service, snapshot, &gallery, &limits);
		if (error || !*limits.calibrated.purpose ||
		    (n >= OUTGROWN_GALLERIES &&
		     fmax(outgrown_used(&gallery, &limits.designed),
			  outgrown_used(&gallery, &limits.calibrated)) <= OUTGROWN_WARN))
			continue;
		if (*limits.designed.purpose)
			outgrown_write(&gallery, &limits.designed, "gallery_size", out);
		outgrown_write(&gallery, &limits.calibrated, "calibration", out);
		n++;
	}
	dates = outgrown_write_ends(ops, snapshot, &metric_gallery_calibration_end_seconds, out);
	overdue = outgrown_write_ends(ops, snapshot, &metric_gallery_calibration_overdue, out);
	gallery_snapshot_close(snapshot);
	return error ?: dates ?: overdue;
}
