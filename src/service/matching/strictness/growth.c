#include "growth.h"

#include <inttypes.h>
#include <math.h>
#include <stdio.h>
#include <sys/param.h>

#include "calibration.h"
#include "hurry.h"
#include "policy/galleries.h"

#define GROWTH_MEMORY ((size_t)1 << 20)
/* A gallery is measured at this share of a limit. */
#define GROWTH_FULL 0.7
/* It can be that full from the start. It then waits for this share of its headroom. */
#define GROWTH_GROWN 0.25

#define GROWTH_IDENTIFIES (1u << POLICY_IDENTIFY | 1u << POLICY_IDENTIFY_STORED | 1u << POLICY_WALK)

/* A purpose that searches among expected travellers alone does not depend on the gallery's size. */
const struct policy_purpose *growth_next_user(const struct policy *policy, const char *gallery,
					      const struct policy_purpose *after)
{
	size_t n;
	const struct policy_purpose *purposes = policy_purposes(policy, &n);

	for (const struct policy_purpose *p = after ? after + 1 : purposes; p < purposes + n; p++) {
		if (p->target_fpir && !p->expected_only && !p->rehearsal &&
		    (!gallery || policy_has_gallery(p, gallery)))
			return p;
	}
	return NULL;
}

/* An enrolment and a search for pairs have one gallery. */
unsigned growth_shares(const struct policy_purpose *purpose)
{
	const size_t galleries = purpose->operations & GROWTH_IDENTIFIES ? purpose->n_galleries : 1;

	return purpose->max_frames * (unsigned)MIN(galleries, CALL_MAX_GALLERIES);
}

/* Returns whether people wait for a purpose's searches. Investigations and tidying up can wait. */
static bool growth_is_vital(const struct policy *policy, const struct policy_purpose *purpose,
			    const char *gallery)
{
	if (policy_has_operation(purpose, POLICY_ENROL) &&
	    policy_admission(policy, purpose, gallery).duplicate_check)
		return true;
	return purpose->search_fmr || purpose->pictures != POLICY_PICTURES_FILES;
}

struct growth growth_of(const struct policy *policy, const struct pack *pack,
			const struct gallery_info *set,
			const Biomatch__Node__V1__Measurement *stored)
{
	const bool is_own = stored && measurement_is_of(stored, set);

	return (struct growth){policy, pack, set, is_own ? stored : NULL, stored && !is_own};
}

bool growth_lacks_own(const struct growth *second, const struct policy_purpose *purpose)
{
	return second->set->is_staged && second->has_other && policy_goes_by_gallery(purpose) &&
	       second->set->subjects >= MEASUREMENT_MIN;
}

/* Returns how many times smaller a purpose's rate may be than the least that probes support. */
static double growth_reach(const struct policy_purpose *purpose, uint64_t probes)
{
	return purpose->calibration == POLICY_CALIBRATION_EXTRAPOLATED &&
			       probes >= ACCURACY_TAIL_PROBES
		       ? pow(10, (double)MEASUREMENT_BEYOND / MEASUREMENT_STEPS)
		       : 1;
}

/* The rate of a search is divided into shares, and by the growth since the measurement. */
static uint64_t growth_measured(const struct policy_purpose *purpose, unsigned shares,
				uint64_t probes, uint64_t references)
{
	const double least = accuracy_least_fpir(probes) / growth_reach(purpose, probes);
	/* Rounding must not promise a reference at which the search then fails. */
	const double times = purpose->target_fpir / shares / least * (1 - 1e-9);

	if (probes < MEASUREMENT_MIN || times < 1)
		return 0;
	return (uint64_t)(fmin(times, CALIBRATION_GROWTH) * (double)references);
}

static uint64_t growth_own_limit(const struct growth *growth, const struct policy_purpose *purpose,
				 unsigned shares)
{
	uint64_t limit = 0;

	for (const Biomatch__Node__V1__Measurement *m = growth->measurement; m; m = m->successor)
		limit = MAX(limit, growth_measured(purpose, shares, m->probes, m->references));
	return limit;
}

/* Returns the most references that a purpose can search today. */
static uint64_t growth_limit(const struct growth *growth, const struct policy_purpose *purpose,
			     unsigned shares)
{
	const uint64_t by_pack = strictness_room(growth->pack, purpose->target_fpir / shares, 1);
	const uint64_t own = growth_own_limit(growth, purpose, shares);

	return MAX(by_pack, own);
}

