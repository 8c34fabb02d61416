#include "schedule.h"

#include "base/steady.h"
#include "calibration.h"
#include "service/core/packs.h"
#include "store/gallery/models.h"

/* These two are counted back from the end of a measurement. */
#define SCHEDULE_DUE_MS  (60 * CLOCK_DAY_MS)
#define SCHEDULE_LATE_MS (50 * CLOCK_DAY_MS)
/* After so long, the job repeats a measurement that it has declined, or that has found doubles. */
#define SCHEDULE_RETRY_MS (7 * CLOCK_DAY_MS)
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

/* The job goes by the likely time, also while the clock is doubted. */
static bool schedule_is_old(const Biomatch__Node__V1__Measurement *stored)
{
	const int64_t last_ms = *stored->declined ? stored->declined_ms : stored->measured_ms;
	const int64_t since_ms = clock_wall_ms() - last_ms;

	/* A wrong clock has dated it ahead, and it would last too long; or this clock is wrong. */
	if (since_ms < -CLOCK_DAY_MS)
		return clock_latest_ms() - clock_earliest_ms() < CLOCK_DAY_MS &&
		       !steady_is_outvoted();
	if (*stored->declined || stored->doubles)
		return since_ms >= SCHEDULE_RETRY_MS;
	return since_ms >= CALIBRATION_AGE_MS - SCHEDULE_DUE_MS;
}

int schedule_read(struct service *service, const struct policy *policy,
		  const struct gallery_info *set, struct arena *arena, struct schedule_entry *out)
{
	const struct pack *pack = set->is_staged ? service->options.staged : service_pack(service);
	int error;

	*out = (struct schedule_entry){0};
	if (!growth_next_user(policy, set->name, NULL) || !models_fit(pack, set))
		return 0;
	error = measurement_read(service, set, arena, &out->stored);
	if (error)
		return error;
	out->growth = growth_of(policy, pack, set, out->stored);
	out->need = growth_find_need(&out->growth);
	/* A gallery that one model has measured is measured by the next one, too. */
	if (!out->need && out->stored && set->encounters &&
	    (out->growth.has_other || schedule_is_old(out->stored)))
		out->need = GROWTH_SOON;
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
	struct schedule_entry entry;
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
		count += !schedule_read(service, policy->policy, &gallery, &arena, &entry) &&
			 entry.need;
		arena_deinit(&arena);
	}
	policy_unref(policy);
	gallery_snapshot_close(snapshot);
	return count;
}

const char *schedule_overdue(const Biomatch__Node__V1__Measurement *stored)
{
	if (*stored->declined)
		return stored->declined;
	return clock_wall_ms() - stored->measured_ms > CALIBRATION_AGE_MS - SCHEDULE_LATE_MS
		       ? "late"
		       : NULL;
}
