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

static void growth_tighten(struct service_limit *limit, const struct gallery_info *gallery,
			   const struct policy_purpose *purpose, uint64_t references)
{
	if (*limit->purpose && limit->references <= references)
		return;
	snprintf(limit->purpose, sizeof(limit->purpose), "%s", purpose->name);
	limit->references = references;
	limit->used = (double)gallery->encounters / fmax((double)references, 1);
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

/* One model in a gallery. */
struct growth_model {
	const struct pack *pack;
	const struct gallery_info *set;
	Biomatch__Node__V1__Measurement *measurement;
};

/* Returns how many frames and galleries may share a search's rate; 0 if no search is supported. */
static unsigned growth_supported(const struct growth_model *model,
				 const struct policy_purpose *purpose, uint64_t references)
{
	const bool by_gallery = policy_goes_by_gallery(purpose);
	const Biomatch__Node__V1__Measurement *measured = by_gallery ? model->measurement : NULL;
	unsigned shares = by_gallery ? growth_shares(purpose) : purpose->max_frames;

	if (measured && (!measurement_is_of(measured, model->set) ||
			 clock_wall_ms() - measured->measured_ms > CALIBRATION_AGE_MS))
		return 0;
	while (shares &&
	       references > (measured ? growth_measured(purpose, shares, measured)
				      : strictness_room(model->pack, purpose->target_fpir, shares)))
		shares--;
	return shares;
}

static struct growth_handover growth_compare(const struct policy *policy,
					     const struct growth_model *first,
					     const struct growth_model *second)
{
	struct growth_handover out = {.is_measured =
					      second->measurement &&
					      measurement_is_of(second->measurement, second->set)};
	const uint64_t references = first->set->encounters;
	struct growth_model alone = *second;
	bool is_searched = false;
	size_t n;
	const struct policy_purpose *purposes = policy_purposes(policy, &n);

	/* The first model's measurement ends with it: see measurement_settle. */
	if (!out.is_measured && first->set->subjects < MEASUREMENT_MIN)
		alone.measurement = NULL;
	for (const struct policy_purpose *p = purposes; p < purposes + n; p++) {
		if (!growth_searches(p, first->set->name))
			continue;
		is_searched = true;
		out.searches = out.searches || growth_supported(second, p, references);
		if (!out.unsupported && growth_supported(&alone, p, references) <
						growth_supported(first, p, references))
			out.unsupported = p;
	}
	out.searches = out.searches || !is_searched;
	return out;
}

int growth_find_handover(const struct service_call *call, struct gallery_snapshot *snapshot,
			 const struct gallery_info *gallery, const struct gallery_info *staged,
			 struct growth_handover *out)
{
	const struct service_options *options = &call->service->options;
	struct growth_model first = {.pack = call->pack, .set = gallery};
	struct growth_model second = {.pack = options->staged, .set = staged};
	struct db_txn *txn = gallery_snapshot_txn(snapshot);
	struct arena arena;
	int error;

	arena_init(&arena, 2 * GROWTH_MEMORY);
	error = measurement_read_in(options->store, txn, gallery, &arena, &first.measurement)
			?: measurement_read_in(options->store, txn, staged, &arena,
					       &second.measurement);
	if (!error)
		*out = growth_compare(call->policy->policy, &first, &second);
	arena_deinit(&arena);
	return error;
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
			growth_tighten(&out->designed, gallery, &purposes[i],
				       purposes[i].gallery_size);
		growth_tighten(&out->calibrated, gallery, &purposes[i],
			       growth_calibrated(&purposes[i], pack, measurement));
		if (!policy_goes_by_gallery(&purposes[i]))
			growth_tighten(&out->by_pack, gallery, &purposes[i],
				       growth_calibrated(&purposes[i], pack, NULL));
	}
	arena_deinit(&arena);
	return error;
}
