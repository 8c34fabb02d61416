/*
 * How strict must a search of this gallery be? One call does as much of a measurement (probing.h)
 * as fits into a slice of time, and makes way for other searches after every pass.
 */
#include <math.h>

#include "base/clock.h"
#include "closest.h"
#include "probing.h"
#include "service/matching/decide/report.h"
#include "service/matching/decide/search.h"

#define MEASURE_SLICE_NS ((int64_t)1000000000)
/* The pairs of one response: its suspects, and at the end the closest ones. */
#define MEASURE_PAGE 1000
/* From the laxest target down, 1, 0.5 and 0.2 times each power of ten. */
#define MEASURE_POINTS 24

struct measure {
	struct search search; /* is shared with no other call */
	struct probing run;
	struct gallery_crew crew;
	Biomatch__V1__DuplicatePair **suspects;
	struct outcome_score *scores; /* two for each pair of the response */
	size_t n_suspects;
	Biomatch__V1__SearchPoint **points;
	size_t n_points;
	bool can_stage;
};

static int measure_begin(struct service_call *call, uint32_t wanted)
{
	struct measure *m = call->state;

	m->run.all = call_message(call, &biomatch__node__v1__measurement__descriptor);
	if (!m->run.all)
		return BM_ENOMEM;
	if (wanted && (wanted < MEASUREMENT_MIN || wanted > MEASUREMENT_MAX))
		return call_failf(call, BM_EINVAL, "probes", "%d to %d people", MEASUREMENT_MIN,
				  MEASUREMENT_MAX);
	m->run.all->wanted = wanted ? wanted : MEASUREMENT_DEFAULT;
	return 0;
}

static int measure_prepare(struct service_call *call)
{
	const Biomatch__V1__MeasureGalleryRequest *request = CALL_REQUEST(call, MeasureGallery);
	struct measure *m = call->state;
	int error = call_check_text(call, "gallery", request->gallery, 1, GALLERY_NAME_MAX);

	if (!error)
		error = call_allow(call, request->purpose, request->gallery);
	if (!error)
		error = request->measurement.len ? measurement_unseal(call, request->measurement,
								      request->gallery, &m->run.all)
						 : measure_begin(call, request->probes);
	if (!error && m->run.all->complete)
		error = call_fail(call, BM_EINVAL, "measurement", "it is complete already");
	m->run.arena = &call->arena;
	if (!error)
		error = probing_prepare(&m->run);
	if (!error)
		error = closest_prepare(call, m->run.all);
	if (error)
		return error;
	m->suspects = call_alloc(call, MEASURE_PAGE * sizeof(*m->suspects));
	m->scores = call_alloc(call, 2 * MEASURE_PAGE * sizeof(*m->scores));
	call->search = &m->search;
	return m->suspects && m->scores ? 0 : BM_ENOMEM;
}

static int measure_choose_model(struct service_call *call, struct gallery_snapshot *snapshot)
{
	const Biomatch__V1__MeasureGalleryRequest *request = CALL_REQUEST(call, MeasureGallery);
	struct measure *m = call->state;
	struct gallery_info staged;

	m->can_stage = measurement_can_stage(call->service, snapshot, &m->run.gallery, &staged);
	if (!request->staged)
		return 0;
	if (!m->can_stage)
		return call_failf(call, BM_ECOVERAGE, "staged",
				  "this node has no second model with templates of %d people in "
				  "the gallery; see biomatch model status",
				  MEASUREMENT_MIN);
	m->run.gallery = staged;
	call->decider = call->service->options.staged;
	return 0;
}

static int measure_open(struct service_call *call, struct gallery_snapshot *snapshot)
{
	struct measure *m = call->state;
	int error = find_gallery(call, snapshot, call->request.galleries[0], "gallery",
				 &m->run.gallery);

	if (!error)
		error = measure_choose_model(call, snapshot);
	if (error || m->run.all->measured_ms)
		return error ? error : measurement_check(call, m->run.all, &m->run.gallery);
	probing_begin(&m->run);
	return 0;
}

