#include "attempts.h"
#include "base/clock.h"
#include "biomatch/v1/matching_service.pb-c.h"
#include "face/pack/pack.h"
#include "match.h"
#include "probe.h"
#include "report.h"
#include "service/cases/cases.h"
#include "service/cases/closing.h"
#include "service/core/packs.h"
#include "service/models/staging.h"
#include "service/rates/correction.h"
#include "service/rates/groups.h"
#include "service/rates/live_fmr.h"
#include "service/rates/rate_counts.h"

struct verify {
	struct probe probe;
	struct live_trials live;
	struct rate_sample trial;
	/* What a second model is to do as well; NULL where nothing was compared. */
	const struct gallery_candidate *best;
	uint64_t compared;
	bool matched;
};

static int verify_prepare(struct service_call *call)
{
	const Biomatch__V1__VerifyRequest *request = (const void *)call->request.message;
	struct verify *verify = call->state;
	int error = call_check_text(call, "gallery", request->gallery, 1, GALLERY_NAME_MAX);

	if (!error)
		error = call_check_text(call, "subject_id", request->subject_id, 1,
					GALLERY_SUBJECT_MAX);
	if (!error)
		error = call_allow_subject(call, request->purpose, request->gallery,
					   request->subject_id);
	if (!error)
		error = groups_take(call, request->groups, &verify->trial);
	if (!error)
		error = probe_prepare(call, request->probe, "probe", PROBE_CAPTURE, &verify->probe);
	if (!error)
		error = attempts_take_subject(call, request->gallery, request->subject_id);
	if (call->attempts.wait_ms)
		call->needs_worker = false; /* nobody looks at the picture */
	return error;
}

static int verify_face(struct service_call *call, struct faceworker *worker)
{
	struct verify *verify = call->state;

	if (!call->attempts.wait_ms)
		return probe_run(call, worker, &verify->probe);
	verify->probe.finding = BM_EATTEMPTS;
	return 0;
}

/*
 * Once the second model decides, its score takes the place of the first one's, if it has a template
 * of each reference that was compared and its calibration supports the target.
 */
static int verify_by_second(struct service_call *call, struct gallery_snapshot *snapshot,
			    const struct gallery_info *gallery, int64_t now_ms, uint64_t compared,
			    struct gallery_candidate *best)
{
	const Biomatch__V1__VerifyRequest *request = (const void *)call->request.message;
	const struct gallery_references references = references_of_purpose(call->purpose);
	const struct verify *verify = call->state;
	const struct pack *pack = call->service->options.staged;
	struct gallery_candidate second;
	struct gallery_info staged;
	double smallest;
	float threshold;
	int error;

	if (!packs_second_decides(call, snapshot) || !gallery_staged(snapshot, gallery, &staged) ||
	    pack_threshold(pack, policy_search_fmr(call->purpose->target_fmr, compared), &threshold,
			   &smallest))
		return 0;
	error = gallery_verify(snapshot, &staged, request->subject_id, &references,
			       verify->probe.second, staged.dim, now_ms, &second, &compared);
	if (error)
		return error == BM_ENOREFERENCE ? 0 : error;
	*best = second;
	call->decider = pack;
	return 0;
}

/* Scores the probe; *finding is set where there is no reference to score. */
static int verify_compare(struct service_call *call, const struct verify *verify,
			  struct gallery_candidate *best, uint64_t *compared, int *finding)
{
	const Biomatch__V1__VerifyRequest *request = (const void *)call->request.message;
	const struct gallery_references references = references_of_purpose(call->purpose);
	const int64_t now_ms = clock_wall_ms(); /* the same references for both models */
	struct gallery_snapshot *snapshot;
	struct gallery_info gallery;
	int error = gallery_snapshot_open(call->service->options.store, &snapshot);

	if (error)
		return error;
	error = find_gallery(call, snapshot, request->gallery, "gallery", &gallery);
	if (!error && verify->probe.finding) {
		*finding = verify->probe.finding;
	} else if (!error) {
		error = gallery_verify(snapshot, &gallery, request->subject_id, &references,
				       verify->probe.embedding, gallery.dim, now_ms, best,
				       compared);
		if (!error && verify->probe.second)
			error = verify_by_second(call, snapshot, &gallery, now_ms, *compared, best);
		if (error == BM_ENOREFERENCE || error == BM_EEXPIRED) {
			*finding = error;
			error = 0;
		}
	}
	gallery_snapshot_close(snapshot);
	return error;
}

/* The probe as the model has it that decides. */
static struct rate_sample_probe verify_probe(const struct service_call *call,
					     const struct probe *probe)
{
	struct rate_sample_probe out = {
		.pack = call_pack(call),
		.embedding = probe->embedding,
		.recognisability = probe->recognisability,
		.attempts = probe_attempts(call),
		.target_fmr = call->purpose->target_fmr,
	};

	if (call->decider) {
		out.embedding = probe->second;
		out.recognisability = probe->second_recognisability;
	}
	return out;
}

/* The decision on the best score. */
static int verify_judge(struct service_call *call, struct strictness *how,
			struct gallery_candidate *best, Biomatch__V1__VerifyResponse *out,
			struct outcome *outcome, int *finding)
{
	const Biomatch__V1__VerifyRequest *request = (const void *)call->request.message;
	struct verify *verify = call->state;
	const struct rate_sample_probe probe = verify_probe(call, &verify->probe);
	int64_t began = clock_monotonic_ns();