uint32_t growth_probes(const struct growth *growth)
{
	const struct policy_purpose *purpose = NULL;
	double most = growth->measurement ? growth->measurement->wanted : MEASUREMENT_DEFAULT;

	while ((purpose = growth_next_user(growth->policy, growth->set->name, purpose))) {
		const double fpir =
			purpose->target_fpir / growth_shares(purpose) / CALIBRATION_GROWTH;
		const double plain = log(1 - ACCURACY_CONFIDENCE) / log1p(-fpir);
		/* An extrapolation needs fewer people, but has a minimum of its own. */
		const double fewer = fmax(plain / growth_reach(purpose, ACCURACY_TAIL_PROBES),
					  ACCURACY_TAIL_PROBES);

		most = fmax(most, ceil(fmin(plain, fewer)));
	}
	return (uint32_t)fmin(most, MEASUREMENT_MAX);
}

/* Returns the limit after a measurement at a size. Each reference until then may be a new person.
 */
static uint64_t growth_limit_after(const struct growth *growth,
				   const struct policy_purpose *purpose, unsigned shares,
				   uint64_t references)
{
	const Biomatch__Node__V1__Measurement *last = measurement_latest(growth->measurement);
	uint64_t people = growth->set->subjects + references - growth->set->encounters;

	/* Some people have no usable picture. If they counted, the job would measure for ever. */
	if (last && last->probes < last->wanted)
		people = MIN(people, last->probes + references - MIN(last->references, references));
	return growth_measured(purpose, shares, MIN(people, growth_probes(growth)), references);
}

bool growth_gains(const struct growth *growth, const struct policy_purpose *purpose,
		  unsigned shares)
{
	return growth_limit_after(growth, purpose, shares, growth->set->encounters) >
	       growth_limit(growth, purpose, shares);
}

static enum growth_need growth_need_of(const struct growth *growth,
				       const struct policy_purpose *purpose, unsigned shares)
{
	const Biomatch__Node__V1__Measurement *last = measurement_latest(growth->measurement);
	const uint64_t now = growth->set->encounters, then = last ? last->references : 0;
	const uint64_t most = growth_limit(growth, purpose, shares);
	/* A purpose that prefers the gallery's measurement must not fall back to the pack. */
	const uint64_t limit = last && policy_goes_by_gallery(purpose)
				       ? growth_own_limit(growth, purpose, shares)
				       : most;

	if ((double)now < GROWTH_FULL * (double)limit ||
	    growth_limit_after(growth, purpose, shares, now) <= limit)
		return GROWTH_ENOUGH;
	if (now >= limit)
		return now >= most ? GROWTH_NOW : GROWTH_SOON;
	return now > then && (double)(now - then) > GROWTH_GROWN * (double)(limit - then)
		       ? GROWTH_SOON
		       : GROWTH_ENOUGH;
}

enum growth_need growth_find_need(const struct growth *growth)
{
	const struct policy_purpose *purpose = NULL;
	enum growth_need most = GROWTH_ENOUGH;

	while ((purpose = growth_next_user(growth->policy, growth->set->name, purpose))) {
		for (unsigned shares = growth_shares(purpose); shares; shares--) {
			const enum growth_need need = growth_need_of(growth, purpose, shares);

			most = MAX(most, need);
		}
	}
	return most;
}

/*
 * Beyond a limit, searches fail already, and a refusal would save none. A purpose with several
 * galleries may search each alone, so only the limit for one gallery refuses a write for good.
 */
static int growth_check_purpose(struct service_call *call, const struct growth *growth,
				const struct policy_purpose *purpose, bool may_outgrow)
{
	const uint64_t references = growth->set->encounters;

	for (unsigned shares = growth_shares(purpose); shares; shares--) {
		if (references != growth_limit(growth, purpose, shares))
			continue;
		if (growth_gains(growth, purpose, shares))
			return hurry_refuse(call, growth->set);
		if (shares == purpose->max_frames && !may_outgrow)
			return call_failf(call, BM_ETARGET, "gallery",
					  "purpose %s can search at most %" PRIu64
					  " references of gallery %s, whose people are too few to "
					  "measure it for more; raise that purpose's target_fpir, "
					  "give it expected_only, or erase pictures",
					  purpose->name, references, growth->set->name);
	}
	return 0;
}

