/*
 * One search of a passage, by the template of all its faces so far. The threshold is corrected for
 * all searches that the passage may have, so the purpose's rate holds for the passage. If the face
 * has had more searches than that, in the passages or streams before, it is corrected for these.
 */
#include <sys/param.h>

#include "base/clock.h"
#include "biomatch/v1/lane_service.pb-c.h"
#include "lane.h"
#include "service/matching/decide/fresh.h"
#include "service/matching/decide/hint.h"
#include "service/matching/decide/naming.h"
#include "service/matching/decide/report.h"
#include "service/matching/decide/search_plan.h"
#include "service/matching/standing/attempts.h"

#define DECISION(name) BIOMATCH__V1__DECISION__DECISION_##name

struct passage_search {
	struct probe probe, frames[POLICY_MAX_FRAMES];
	struct search search;
	struct fusion second;
	struct search planned; /* the same as the only search, without any result */
};

/* It has as many frames as the passage has searches: each is an attempt. */
static void passage_search_fill_probe(const struct errand *errand, struct passage_search *state)
{
	const struct passage_evidence *evidence = errand->evidence;

	state->probe = (struct probe){.embedding = evidence->likeness.embedding,
				      .recognisability = evidence->likeness.recognisability,
				      .liveness = evidence->liveness,
				      .frames = state->frames,
				      .n_frames = errand->passage->terms.searches};
	for (size_t i = 0; i < state->probe.n_frames && i < evidence->faces; i++)
		state->frames[i].hash =
			evidence->hashes[(evidence->faces - 1 - i) % POLICY_MAX_FRAMES];
}

/* If the second model has no template of the passage, the first one searches alone. */
static void passage_search_add_second(const struct errand *errand, struct passage_search *state)
{
	pthread_mutex_lock(&errand->lane->lock);
	if (errand->passage->second)
		state->second = *errand->passage->second;
	pthread_mutex_unlock(&errand->lane->lock);
	if (state->second.pack && fusion_end(&state->second, &state->probe.second))
		state->probe.second = (struct model_view){0};
}

/* Returns whether the passage has one search more than max_frames. */
static bool passage_search_has_spare(const struct service_call *call)
{
	return call->purpose->max_frames == 1 && errand_of(call)->passage->terms.searches == 2;
}

/* Returns whether a pack's calibration supports one search of these references, but not two. */
static bool passage_search_fits_once(const struct search_part *part, double fpir)
{
	return part->named && part->named->n > strictness_room(part->view.pack, fpir, 2) &&
	       part->named->n <= strictness_room(part->view.pack, fpir, 1);
}

/*
 * A plan that is short of calibration need not fail: it may leave out the second model, or a list's
 * older references. Returns BM_ETARGET if the spare search has had that price.
 */
static int passage_search_check_spare(struct service_call *call, struct gallery_snapshot *snapshot,
				      void *unused)
{
	struct passage_search *state = call->state;
	struct search single = state->planned;
	int error;

	state->probe.n_frames = 1;
	error = search_plan(call, snapshot, &single);
	state->probe.n_frames = 2;
	call->decider = state->search.view.pack;
	for (enum search_model model = SEARCH_FIRST; !error && model < SEARCH_MODELS; model++) {
		if (search_plan_has(&single, model, 0) &&
		    (!search_plan_has(&state->search, model, 0) ||
		     passage_search_fits_once(&single.parts[model], call->purpose->target_fpir)))
			error = BM_ETARGET;
	}
	return error ?: search_past_links(call, snapshot, unused);
}

/* The early search and the last one share one rate, so they count once against the face's limit. */
static int passage_search_count(struct service_call *call, unsigned *number)
{
	struct passage_search *state = call->state;
	struct passage *passage = errand_of(call)->passage;
	int error = 0;

	if (!passage->counted || !passage_search_has_spare(call))
		error = attempts_take_search(call, &state->probe, &passage->counted);
	*number = passage->counted;
	return error;
}

static int passage_search_plan(struct service_call *call, const struct passage_evidence *evidence)
{
	struct passage_search *state = call->state;
	unsigned number = 0;
	const int error = evidence->bar ? 0 : passage_search_count(call, &number);

	if (error)
		return error;
	if (evidence->bar || call->attempts.wait_ms) {
		/* The gallery may be too large for two searches. */
		if (passage_search_has_spare(call))
			state->probe.n_frames = 1;
		return search_for_entry(call, &state->search,
					probe_face(call->pack, &state->probe));
	}
	passage_search_add_second(errand_of(call), state);
	state->search.attempts = MAX(evidence->searches, number);
	state->planned = state->search;
	if (passage_search_has_spare(call)) {
		state->search.attempts = MAX(evidence->searches, 2 * number);
		state->search.further = passage_search_check_spare;
	}
	call->search = &state->search;
	return 0;
}

static int passage_search_prepare(struct service_call *call)
{
	const struct errand *errand = errand_of(call);
	struct passage_search *state = call->state;
	int error = walk_allow(call, &state->search);

	if (error)
		return error;
	if (call->purpose->rehearsal)
		return call_fail(call, BM_EDENIED, NULL, "the purpose has become a rehearsal");
	if (call->pack != errand->passage->terms.pack)
		return call_fail(call, BM_EMODEL, NULL,
				 "the model has changed during this passage");
	passage_search_fill_probe(errand, state);
	call->request.probes = &state->probe;
	state->search.probe = &state->probe;
	state->search.max_candidates = 2;
	state->search.further = search_past_links;
	state->search.gives_name = true;
	return errand->evidence->faces ? passage_search_plan(call, errand->evidence) : 0;
}

