/*
 * How strict must a search of this gallery be? Searches with a reference of one person after the
 * other, in the order of their pseudonyms, which is as good as drawn by lot. All that is enrolled
 * of the person is left out, so whoever is found is a stranger; how the person's other encounters
 * score is known without a search. One call does as much as fits into a slice of time, and makes
 * way for other searches after every pass.
 */
#include <math.h>
#include <stdlib.h>

#include "base/clock.h"
#include "closest.h"
#include "measurement.h"
#include "service/decide/report.h"
#include "service/decide/search.h"

#define MEASURE_SLICE_NS ((int64_t)1000000000)
/* The pairs of one response: its suspects, and at the end the closest ones. */
#define MEASURE_PAGE  1000
#define MEASURE_ARENA ((size_t)16 << 20)
/* Strangers that a search lists: the best may be the person under other names. */
#define MEASURE_STRANGERS 8
/* From the laxest target down, 1, 0.5 and 0.2 times each power of ten. */
#define MEASURE_POINTS 24

struct measure_scores {
	float *best; /* with room for all probes */
	size_t n;
};

struct measure {
	struct search search; /* is shared with no other call */
	struct gallery_info gallery;
	Biomatch__Node__V1__Measurement *all;
	struct measure_scores strangers, others, mates;
	Biomatch__V1__DuplicatePair **suspects;
	struct outcome_score *scores; /* two for each pair of the response */
	size_t n_suspects;
	Biomatch__V1__SearchPoint **points;
	size_t n_points;
};

/* A person to search for. */
struct measure_probe {
	const char *subject, *encounter;
	float *embedding, recognisability, mate;
	bool has_mate;
};

struct measure_pass {
	struct arena arena;
	struct gallery_listed listed[GALLERY_MAX_SEARCHES];
	struct measure_probe probes[GALLERY_MAX_SEARCHES];
	struct gallery_search searches[GALLERY_MAX_SEARCHES];
	size_t n;
};

static int measure_begin(struct service_call *call, uint32_t wanted)
{
	struct measure *m = call->state;

	m->all = call_message(call, &biomatch__node__v1__measurement__descriptor);
	if (!m->all)
		return BM_ENOMEM;
	if (wanted && (wanted < MEASUREMENT_MIN || wanted > MEASUREMENT_MAX))
		return call_failf(call, BM_EINVAL, "probes", "%d to %d people", MEASUREMENT_MIN,
				  MEASUREMENT_MAX);
	m->all->wanted = wanted ? wanted : MEASUREMENT_DEFAULT;
	return 0;
}

static int measure_load_scores(struct service_call *call, ProtobufCBinaryData from, size_t room,
			       struct measure_scores *to)
{
	to->n = from.len / sizeof(float);
	to->best = to->n <= room ? call_alloc(call, (room + 1) * sizeof(float)) : NULL;
	if (to->best && from.len)
		memcpy(to->best, from.data, to->n * sizeof(float));
	return to->best ? 0 : BM_ENOMEM;
}

static int measure_prepare(struct service_call *call)
{
	const Biomatch__V1__MeasureGalleryRequest *request = (const void *)call->request.message;
	struct measure *m = call->state;
	int error = call_check_text(call, "gallery", request->gallery, 1, GALLERY_NAME_MAX);

	if (!error)
		error = call_allow(call, request->purpose, request->gallery);
	if (!error)
		error = request->measurement.len ? measurement_unseal(call, request->measurement,
								      request->gallery, &m->all)
						 : measure_begin(call, request->probes);
	if (!error && m->all->complete)
		error = call_fail(call, BM_EINVAL, "measurement", "it is complete already");
	if (!error)
		error = measure_load_scores(call, m->all->strangers, m->all->wanted, &m->strangers);
	if (!error)
		error = measure_load_scores(call, m->all->others, m->all->wanted, &m->others);
	if (!error)
		error = measure_load_scores(call, m->all->mates, m->all->wanted, &m->mates);
	if (!error)
		error = closest_prepare(call, m->all);
	if (error)
		return error;
	m->suspects = call_alloc(call, MEASURE_PAGE * sizeof(*m->suspects));
	m->scores = call_alloc(call, 2 * MEASURE_PAGE * sizeof(*m->scores));
	call->search = &m->search;
	return m->suspects && m->scores ? 0 : BM_ENOMEM;
}