	rate_sample_claim(call->service->options.keys, request->subject_id, &probe, best,
			  how->references, &verify->trial);
	live_compare(call, request->gallery, request->subject_id, &probe, how, &verify->live,
		     &verify->trial);
	call->times.strangers_ns = clock_monotonic_ns() - began;
	*how = strictness_of_pair(call, *how, probe.recognisability, best->recognisability);
	out->decision = decide_score(how, best->score, finding);
	out->band = score_band(call, how, best->score);
	out->encounter_id = best->encounter;
	verify->matched = out->decision == BIOMATCH__V1__DECISION__DECISION_MATCH;
	verify->best = best;
	if (match_note_score(call, request->gallery, request->subject_id, best->score, outcome))
		return BM_ENOMEM;
	return raw_score(call, how, best->score, &out->raw);
}

/* Where an officer has to look and none may stand by. */
static int verify_open_case(struct service_call *call, struct outcome *outcome,
			    Biomatch__V1__VerifyResponse *out)
{
	const struct verify *verify = call->state;
	int error;

	if (out->decision != BIOMATCH__V1__DECISION__DECISION_REFER || call->attempts.wait_ms)
		return 0;
	error = case_open(call, outcome,
			  outcome->reason == BM_EUNCERTAIN ? POLICY_CASE_UNCERTAIN
							   : POLICY_CASE_REFER,
			  &verify->probe, &out->case_id);
	if (!error && outcome->opened)
		case_keep_trial(outcome, correction_seal(call, &verify->trial));
	return error;
}

static int verify_decide(struct service_call *call, struct outcome *outcome)
{
	struct verify *verify = call->state;
	Biomatch__V1__VerifyResponse *out =
		call_message(call, &biomatch__v1__verify_response__descriptor);
	struct gallery_candidate *best = call_alloc(call, sizeof(*best));
	int64_t began = clock_monotonic_ns();
	struct strictness how;
	uint64_t compared = 0;
	int error, finding = 0;

	if (!out || !best)
		return BM_ENOMEM;
	error = verify_compare(call, verify, best, &compared, &finding);
	if (!error)
		error = strictness_of_comparison(call, compared ? compared : 1, &how);
	if (error)
		return error;
	call->times.match_ns += clock_monotonic_ns() - began;
	verify->compared = compared;
	if (finding)
		out->decision = BIOMATCH__V1__DECISION__DECISION_REFER;
	else
		error = verify_judge(call, &how, best, out, outcome, &finding);
	out->reason = report_reason(finding);
	out->retry_after_ms = call->attempts.wait_ms;
	attempts_decide(call, out->decision, finding);
	rate_sample_decide(&verify->trial, out->decision, finding);
	outcome->verdict = decision_text(out->decision);
	outcome->reason = finding;
	out->basis = match_basis(call, &how, compared, outcome);
	out->probe = probe_report(call, &verify->probe);
	out->times = report_times(call);
	outcome->response = &out->base;
	if (!error)
		error = verify_open_case(call, outcome, out);
	return error || !out->basis || !out->probe || !out->times ? BM_ENOMEM : 0;
}

/*
 * A match shows whom the picture is of, so that it can be a reference of the second model. All
 * purposes will compare with it, so it has to be a match to the strictest of them, too.
 */
static bool verify_is_reference(const struct service_call *call, const struct verify *verify)
{
	double target = call->purpose->target_fmr;
	size_t n;
	const struct policy_purpose *purposes = policy_purposes(call->policy->policy, &n);

	for (size_t i = 0; i < n; i++) {
		if (purposes[i].operations & 1u << POLICY_VERIFY && purposes[i].target_fmr < target)
			target = purposes[i].target_fmr;
	}
	return verify->matched && verify->trial.claim.place > rates_point(target);
}

static void verify_stage(struct service_call *call, const struct verify *verify)
{
	const struct staging_offer offer = {
		.gallery = call->request.galleries[0],
		.subject = call->request.subject,
		.encounter = verify_is_reference(call, verify) ? verify->best->encounter : NULL,
		.row = verify->best->row,
		.probe = &verify->probe,
		.compared = verify->compared,
		.trial = &verify->trial,
	};

	staging_offer(call, &offer);
}

/* Nothing may show what was decided before its entry is on disk. */
static void verify_settle(struct service_call *call)
{
	const struct verify *verify = call->state;

	/* Where the second model has decided, it has the template. */
	if (call->service->staging && verify->best && !verify->probe.n_frames && !call->decider)
		verify_stage(call, verify);
	if (verify->matched)
		closing_note(call);
	live_count(call, &verify->live);
	rate_counts_count(call, &verify->trial);
	groups_note(call, &verify->trial);
}

const struct rpc verify_rpc = {
	.path = "/biomatch.v1.MatchingService/Verify",
	.operation = POLICY_VERIFY,
	.request = &biomatch__v1__verify_request__descriptor,
	.audit = true,
	.state_size = sizeof(struct verify),
	.prepare = verify_prepare,
	.face = verify_face,
	.decide = verify_decide,
	.settle = verify_settle,
};
