#include "schedule.h"

#include <stdio.h>

#include "base/steady.h"
#include "calibration.h"
#include "growth.h"
#include "service/core/packs.h"
#include "watch/alerts/ends.h"

/* These two are counted back from the end of a measurement. */
#define SCHEDULE_DUE_MS  (60 * CLOCK_DAY_MS)
#define SCHEDULE_LATE_MS (50 * CLOCK_DAY_MS)
/* The job waits this long after it has declined a result. */
#define SCHEDULE_RETRY_MS (7 * CLOCK_DAY_MS)
/* A gallery is due at this share of its limit. BiomatchGalleryOutgrows fires at 0.8. */
#define SCHEDULE_FULL 0.7
/* A small gallery can be that full from the start. It waits for this share of its headroom. */
#define SCHEDULE_GROWN 0.25
/* A second model is measured once it has this share of the references. */
#define SCHEDULE_CONVERTED 0.75
#define SCHEDULE_MEMORY    ((size_t)1 << 20)

bool schedule_is_needed(struct service *service)
{
	struct policy_ref *policy = service_ref_policy(service);
	const bool is_needed = growth_next_user(policy->policy, NULL, NULL);

	policy_unref(policy);
	return is_needed;
}

static int schedule_read_used(const struct service *service, const struct policy *policy,
			      const struct gallery_info *gallery, struct arena *arena,
			      Biomatch__Node__V1__Measurement **out)
{
	*out = NULL;
	return growth_next_user(policy, gallery->name, NULL)
		       ? measurement_read(service, gallery, arena, out)
		       : 0;
}

static bool schedule_has_grown(const struct policy *policy, const struct gallery_info *gallery,
			       const Biomatch__Node__V1__Measurement *stored)
{
	const double limit = (double)growth_plan(policy, stored).references;
	const double then = (double)stored->references, now = (double)gallery->encounters;

	return now >= SCHEDULE_FULL * limit && now - then > SCHEDULE_GROWN * (limit - then);
}

/* Searches end by the likely time, so the job goes by that, also while the clock is doubted. */
static bool schedule_is_due(const struct policy *policy, const struct gallery_info *gallery,
			    const Biomatch__Node__V1__Measurement *stored)
{
	const int64_t last_ms = *stored->declined ? stored->declined_ms : stored->measured_ms;
	const int64_t since_ms = clock_wall_ms() - last_ms;

	/* A wrong clock has dated it ahead, and it would last too long; or this clock is wrong. */
	if (since_ms < -CLOCK_DAY_MS)
		return clock_latest_ms() - clock_earliest_ms() < CLOCK_DAY_MS &&
		       !steady_is_outvoted();
	if (*stored->declined)
		return since_ms >= SCHEDULE_RETRY_MS;
	return since_ms >= CALIBRATION_AGE_MS - SCHEDULE_DUE_MS ||
	       schedule_has_grown(policy, gallery, stored);
}

int schedule_read_due(const struct service *service, const struct policy *policy,
		      const struct gallery_info *gallery, struct arena *arena,
		      Biomatch__Node__V1__Measurement **out)
{
	const int error = schedule_read_used(service, policy, gallery, arena, out);

	if (error || !*out)
		return error;
	/* A second model follows the first. A model that is in use unmeasured needs a person. */
	if (measurement_is_of(*out, gallery) ? !schedule_is_due(policy, gallery, *out)
					     : !gallery->is_staged)
		*out = NULL;
	return 0;
}

/* A staged set that still grows fast would outgrow its measurement. */
static bool schedule_is_converted(struct service *service, struct gallery_snapshot *snapshot,
				  const struct gallery_info *gallery,
				  const struct gallery_info *staged)
{
	return staged->encounters == gallery->encounters ||
	       ((double)staged->encounters >= SCHEDULE_CONVERTED * (double)gallery->encounters &&
		packs_tried_ms(service, snapshot));
}

int schedule_next_set(struct service *service, struct gallery_snapshot *snapshot,
		      struct gallery_info *set, size_t *n)
{
	struct gallery_info staged;

	if (!set->set || set->is_staged ||
	    !measurement_can_stage(service, snapshot, set, &staged) ||
	    !schedule_is_converted(service, snapshot, set, &staged))
		return gallery_list(snapshot, set->name, set, 1, n);
	*set = staged;
	*n = 1;
	return 0;
}

uint64_t schedule_count_due(struct service *service)
{
	Biomatch__Node__V1__Measurement *due;
	struct gallery_snapshot *snapshot;
	struct gallery_info gallery = {0};
	struct policy_ref *policy;
	struct arena arena;
	uint64_t count = 0;
	size_t n;

	/* The job's step reports the records that cannot be read. */
	if (gallery_snapshot_open(service->options.store, &snapshot))
		return 0;
	policy = service_ref_policy(service);
	while (!schedule_next_set(service, snapshot, &gallery, &n) && n) {
		arena_init(&arena, SCHEDULE_MEMORY);
		count += !schedule_read_due(service, policy->policy, &gallery, &arena, &due) && due;
		arena_deinit(&arena);
	}
	policy_unref(policy);
	gallery_snapshot_close(snapshot);
	return count;
}

int schedule_find_end(struct service *service, const struct gallery_info *gallery,
		      struct schedule_end *out)
{
	struct policy_ref *policy = service_ref_policy(service);
	Biomatch__Node__V1__Measurement *stored;
	struct arena arena;
	int error;

	*out = (struct schedule_end){0};
	arena_init(&arena, SCHEDULE_MEMORY);
	error = schedule_read_used(service, policy->policy, gallery, &arena, &stored);
	if (!error && stored) {
		out->ms = stored->measured_ms + CALIBRATION_AGE_MS;
		if (*stored->declined || out->ms - clock_wall_ms() < SCHEDULE_LATE_MS)
			snprintf(out->overdue, sizeof(out->overdue), "%s",
				 *stored->declined ? stored->declined : "late");
	}
	arena_deinit(&arena);
	policy_unref(policy);
	return error;
}

/* The job's step reports the records that cannot be read. */
void schedule_list_ends(struct service *service, struct ends *list)
{
	struct gallery_snapshot *snapshot;
	struct schedule_end end;
	struct gallery_info gallery = {0};
	size_t n;

	if (!schedule_is_needed(service) ||
	    gallery_snapshot_open(service->options.store, &snapshot))
		return;
	while (!gallery_list(snapshot, gallery.name, &gallery, 1, &n) && n) {
		if (!schedule_find_end(service, &gallery, &end))
			ends_add(list, &(struct ends_thing){.what = ENDS_MEASUREMENT,
							    .group = gallery.name,
							    .name = gallery.name,
							    .ends_ms = end.ms});
	}
	gallery_snapshot_close(snapshot);
}
