/* The Verify RPC: compares a probe with the claimed identity (1:1). */
#include "age.h"
#include "base/clock.h"
#include "claim.h"
#include "early.h"
#include "hint.h"
#include "naming.h"
#include "probe.h"
#include "report.h"
#include "service/core/allow.h"
#include "service/core/feature.h"
#include "service/core/names.h"
#include "service/matching/rates/groups.h"
#include "service/matching/rates/rate_sample.h"
#include "service/matching/standing/attempts.h"

struct verify {
	struct probe probe;
	struct age_limits age;
	struct claim claim;
	struct search search; /* for a better fit */
};

static int verify_prepare(struct service_call *call)
{
	const Biomatch__V1__VerifyRequest *request = CALL_REQUEST(call, Verify);
	struct verify *verify = call->state;
	int error = call_check_text(call, "gallery", request->gallery, 1, GALLERY_NAME_MAX);

	if (!error)
		error = call_check_text(call, "subject_id", request->subject_id, 1,
					GALLERY_SUBJECT_MAX);
	if (!error)
		error = call_allow_subject(call, request->purpose, request->gallery,
					   request->subject_id);
	if (!error && request->return_template)
		error = allow_operation(call, POLICY_EXTRACT, NULL);
	if (!error)
		error = groups_begin_sample(call, request->groups);
	if (!error)
		error = age_apply(call, request->age, &verify->age);
	if (!error)
		error = probe_prepare(call, request->probe, "probe", PROBE_CAPTURE, &verify->probe);
	if (!error)
		error = attempts_take_subject(call, request->gallery, request->subject_id);
	if (call->attempts.wait_ms)
		call->needs_worker = false; /* nobody looks at the picture */
	return error;
}

/* If all references are too old, they are compared all the same, for the officer. */
static int verify_compare_any_age(struct service_call *call, struct gallery_snapshot *snapshot,
				  const struct gallery_info *gallery, struct verify *verify)
{
	struct claim *claim = &verify->claim;
	int error = naming_decide(call, snapshot, gallery, &verify->probe, claim);
	const int too_old = error == BM_ETOOOLD ? error : 0;

	if (too_old) {
		claim->max_reference_age_ms = 0;
		error = naming_decide(call, snapshot, gallery, &verify->probe, claim);
	}
	if (error)
		return error;
	match_name_shortfall(&claim->judged, verify->probe.shortfall);
	match_overrule(&claim->judged, age_finding(&verify->age, too_old));
	return 0;
}

static int verify_compare(struct service_call *call, struct gallery_snapshot *snapshot,
			  const struct gallery_info *gallery, struct verify *verify)
{
	int finding = verify->probe.finding;

	if (!finding) {
		finding = verify_compare_any_age(call, snapshot, gallery, verify);
		if (finding == BM_ENOREFERENCE &&
		    names_check_spelling(call, "subject_id", call->request.subject))
			return BM_EINVAL;
		if (finding != BM_ENOREFERENCE && finding != BM_EEXPIRED)
			return finding;
	}
	return claim_refer(&verify->claim, call->pack, age_finding(&verify->age, finding));
}

static struct claim verify_state_claim(const struct service_call *call, const struct verify *verify)
{
	return (struct claim){.terms = terms_of_call(call),
			      .subject = call->request.subject,
			      .max_reference_age_ms = verify->age.max_reference_age_ms};
}

static int verify_claim(struct service_call *call, struct gallery_snapshot *snapshot,
			struct verify *verify)
{
	struct claim *claim = &verify->claim;
	struct gallery_info gallery;
	int error = find_gallery(call, snapshot, call->request.galleries[0], "gallery", &gallery);

	*claim = verify_state_claim(call, verify);
	if (!error)
		error = verify_compare(call, snapshot, &gallery, verify);
	return error == BM_ETARGET ? strictness_refuse(call, &claim->how, claim->how.attempts)
				   : error;
}

/* A first comparison says whether the gallery is searched before the claim is decided. */
static int verify_plan_search(struct service_call *call, struct verify *verify)
{
	struct gallery_snapshot *snapshot;
	int error = gallery_snapshot_open(call->service->options.store, &snapshot);

	if (error)
		return error;
	error = verify_claim(call, snapshot, verify);
	gallery_snapshot_close(snapshot);
	if (error || !match_is_narrow(&verify->claim.how, &verify->claim.judged))
		return error;
	verify->search = search_for_rivals(call_field(call->request.message, "gallery"), "gallery",
					   &verify->probe, call->request.subject);
	call->search = &verify->search;
	return 0;
}

static int verify_face(struct service_call *call, struct faceworker *worker)
{
	struct verify *verify = call->state;
	int error;

	if (call->attempts.wait_ms) {
		verify->probe.finding = BM_EATTEMPTS;
		return 0;
	}
	verify->claim = verify_state_claim(call, verify);
	error = age_finding(&verify->age, 0)
			? probe_run(call, worker, &verify->probe)
			: early_run(call, worker, &verify->probe, &verify->claim);
	return error || !call->purpose->better_fit ? error : verify_plan_search(call, verify);
}