static int measure_open(struct service_call *call, struct gallery_snapshot *snapshot)
{
	struct measure *m = call->state;
	int error =
		find_gallery(call, snapshot, call->request.galleries[0], "gallery", &m->gallery);

	if (error || m->all->measured_ms)
		return error ? error : measurement_check(call, m->all, &m->gallery);
	m->all->gallery = m->gallery.name;
	m->all->created_ms = m->gallery.created_ms;
	m->all->digest = (ProtobufCBinaryData){PACK_SHA256_LEN, m->gallery.digest};
	m->all->measured_ms = clock_wall_ms();
	m->all->references = m->gallery.encounters;
	return 0;
}

static bool measure_is_usable(const struct gallery_encounter *encounter, int64_t now_ms)
{
	return !encounter->inactive && encounter->expires_ms > now_ms;
}

/* The newest encounter, as the next live picture will be newer still; NULL for none. */
static const struct gallery_encounter *measure_choose(const struct service_call *call,
						      const struct gallery_subject *subject)
{
	const struct pack_recognisability *gate = &call->pack->recognisability;
	const struct gallery_encounter *newest = NULL;
	int64_t now_ms = clock_wall_ms();

	for (size_t i = 0; i < subject->n; i++) {
		const struct gallery_encounter *one = &subject->encounters[i];
		const bool refused = gate->weights && one->recognisability > 0 &&
				     one->recognisability < gate->probe;

		if (measure_is_usable(one, now_ms) && !refused &&
		    (!newest || one->captured_ms >= newest->captured_ms))
			newest = one;
	}
	return newest;
}

/* How well the person's other encounters would be found. */
static int measure_find_mate(const struct service_call *call, struct gallery_snapshot *snapshot,
			     const struct gallery_subject *subject, struct arena *arena,
			     struct measure_probe *probe)
{
	const struct gallery_info *gallery = &((const struct measure *)call->state)->gallery;
	float *other = arena_alloc(arena, gallery->dim * sizeof(*other));
	struct gallery_encounter facts;
	int error = other ? 0 : BM_ENOMEM;

	for (size_t i = 0; !error && i < subject->n; i++) {
		float margin, score;

		if (!measure_is_usable(&subject->encounters[i], clock_wall_ms()) ||
		    !strcmp(subject->encounters[i].id, probe->encounter))
			continue;
		error = gallery_template(snapshot, gallery, probe->subject,
					 subject->encounters[i].id, other, &facts);
		if (error)
			break;
		margin = pack_margin(call->pack, probe->recognisability, facts.recognisability);
		score = pack_score(call->pack, probe->embedding, other, margin) - margin;
		if (!probe->has_mate || score > probe->mate)
			probe->mate = score;
		probe->has_mate = true;
	}
	return error;
}

/* embedding is NULL for a person without an encounter that can be searched for. */
static int measure_load_probe(const struct service_call *call, struct gallery_snapshot *snapshot,
			      const char *id, struct arena *arena, struct measure_probe *out)
{
	const struct gallery_info *gallery = &((const struct measure *)call->state)->gallery;
	const struct gallery_encounter *chosen;
	struct gallery_encounter facts;
	struct gallery_subject subject;
	int error = gallery_subject(snapshot, gallery, id, arena, &subject);

	*out = (struct measure_probe){.subject = id};
	if (error)
		return error;
	chosen = measure_choose(call, &subject);
	if (!chosen)
		return 0;
	out->encounter = chosen->id;
	out->recognisability = chosen->recognisability;
	out->embedding = arena_alloc(arena, gallery->dim * sizeof(float));
	if (!out->embedding)
		return BM_ENOMEM;
	error = gallery_template(snapshot, gallery, id, chosen->id, out->embedding, &facts);
	return error ? error : measure_find_mate(call, snapshot, &subject, arena, out);
}