/* The calibration cannot support two searches. The only one is kept for a good picture. */
static int passage_search_fall_back(struct service_call *call)
{
	struct errand *errand = errand_of(call);
	struct passage_search *state = call->state;
	int error = 0;

	call->error = (struct wire_error){0};
	state->probe.n_frames = 1;
	state->search = state->planned;
	errand->is_last |= evidence_is_good(errand->evidence, call->pack);
	if (errand->is_last) {
		search_galleries(call->service, &call, 1, &error);
	} else {
		errand->is_put_off = true;
		call->search = NULL;
		attempts_return_search(call);
	}
	return error;
}

static void passage_search_scan(struct service *service, struct service_call *const *calls,
				size_t n, int *errors)
{
	search_galleries(service, calls, n, errors);
	for (size_t i = 0; i < n; i++) {
		if (errors[i] == BM_ETARGET && passage_search_has_spare(calls[i]))
			errors[i] = passage_search_fall_back(calls[i]);
	}
}

/* A copy of the reference bars the passage, or further frames could hide it in the template. */
static int passage_search_check_fresh(struct service_call *call, const char *subject)
{
	const struct errand *errand = errand_of(call);
	struct lane *lane = errand->lane;
	int finding = fresh_check_reference(call, call->search->names[0], subject,
					    call->search->probe->embedding);

	if (finding != BM_ENOTFRESH)
		return finding;
	fresh_report(call, lane->cameras[errand->evidence->last.camera], FRESH_COPY);
	pthread_mutex_lock(&lane->lock);
	if (errand->passage->evidence.bar != BM_EATTACK)
		errand->passage->evidence.bar = finding;
	pthread_mutex_unlock(&lane->lock);
	return finding;
}

/* Of somebody who was found: 0 where the passage has the name now, else a finding or an error. */
static int passage_search_name(struct service_call *call, struct outcome *outcome)
{
	const struct search *search = call->search;
	const struct errand *errand = errand_of(call);
	const struct gallery_candidate *first = search->found[0].candidate;
	int finding, error;

	if (search_has_close_second(search))
		return BM_EUNCERTAIN;
	error = naming_decide_found(call, outcome, &finding);
	if (error || finding)
		return error ? error : finding;
	finding = passage_search_check_fresh(call, first->subject);
	if (finding)
		return finding;
	pthread_mutex_lock(&errand->lane->lock);
	finding = passages_name(&errand->lane->passages, errand->passage, first->subject,
				clock_monotonic_ns());
	pthread_mutex_unlock(&errand->lane->lock);
	return finding;
}

/* 0 for a decision, else a finding or an error. */
static int passage_search_judge(struct service_call *call, struct outcome *outcome)
{
	const struct passage_evidence *evidence = errand_of(call)->evidence;

	if (evidence->bar)
		return evidence->bar;
	if (call->attempts.wait_ms)
		return BM_EATTEMPTS;
	if (!call->search)
		return evidence->finding;
	if (call->search->n_found)
		return passage_search_name(call, outcome);
	return evidence_is_good(evidence, call->pack) ? 0 : BM_EUNRECOGNISABLE;
}

static int passage_search_describe(struct service_call *call, Biomatch__V1__Passage *out)
{
	const struct errand *errand = errand_of(call);
	const struct glimpse *last = &errand->evidence->last;

	/* A camera's name is written once, before its first passage. */
	out->camera = errand->lane->cameras[last->camera];
	out->frame = last->frame;
	out->box = walk_box(call, &last->face);
	out->faces_used = errand->evidence->faces;
	out->elapsed_ms =
		(uint32_t)((clock_monotonic_ns() - errand->passage->first_ns) / CLOCK_NS_PER_MS);
	return out->box ? 0 : BM_ENOMEM;
}

static int passage_search_refer(struct service_call *call, int finding, Biomatch__V1__Passage *out)
{
	const struct passage_evidence *evidence = errand_of(call)->evidence;
	const struct probe *probe = &((struct passage_search *)call->state)->probe;

	out->decision = DECISION(REFER);
	out->reason = report_reason(finding);
	out->hint =
		hint_make(call, finding == evidence->finding ? evidence->hint
							     : hint_choose(call, probe, finding));
	return out->hint ? 0 : BM_ENOMEM;
}

static int passage_search_decide(struct service_call *call, struct outcome *outcome)
{
	Biomatch__V1__Passage *out = call_message(call, &biomatch__v1__passage__descriptor);
	const struct search *search = call->search;
	Biomatch__V1__Candidate **found = NULL;
	int finding, error = out ? passage_search_describe(call, out) : BM_ENOMEM;

	if (!error && search) {
		out->basis = match_basis(call, &search->how, search->compared, outcome);
		error = out->basis ? search_candidates(call, search, outcome, &found) : BM_ENOMEM;
	}
	finding = error ? error : passage_search_judge(call, outcome);
	if (error || (finding && !report_reason(finding)))
		return finding;
	/* A referred subject uses no search, also if this one is not the passage's last. */
	if (finding == BM_EEARLIER)
		attempts_return_search(call);
	outcome->response = &out->base;
	if (!finding && found && search->n_found) {
		out->decision = DECISION(MATCH);
		out->known = found[0];
	} else if (errand_of(call)->is_last || finding == BM_EATTEMPTS) {
		out->decision = DECISION(NO_MATCH);
		outcome->reason = finding;
		error = finding ? passage_search_refer(call, finding, out) : 0;
	}
	outcome->verdict = out->decision ? decision_text(out->decision) : "UNDECIDED";
	return error;
}

const struct rpc walk_search_rpc = {
	RPC_OF(LaneService, Walk),
	.operation = POLICY_WALK,
	.audit = true,
	.state_size = sizeof(struct passage_search),
	.prepare = passage_search_prepare,
	.scan = passage_search_scan,
	.scan_alike = search_alike,
	.decide = passage_search_decide,
};
