#include "growth.h"

#include <math.h>
#include <stdio.h>
#include <sys/param.h>

#include "calibration.h"
#include "measurement.h"
#include "population.h"

#define GROWTH_MEMORY ((size_t)1 << 20)

/* Returns how many times smaller a purpose's rate may be than the least that probes support. */
static double growth_reach(const struct policy_purpose *purpose)
{
	return purpose->calibration == POLICY_CALIBRATION_EXTRAPOLATED
		       ? pow(10, (double)MEASUREMENT_BEYOND / MEASUREMENT_STEPS)
		       : 1;
}

/* The rate of a search is divided into shares, and by the growth since the measurement. */
static uint64_t growth_measured(const struct policy_purpose *purpose, unsigned shares,
				const Biomatch__Node__V1__Measurement *measurement)
{
	const double least = accuracy_least_fpir(measurement->probes) / growth_reach(purpose);
	const double times = purpose->target_fpir / shares / least;

	return times < 1 ? 0
			 : (uint64_t)(fmin(times, CALIBRATION_GROWTH) *
				      (double)measurement->references);
}

/*
 * Returns the most references that a purpose can search; measurement is NULL if the gallery has
 * none.
 */
static uint64_t growth_calibrated(const struct policy_purpose *purpose, const struct pack *pack,
				  const Biomatch__Node__V1__Measurement *measurement)
{
	if (!measurement || !policy_goes_by_gallery(purpose))
		return strictness_room(pack, purpose->target_fpir, purpose->max_frames);
	return growth_measured(purpose, purpose->max_frames, measurement);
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

const struct policy_purpose *growth_next_user(const struct policy *policy, const char *gallery,
					      const struct policy_purpose *after)
{
	size_t n;
	const struct policy_purpose *purposes = policy_purposes(policy, &n);

	for (size_t i = after ? (size_t)(after - purposes) + 1 : 0; i < n; i++) {
		if (policy_goes_by_gallery(&purposes[i]) &&
		    (!gallery || growth_searches(&purposes[i], gallery)))
			return &purposes[i];
	}
	return NULL;
}

unsigned growth_shares(const struct policy_purpose *purpose)
{
	return purpose->max_frames * (unsigned)MIN(purpose->n_galleries, CALL_MAX_GALLERIES);
}

struct growth_plan growth_plan(const struct policy *policy,
			       const Biomatch__Node__V1__Measurement *measurement)
{
	struct growth_plan plan = {.references = CALIBRATION_GROWTH * measurement->references,
				   .probes = measurement->wanted};
	const struct policy_purpose *purpose = NULL;

	while ((purpose = growth_next_user(policy, measurement->gallery, purpose))) {
		const unsigned shares = growth_shares(purpose);
		const double fpir = purpose->target_fpir / shares / CALIBRATION_GROWTH;
		const double plain = log(1 - ACCURACY_CONFIDENCE) / log1p(-fpir);
		/* An extrapolation needs fewer people, but has a minimum of its own. */
		const double probes =
			fmin(plain, fmax(plain / growth_reach(purpose), ACCURACY_TAIL_PROBES));

		for (unsigned n = 1; n <= shares; n++) {
			const uint64_t references = growth_measured(purpose, n, measurement);

			if (references)
				plan.references = MIN(plan.references, references);
		}
		plan.probes = (uint32_t)fmin(fmax(plan.probes, ceil(probes)), MEASUREMENT_MAX);
	}
	return plan;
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