/* What is returned lives as long as the call, the rest of a pass ends with it. */
static int measure_add_suspect(struct service_call *call, const struct probing_probe *probe,
			       const struct gallery_candidate *found)
{
	const struct strictness alike = {.pack = call_pack(call),
					 .threshold = call_pack(call)->band_mate};
	struct gallery_candidate *other = call_alloc(call, sizeof(*other));
	Biomatch__V1__DuplicatePair *pair =
		call_message(call, &biomatch__v1__duplicate_pair__descriptor);
	const char *gallery = call->request.galleries[0];
	struct measure *m = call->state;

	if (!other || !pair)
		return BM_ENOMEM;
	*other = *found;
	pair->subject_id = arena_strndup(&call->arena, probe->subject, strlen(probe->subject));
	pair->encounter_id =
		arena_strndup(&call->arena, probe->encounter, strlen(probe->encounter));
	pair->duplicate = search_candidate(call, &alike, probe->recognisability, gallery, other);
	if (!pair->subject_id || !pair->encounter_id || !pair->duplicate)
		return BM_ENOMEM;
	m->scores[2 * m->n_suspects] =
		(struct outcome_score){gallery, pair->subject_id, found->score, 0};
	m->scores[2 * m->n_suspects + 1] =
		(struct outcome_score){gallery, other->subject, found->score, 0};
	m->suspects[m->n_suspects++] = pair;
	return 0;
}

static int measure_add_pair(void *ctx, const struct probing_probe *probe,
			    const struct gallery_candidate *found, float score, bool is_suspect)
{
	struct service_call *call = ctx;
	Biomatch__Node__V1__MeasuredPair pair = BIOMATCH__NODE__V1__MEASURED_PAIR__INIT;

	if (is_suspect)
		return measure_add_suspect(call, probe, found);
	pair.subject = (char *)(uintptr_t)probe->subject;
	pair.encounter = (char *)(uintptr_t)probe->encounter;
	pair.other = (char *)(uintptr_t)found->subject;
	pair.other_encounter = (char *)(uintptr_t)found->encounter;
	pair.score = score;
	return closest_add(call, ((struct measure *)call->state)->run.all, &pair);
}

/* Whether there is time for another pass. */
static bool measure_go_on(const struct service_call *call, int64_t until_ns)
{
	const struct measure *m = call->state;
	struct batch_stat others;

	if (m->run.all->complete ||
	    m->n_suspects + GALLERY_MAX_SEARCHES + CLOSEST_MAX > MEASURE_PAGE ||
	    clock_monotonic_ns() >= until_ns)
		return false;
	batch_pool_stat(call->service->scan, &others);
	return !others.waiting;
}

static Biomatch__V1__MeasuredShare *measure_share(struct service_call *call, size_t k, size_t n)
{
	const struct accuracy_rate share = accuracy_exact_share(k, n);

	return report_share(call, &share);
}

static size_t measure_reached(const struct probing_scores *scores, float threshold)
{
	size_t n = 0;

	while (n < scores->n && scores->best[n] >= threshold)
		n++;
	return n;
}

static int measure_add_point(struct service_call *call, double target, float threshold,
			     bool measured)
{
	struct measure *m = call->state;
	const size_t probes = m->run.strangers.n, missed = m->run.mates.n;
	Biomatch__V1__SearchPoint *point =
		call_message(call, &biomatch__v1__search_point__descriptor);

	if (!point)
		return BM_ENOMEM;
	m->points[m->n_points++] = point;
	point->target_fpir = target;
	point->threshold = threshold;
	if (missed >= MEASUREMENT_MIN) {
		point->fnir = measure_share(
			call, missed - measure_reached(&m->run.mates, threshold), missed);
		if (!point->fnir)
			return BM_ENOMEM;
	}
	if (!measured)
		return 0;
	point->fpir = measure_share(call, measure_reached(&m->run.strangers, threshold), probes);
	return point->fpir ? 0 : BM_ENOMEM;
}