/* The next people, as many as share a pass. */
static int measure_load(struct service_call *call, struct gallery_snapshot *snapshot,
			struct measure_pass *pass)
{
	struct measure *m = call->state;
	size_t max = m->all->wanted - m->strangers.n, listed = 0;
	int error;

	if (max > GALLERY_MAX_SEARCHES)
		max = GALLERY_MAX_SEARCHES;
	error = gallery_list_subjects(snapshot, &m->gallery, m->all->after, &pass->arena,
				      pass->listed, max, &listed);
	pass->n = 0;
	for (size_t i = 0; !error && i < listed; i++) {
		struct measure_probe *probe = &pass->probes[pass->n];

		error = measure_load_probe(call, snapshot, pass->listed[i].id, &pass->arena, probe);
		pass->n += !error && probe->embedding;
	}
	if (!error && listed) {
		const char *last = pass->listed[listed - 1].id;

		m->all->after = arena_strndup(&call->arena, last, strlen(last));
		error = m->all->after ? 0 : BM_ENOMEM;
	}
	m->all->complete = !error && listed < max;
	return error;
}

static struct gallery_search measure_search(struct service_call *call, struct measure_pass *pass,
					    const struct measure_probe *probe)
{
	const struct measure *m = call->state;

	return (struct gallery_search){
		.probe = probe->embedding,
		.dim = m->gallery.dim,
		.recognisability = probe->recognisability,
		/* A stranger below it counts as one there: no threshold is that low. */
		.threshold = call->pack->band_stranger,
		.max_candidates = MEASURE_STRANGERS,
		.now_ms = clock_wall_ms(),
		.other_than = probe->subject,
		.stop = call_should_stop,
		.stop_ctx = call,
		.arena = &pass->arena,
	};
}