static int verify_judge(struct service_call *call, struct gallery_snapshot *snapshot,
			struct verify *verify)
{
	const int64_t began_ns = clock_monotonic_ns();
	struct claim *claim = &verify->claim;
	int error = verify_claim(call, snapshot, verify);

	if (error)
		return error;
	call->decider = claim->how.pack;
	call->times.match_ns += clock_monotonic_ns() - began_ns;
	rate_sample_take(claim, call->sample);
	return 0;
}

static int verify_answer(struct service_call *call, struct verify *verify, struct outcome *outcome,
			 Biomatch__V1__VerifyResponse *out)
{
	struct claim *claim = &verify->claim;
	const int finding = claim->judged.finding;
	int error;

	outcome->response = &out->base;
	out->decision = claim->judged.decision;
	out->band = claim->judged.band;
	out->reason = report_reason(finding);
	out->renew = claim_wants_renewal(claim);
	if (finding)
		out->hint = hint_make(call, hint_choose(call, &verify->probe, finding));
	out->retry_after_ms = call->attempts.wait_ms;
	if (claim->compared)
		out->encounter_id = claim->best.encounter;
	out->basis = match_basis(call, &claim->how, claim->compared, outcome);
	out->probe = probe_report(call, &verify->probe);
	out->times = report_times(call);
	if (!out->basis || !out->probe || !out->times || (finding && !out->hint))
		return BM_ENOMEM;
	error = match_conclude(call, &claim->judged, outcome, &out->raw);
	if (!error && *claim->rival.subject)
		outcome->scores[outcome->n_scores++] = (struct outcome_score){
			call->request.galleries[0], claim->rival.subject, claim->rival.score, 0};
	return error;
}

/* Every capture that fails belongs to its attempt's case. A NO_MATCH has the reason 0. */
static int verify_refer(struct service_call *call, struct verify *verify, char **case_id)
{
	const int finding =
		verify->claim.judged.finding ?: (attempts_use_last(call) ? BM_EATTEMPTS : 0);
	Biomatch__V1__Candidate rival = BIOMATCH__V1__CANDIDATE__INIT, *rivals = &rival;
	const struct referral referral = {
		.kind = finding == BM_EUNCERTAIN ? POLICY_CASE_UNCERTAIN : POLICY_CASE_REFER,
		.reason = finding,
		.probe = &verify->probe,
		.candidates = &rivals,
		.n_candidates = finding == BM_EOTHERFITS,
		.case_id = case_id,
	};

	rival.subject_id = verify->claim.rival.subject;
	if (claim_matched(&verify->claim))
		return 0;
	return FEATURES_ASK(call->service, call_refers, call, &referral);
}

static int verify_decide(struct service_call *call, struct outcome *outcome)
{
	const Biomatch__V1__VerifyRequest *request = CALL_REQUEST(call, Verify);
	const struct verify *verify = call->state;
	Biomatch__V1__VerifyResponse *out =
		call_message(call, &biomatch__v1__verify_response__descriptor);
	struct gallery_snapshot *snapshot;
	int error =
		out ? gallery_snapshot_open(call->service->options.store, &snapshot) : BM_ENOMEM;

	if (error)
		return error;
	error = verify_judge(call, snapshot, call->state);
	gallery_snapshot_close(snapshot);
	if (!error)
		error = verify_answer(call, call->state, outcome, out);
	if (!error && request->return_template && out->band && verify->probe.embedding)
		error = probe_seal(call, &verify->probe, &out->probe_template);
	return error ? error : verify_refer(call, call->state, &out->case_id);
}

/* The gallery may have changed since the decision. Returns false if its templates are gone. */
static bool verify_find_again(struct gallery_snapshot *snapshot, struct claim *claim)
{
	struct gallery_info gallery, templates;

	if (gallery_find(snapshot, claim->gallery.name, &gallery) ||
	    match_templates_of(claim->view.pack, snapshot, &gallery, &templates) ||
	    templates.set != claim->gallery.set)
		return false;
	claim->gallery = templates;
	return true;
}

static void verify_afterwork(struct service_call *call, bool has_time)
{
	struct claim *claim = &((struct verify *)call->state)->claim;
	struct gallery_snapshot *snapshot = NULL;
	const bool is_open = has_time && claim_counts(claim) &&
			     !gallery_snapshot_open(call->service->options.store, &snapshot);
	const bool is_there = is_open && verify_find_again(snapshot, claim);

	FEATURES_CALL(call->service, claim_answered, call, is_there ? snapshot : NULL, claim);
	if (is_open)
		gallery_snapshot_close(snapshot);
}

/* Nothing may show what was decided before its entry is on disk. */
static void verify_settle(struct service_call *call)
{
	const struct verify *verify = call->state;

	FEATURES_CALL(call->service, claim_settled, call, &verify->claim);
	call->afterwork = verify_afterwork;
}

const struct rpc verify_rpc = {
	RPC_OF(MatchingService, Verify),
	.operation = POLICY_VERIFY,
	.audit = true,
	.state_size = sizeof(struct verify),
	.prepare = verify_prepare,
	.face = verify_face,
	.scan = search_galleries,
	.scan_alike = search_alike,
	.decide = verify_decide,
	.settle = verify_settle,
};
