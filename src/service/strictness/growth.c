/* How close galleries are to the sizes at which their purposes can no longer search them. */
#include <math.h>
#include <stdio.h>

#include "calibration.h"
#include "measurement.h"
#include "population.h"

#define GROWTH_MEMORY ((size_t)1 << 20)

/*
 * Returns the most references that a purpose can search; measurement is NULL if the gallery has
 * none.
 */
static uint64_t growth_calibrated(const struct policy_purpose *purpose, const struct pack *pack,
				  const Biomatch__Node__V1__Measurement *measurement)
{
	double least, times;

	if (!measurement || !policy_goes_by_gallery(purpose))
		return strictness_room(pack, purpose->target_fpir, purpose->max_frames);
	least = accuracy_least_fpir(measurement->probes);
	if (purpose->calibration == POLICY_CALIBRATION_EXTRAPOLATED)
		least /= pow(10, (double)MEASUREMENT_BEYOND / MEASUREMENT_STEPS);
	/* The rate of a search is divided by its frames, and by the growth since the measurement.
	 */
	times = purpose->target_fpir / purpose->max_frames / least;
	return times < 1 ? 0
			 : (uint64_t)(fmin(times, CALIBRATION_GROWTH) *
				      (double)measurement->references);
}

static void growth_tighten(struct service_limit *limit, const struct policy_purpose *purpose,
			   uint64_t references)
{
	if (*limit->purpose && limit->references <= references)
		return;
	snprintf(limit->purpose, sizeof(limit->purpose), "%s", purpose->name);
	limit->references = references;
	limit->can_measure = policy_goes_by_gallery(purpose);
}

/* A purpose that searches among expected travellers alone does not depend on the gallery's size. */
static bool growth_searches(const struct policy_purpose *purpose, const char *gallery)
{
	return purpose->target_fpir && !purpose->expected_only && !purpose->rehearsal &&
	       policy_has_gallery(purpose, gallery);
}

int service_limits_under(const struct policy *policy, const struct pack *pack,
			 const struct gallery_store *store, struct gallery_snapshot *snapshot,
			 const struct gallery_info *gallery, struct service_limits *out)
{
	Biomatch__Node__V1__Measurement *measurement;
	struct arena arena;
	size_t n;
	const struct policy_purpose *purposes = policy_purposes(policy, &n);
	int error;

	*out = (struct service_limits){0};
	arena_init(&arena, GROWTH_MEMORY);
	error = measurement_read_in(store, gallery_snapshot_txn(snapshot), gallery, &arena,
				    &measurement);
	for (size_t i = 0; !error && i < n; i++) {
		if (!growth_searches(&purposes[i], gallery->name))
			continue;
		if (purposes[i].gallery_size)
			growth_tighten(&out->designed, &purposes[i], purposes[i].gallery_size);
		growth_tighten(&out->calibrated, &purposes[i],
			       growth_calibrated(&purposes[i], pack, measurement));
	}
	arena_deinit(&arena);
	return error;
}

int service_limits(struct service *service, struct gallery_snapshot *snapshot,
		   const struct gallery_info *gallery, struct service_limits *out)
{
	struct policy_ref *policy = service_ref_policy(service);
	int error = service_limits_under(policy->policy, service_pack(service),
					 service->options.store, snapshot, gallery, out);

	policy_unref(policy);
	return error;
}