/* What is returned lives as long as the call, the rest of a pass ends with it. */
static int measure_add_suspect(struct service_call *call, const struct measure_probe *probe,
			       const struct gallery_candidate *found)
{
	const struct strictness alike = {.pack = call->pack, .threshold = call->pack->band_mate};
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

static int measure_add_closest(struct service_call *call, const struct measure_probe *probe,
			       const struct gallery_candidate *found, float score)
{
	Biomatch__Node__V1__MeasuredPair pair = BIOMATCH__NODE__V1__MEASURED_PAIR__INIT;

	pair.subject = (char *)(uintptr_t)probe->subject;
	pair.encounter = (char *)(uintptr_t)probe->encounter;
	pair.other = (char *)(uintptr_t)found->subject;
	pair.other_encounter = (char *)(uintptr_t)found->encounter;
	pair.score = score;
	return closest_add(call, ((struct measure *)call->state)->all, &pair);
}

/*
 * Candidates come by their scores, not by what these are worth. What a full list leaves out is
 * worth no more than its last score, so that counts as found where nothing better was: an error is
 * on the strict side.
 */
static int measure_keep(struct service_call *call, const struct measure_probe *probe,
			const struct gallery_result *result)
{
	const float alike = call->pack->band_mate;
	const struct gallery_candidate *closest = NULL;
	float best = call->pack->band_stranger, other = best, most = 0;
	struct measure *m = call->state;
	int error;

	if (result->n == MEASURE_STRANGERS)
		best = other = fmaxf(best, result->candidates[result->n - 1].score);
	for (size_t i = 0; i < result->n; i++) {
		const struct gallery_candidate *found = &result->candidates[i];
		const float worth = found->score - pack_margin(call->pack, probe->recognisability,
							       found->recognisability);

		best = fmaxf(best, worth);
		if (worth < alike)
			other = fmaxf(other, worth);
		if (!closest || worth > most) {
			closest = found;
			most = worth;
		}
	}
	m->strangers.best[m->strangers.n++] = best;
	m->others.best[m->others.n++] = other;
	if (probe->has_mate)
		m->mates.best[m->mates.n++] = probe->mate;
	m->search.compared += result->compared;
	if (!closest || best <= call->pack->band_stranger)
		return 0;
	error = measure_add_closest(call, probe, closest, best);
	return error || most < alike ? error : measure_add_suspect(call, probe, closest);
}

static int measure_pass(struct service_call *call, struct gallery_snapshot *snapshot,
			struct measure_pass *pass)
{
	const struct gallery_crew crew = {search_share, call->service->scan};
	struct gallery_search *list[GALLERY_MAX_SEARCHES];
	struct measure *m = call->state;
	int error = measure_load(call, snapshot, pass);

	if (error || !pass->n)
		return error;
	for (size_t i = 0; i < pass->n; i++) {
		pass->searches[i] = measure_search(call, pass, &pass->probes[i]);
		list[i] = &pass->searches[i];
	}
	gallery_identify(snapshot, &m->gallery, list, pass->n, &crew);
	for (size_t i = 0; !error && i < pass->n; i++) {
		error = pass->searches[i].error;
		if (!error)
			error = measure_keep(call, &pass->probes[i], &pass->searches[i].result);
	}
	if (m->strangers.n == m->all->wanted)
		m->all->complete = true;
	return error;
}

/* Whether there is time for another pass. */
static bool measure_go_on(const struct service_call *call, int64_t until_ns)
{
	const struct measure *m = call->state;
	struct batch_stat others;

	if (m->all->complete || m->n_suspects + GALLERY_MAX_SEARCHES + CLOSEST_MAX > MEASURE_PAGE ||
	    clock_monotonic_ns() >= until_ns)
		return false;
	batch_pool_stat(call->service->scan, &others);
	return !others.waiting;
}

static int measure_by_score(const void *a, const void *b)
{
	const float x = *(const float *)a, y = *(const float *)b;

	return (x < y) - (x > y);
}

static Biomatch__V1__MeasuredShare *measure_share(struct service_call *call, size_t k, size_t n)
{
	const struct accuracy_rate share = accuracy_exact_share(k, n);

	return report_share(call, &share);
}

static size_t measure_reached(const struct measure_scores *scores, float threshold)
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
	const size_t probes = m->strangers.n, missed = m->mates.n;
	Biomatch__V1__SearchPoint *point =
		call_message(call, &biomatch__v1__search_point__descriptor);

	if (!point)
		return BM_ENOMEM;
	m->points[m->n_points++] = point;
	point->target_fpir = target;
	point->threshold = threshold;
	if (missed >= MEASUREMENT_MIN) {
		point->fnir =
			measure_share(call, missed - measure_reached(&m->mates, threshold), missed);
		if (!point->fnir)
			return BM_ENOMEM;
	}
	if (!measured)
		return 0;
	point->fpir = measure_share(call, measure_reached(&m->strangers, threshold), probes);
	point->fpir_without_suspects =
		measure_share(call, measure_reached(&m->others, threshold), probes);
	return point->fpir && point->fpir_without_suspects ? 0 : BM_ENOMEM;
}

/* Thresholds for rates that are too small for these probes. */
static int measure_extrapolate(struct service_call *call,
			       const struct accuracy_strangers *strangers)
{
	struct measure *m = call->state;
	const double least = accuracy_least_fpir(strangers->probes);
	float *beyond = call_alloc(call, MEASUREMENT_BEYOND * sizeof(*beyond));
	struct accuracy_beyond one;
	int error = beyond ? 0 : BM_ENOMEM;

	for (int i = 0; !error && i < MEASUREMENT_BEYOND; i++) {
		const double target = least * pow(10, -(i + 1.0) / MEASUREMENT_STEPS);

		/* The last one is at the limit, which rounding must not pass. */
		if (accuracy_extrapolate(strangers, target * (1 + 1e-9), &one))
			continue;
		beyond[i] = one.limit;
		if ((i + 1) % MEASUREMENT_STEPS == 0)
			error = measure_add_point(call, target, one.limit, false);
	}
	m->all->beyond =
		(ProtobufCBinaryData){MEASUREMENT_BEYOND * sizeof(*beyond), (uint8_t *)beyond};
	return error;
}