/* All are searched for: what that says. */
static int measure_conclude(struct service_call *call)
{
	static const double steps[] = {1, 0.5, 0.2};
	struct measure *m = call->state;
	const struct accuracy_strangers strangers = {m->run.strangers.best, m->run.strangers.n,
						     m->run.strangers.n};
	float threshold;
	int error = 0;

	if (m->run.strangers.n < MEASUREMENT_MIN)
		return call_failf(call, BM_EINVAL, "gallery",
				  "%zu people can be searched for, and %d are needed to say "
				  "anything",
				  m->run.strangers.n, MEASUREMENT_MIN);
	m->points = call_alloc(call, MEASURE_POINTS * sizeof(*m->points));
	if (!m->points)
		return BM_ENOMEM;
	probing_conclude(&m->run);
	for (int i = 1; !error && i < MEASURE_POINTS - 2; i++) {
		const double target = steps[i % 3] / pow(10, i / 3);

		if (accuracy_search_threshold(&strangers, target, &threshold))
			break;
		error = measure_add_point(call, target, threshold, true);
	}
	for (int i = MEASUREMENT_STEPS - 1; !error && i < MEASUREMENT_BEYOND;
	     i += MEASUREMENT_STEPS) {
		if (m->run.beyond[i] > 0)
			error = measure_add_point(call, probing_beyond_fpir(&m->run, i),
						  m->run.beyond[i], false);
	}
	return error;
}

static int measure_run(struct service_call *call, struct gallery_snapshot *snapshot)
{
	const int64_t until_ns = clock_monotonic_ns() + MEASURE_SLICE_NS;
	struct measure *m = call->state;
	int error = measure_open(call, snapshot);

	if (error)
		return error;
	m->crew = (struct gallery_crew){search_share, call->service->scan};
	m->run.crew = &m->crew;
	m->run.store = call->service->options.store;
	m->run.pack = call_pack(call);
	m->run.stop = call_should_stop;
	m->run.found = measure_add_pair;
	m->run.ctx = call;
	do {
		error = probing_pass(&m->run, snapshot);
	} while (!error && measure_go_on(call, until_ns));
	if (!error && m->run.all->complete)
		error = measure_conclude(call);
	if (!error && m->run.all->complete)
		error = closest_drop_erased(call, snapshot, &m->run.gallery, m->run.all);
	probing_store(&m->run);
	m->search.compared = m->run.compared;
	return error;
}

static void measure_scan(struct service *service, struct service_call *const *calls, size_t n,
			 int *errors)
{
	(void)service;
	(void)n;
	errors[0] = search_alone(calls[0], measure_run);
}

static int measure_decide(struct service_call *call, struct outcome *outcome)
{
	const struct measure *m = call->state;
	Biomatch__V1__MeasureGalleryResponse *out =
		call_message(call, &biomatch__v1__measure_gallery_response__descriptor);
	int error;

	if (!out)
		return BM_ENOMEM;
	if (m->can_stage)
		out->staged_model = (char *)(uintptr_t)call->service->options.staged->model;
	out->complete = m->run.all->complete;
	out->searched = m->run.all->probes;
	out->probes = m->run.all->complete ? m->run.all->probes : m->run.all->wanted;
	out->mated = (uint32_t)m->run.mates.n;
	out->references = m->run.all->references;
	out->suspects = m->suspects;
	out->n_suspects = m->n_suspects;
	out->points = m->points;
	out->n_points = m->n_points;
	out->least_fpir = accuracy_least_fpir(out->probes);
	out->times = report_times(call);
	outcome->response = &out->base;
	outcome->scores = m->scores;
	outcome->n_scores = 2 * m->n_suspects;
	outcome->compared = m->search.compared;
	outcome->listed = m->run.all->probes;
	error = out->times ? 0 : BM_ENOMEM;
	if (!error && out->complete)
		error = closest_report(call, m->run.all, out, outcome);
	return error ? error : measurement_seal(call, m->run.all, &out->measurement);
}

const struct rpc measure_gallery_rpc = {
	RPC_OF(MatchingService, MeasureGallery),
	.operation = POLICY_CALIBRATE,
	.audit = true,
	.state_size = sizeof(struct measure),
	.prepare = measure_prepare,
	.scan = measure_scan,
	.decide = measure_decide,
};