int growth_check_write(struct service_call *call, struct db_txn *txn, const char *gallery,
		       bool may_outgrow)
{
	const struct policy *policy = call->policy->policy;
	const struct policy_purpose *purpose = growth_next_user(policy, gallery, NULL);
	struct gallery_store *store = call->service->options.store;
	Biomatch__Node__V1__Measurement *stored = NULL;
	struct gallery_snapshot *snapshot;
	struct gallery_info set;
	struct growth growth;
	int error;

	while (purpose && !growth_is_vital(policy, purpose, gallery))
		purpose = growth_next_user(policy, gallery, purpose);
	if (!purpose)
		return 0;
	snapshot = gallery_snapshot_of(store, txn, &call->arena);
	error = snapshot ? gallery_find(snapshot, gallery, &set) : BM_ENOMEM;
	if (!error)
		error = measurement_read_in(store, txn, &set, &call->arena, &stored);
	/* The write itself reports a missing gallery, and the job a damaged measurement. */
	if (error)
		return error == BM_ENOGALLERY || error == BM_ECORRUPT ? txn->error : error;
	growth = growth_of(policy, call->pack, &set, stored);
	for (; !error && purpose; purpose = growth_next_user(policy, gallery, purpose)) {
		if (growth_is_vital(policy, purpose, gallery))
			error = growth_check_purpose(call, &growth, purpose, may_outgrow);
	}
	return error;
}

/* Returns how many frames and galleries may share a search's rate; 0 if no search is supported. */
static unsigned growth_supported(const struct growth *model, const struct policy_purpose *purpose,
				 uint64_t references)
{
	unsigned shares = growth_lacks_own(model, purpose) ? 0 : growth_shares(purpose);

	while (shares && references > growth_limit(model, purpose, shares))
		shares--;
	return shares;
}

static struct growth_handover growth_compare(const struct growth *first,
					     const struct growth *second)
{
	const char *gallery = first->set->name;
	const uint64_t references = first->set->encounters;
	const struct policy_purpose *p = growth_next_user(first->policy, gallery, NULL);
	struct growth_handover out = {.is_measured = second->measurement, .searches = !p};

	for (; p; p = growth_next_user(first->policy, gallery, p)) {
		const unsigned shares = growth_supported(second, p, references);

		out.searches = out.searches || shares;
		if (!out.unsupported && shares < growth_supported(first, p, references))
			out.unsupported = p;
	}
	return out;
}

int growth_find_handover(const struct service_call *call, struct gallery_snapshot *snapshot,
			 const struct gallery_info *gallery, const struct gallery_info *staged,
			 struct growth_handover *out)
{
	const struct service_options *options = &call->service->options;
	const struct policy *policy = call->policy->policy;
	struct db_txn *txn = gallery_snapshot_txn(snapshot);
	Biomatch__Node__V1__Measurement *stored[2];
	struct arena arena;
	int error;

	arena_init(&arena, 2 * GROWTH_MEMORY);
	error = measurement_read_in(options->store, txn, gallery, &arena, &stored[0])
			?: measurement_read_in(options->store, txn, staged, &arena, &stored[1]);
	if (!error) {
		const struct growth first = growth_of(policy, call->pack, gallery, stored[0]);
		const struct growth second = growth_of(policy, options->staged, staged, stored[1]);

		*out = growth_compare(&first, &second);
	}
	arena_deinit(&arena);
	return error;
}

static void growth_tighten(struct service_limit *limit, const struct gallery_info *gallery,
			   const struct policy_purpose *purpose, uint64_t references)
{
	if (*limit->purpose && limit->references <= references)
		return;
	snprintf(limit->purpose, sizeof(limit->purpose), "%s", purpose->name);
	limit->references = references;
	limit->used = (double)gallery->encounters / fmax((double)references, 1);
}

/* A limit that a measurement will raise is none. */
static void growth_list_limits(const struct growth *growth, struct service_limits *out)
{
	const struct gallery_info *set = growth->set;
	const struct policy_purpose *p = NULL;

	while ((p = growth_next_user(growth->policy, set->name, p))) {
		const uint64_t limit = growth_limit(growth, p, p->max_frames);

		if (p->gallery_size)
			growth_tighten(&out->designed, set, p, p->gallery_size);
		if (growth_limit_after(growth, p, p->max_frames, MAX(limit, set->encounters)) >
		    limit)
			continue;
		growth_tighten(&out->calibrated, set, p, limit);
		if (growth_is_vital(growth->policy, p, set->name))
			growth_tighten(&out->enforced, set, p, limit);
	}
}

int service_limits_under(const struct policy *policy, const struct pack *pack,
			 const struct gallery_store *store, struct gallery_snapshot *snapshot,
			 const struct gallery_info *gallery, struct service_limits *out)
{
	Biomatch__Node__V1__Measurement *stored;
	struct arena arena;
	int error;

	*out = (struct service_limits){0};
	arena_init(&arena, GROWTH_MEMORY);
	error = measurement_read_in(store, gallery_snapshot_txn(snapshot), gallery, &arena,
				    &stored);
	if (!error) {
		const struct growth growth = growth_of(policy, pack, gallery, stored);

		growth_list_limits(&growth, out);
	}
	arena_deinit(&arena);
	return error;
}