/* All are searched for: what that says. */
static int measure_conclude(struct service_call *call)
{
	static const double steps[] = {1, 0.5, 0.2};
	struct measure *m = call->state;
	const struct accuracy_strangers strangers = {m->strangers.best, m->strangers.n,
						     m->strangers.n};
	float threshold;
	int error = 0;

	if (m->strangers.n < MEASUREMENT_MIN)
		return call_failf(call, BM_EINVAL, "gallery",
				  "%zu people can be searched for, and %d are needed to say "
				  "anything",
				  m->strangers.n, MEASUREMENT_MIN);
	m->points = call_alloc(call, MEASURE_POINTS * sizeof(*m->points));
	if (!m->points)
		return BM_ENOMEM;
	qsort(m->strangers.best, m->strangers.n, sizeof(float), measure_by_score);
	qsort(m->others.best, m->others.n, sizeof(float), measure_by_score);
	qsort(m->mates.best, m->mates.n, sizeof(float), measure_by_score);
	for (int i = 1; !error && i < MEASURE_POINTS - 2; i++) {
		const double target = steps[i % 3] / pow(10, i / 3);

		if (accuracy_search_threshold(&strangers, target, &threshold))
			break;
		error = measure_add_point(call, target, threshold, true);
	}
	return error ? error : measure_extrapolate(call, &strangers);
}

static ProtobufCBinaryData measure_pack(const struct measure_scores *scores, size_t n)
{
	return (ProtobufCBinaryData){.len = n * sizeof(float), .data = (uint8_t *)scores->best};
}

/* What goes on to the next call, or to the store, which needs the higher half alone. */
static void measure_store(struct measure *m)
{
	const bool complete = m->all->complete;

	m->all->probes = (uint32_t)m->strangers.n;
	m->all->strangers =
		measure_pack(&m->strangers, complete ? m->strangers.n / 2 + 1 : m->strangers.n);
	m->all->others = measure_pack(&m->others, complete ? 0 : m->others.n);
	m->all->mates = measure_pack(&m->mates, complete ? 0 : m->mates.n);
	if (complete)
		m->all->after = (char *)(uintptr_t) "";
}

static int measure_run(struct service_call *call, struct gallery_snapshot *snapshot)
{
	const int64_t until_ns = clock_monotonic_ns() + MEASURE_SLICE_NS;
	struct measure_pass *pass = call_alloc(call, sizeof(*pass));
	struct measure *m = call->state;
	int error = pass ? measure_open(call, snapshot) : BM_ENOMEM;

	if (error)
		return error;
	do {
		arena_init(&pass->arena, MEASURE_ARENA);
		error = measure_pass(call, snapshot, pass);
		arena_deinit(&pass->arena);
	} while (!error && measure_go_on(call, until_ns));
	if (!error && m->all->complete)
		error = measure_conclude(call);
	if (!error && m->all->complete)
		error = closest_drop_erased(call, snapshot, &m->gallery, m->all);
	measure_store(m);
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
	out->complete = m->all->complete;
	out->searched = m->all->probes;
	out->probes = m->all->complete ? m->all->probes : m->all->wanted;
	out->mated = (uint32_t)m->mates.n;
	out->references = m->all->references;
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
	outcome->listed = m->all->probes;
	error = out->times ? 0 : BM_ENOMEM;
	if (!error && out->complete)
		error = closest_report(call, m->all, out, outcome);
	return error ? error : measurement_seal(call, m->all, &out->measurement);
}

const struct rpc measure_gallery_rpc = {
	.path = "/biomatch.v1.MatchingService/MeasureGallery",
	.operation = POLICY_CALIBRATE,
	.request = &biomatch__v1__measure_gallery_request__descriptor,
	.audit = true,
	.state_size = sizeof(struct measure),
	.prepare = measure_prepare,
	.scan = measure_scan,
	.decide = measure_decide,
};
