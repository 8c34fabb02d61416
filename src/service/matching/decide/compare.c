#include "compare.h"

#include "applications.h"
#include "base/clock.h"
#include "claim.h"
#include "dead_ends.h"
#include "face/pack/pack.h"
#include "hint.h"
#include "match.h"
#include "report.h"
#include "service/core/allow.h"
#include "service/core/feature.h"
#include "service/core/times.h"
#include "service/matching/standing/attempts.h"
#include "service/matching/strictness/populations.h"
#include "small_gallery.h"

int compare_prepare_age(struct service_call *call, const Biomatch__V1__Age *age,
			const Google__Protobuf__Timestamp *captured_at, struct compare *compare)
{
	const int64_t now_ms = clock_wall_ms();
	int64_t captured_ms;
	int error =
		time_from_wire(call, "reference_captured_at", captured_at, now_ms, &captured_ms);

	if (!error)
		error = age_apply(call, age, &compare->age);
	if (!error && compare->age.max_reference_age_ms)
		compare->is_reference_too_old =
			captured_ms < now_ms - compare->age.max_reference_age_ms;
	return error;
}

int compare_allow(struct service_call *call, const char *purpose)
{
	int error = call_allow(call, purpose, NULL);

	/* The match is stored for the enrolment, so a standby names its leader. */
	if (!error && call->purpose->enrols_matched)
		error = call_may_change(call);
	return error || !call->purpose->morphs.gallery ? error : call_may_read(call);
}

static int compare_prepare(struct service_call *call)
{
	const Biomatch__V1__CompareRequest *request = CALL_REQUEST(call, Compare);
	struct compare *compare = call->state;
	int error = compare_allow(call, request->purpose);

	if (!error && request->return_templates)
		error = allow_operation(call, POLICY_EXTRACT, NULL);
	if (!error)
		error = probe_prepare(call, request->probe, "probe", PROBE_CAPTURE,
				      &compare->probe);
	if (!error)
		error = probe_prepare(call, request->reference, "reference", PROBE_GIVEN,
				      &compare->reference);
	return error ? error
		     : compare_prepare_age(call, request->age, request->reference_captured_at,
					   compare);
}

/*
 * An attempt on everything that the caller may have from elsewhere and want to know more of: the
 * reference, and a template on either side, as the two can be exchanged.
 */
static int compare_take(struct service_call *call, const struct probe *probe)
{
	int error = 0;

	for (size_t i = 0; !error && i < probe->n_frames; i++)
		error = compare_take(call, &probe->frames[i]);
	if (!error && probe->sealed.len)
		error = attempts_take_input(call, probe->sealed);
	else if (!error && probe->role == PROBE_GIVEN && probe->picture.len)
		error = attempts_take_input(call, probe->picture);
	return error;
}

/* Thumbnails show whether both sides are copies of one picture, so only a comparison needs them. */
static void compare_want_thumbnails(struct probe *probe)
{
	probe->wanted |= FACE_THUMBNAIL;
	for (size_t i = 0; i < probe->n_frames; i++)
		probe->frames[i].wanted |= FACE_THUMBNAIL;
}

int compare_run(struct service_call *call, struct faceworker *worker, struct compare *compare)
{
	int error = compare_take(call, &compare->probe);

	if (!error)
		error = compare_take(call, &compare->reference);
	if (!error && call->attempts.wait_ms) {
		compare->probe.finding = BM_EATTEMPTS;
		return 0;
	}
	if (call->purpose->fresh_captures) {
		compare_want_thumbnails(&compare->probe);
		compare_want_thumbnails(&compare->reference);
	}
	if (!error)
		error = probe_run(call, worker, &compare->probe);
	if (!error)
		error = probe_run(call, worker, &compare->reference);
	if (!error)
		morph_plan(call, &compare->morph, &compare->probe, &compare->reference);
	return error;
}

static int compare_face(struct service_call *call, struct faceworker *worker)
{
	return compare_run(call, worker, call->state);
}

/* The capture comes first, since it can be taken again. */
static struct judgement compare_judge(const struct compare *compare, const struct terms *terms,
				      struct strictness *how, bool *is_reference)
{
	const struct probe *probe = &compare->probe, *reference = &compare->reference;
	const int too_old = compare->is_reference_too_old ? BM_ETOOOLD : 0;
	const struct model_view live = probe_face(how->pack, probe),
				given = probe_face(how->pack, reference);
	struct judgement judged = probe->finding || reference->finding
					  ? match_refer(reference->finding)
					  : claim_compare_faces(&live, &given, terms, how);

	match_name_shortfall(&judged, probe->shortfall ?: reference->shortfall);
	match_overrule(&judged, age_finding(&compare->age, probe->finding ?: too_old));
	*is_reference = judged.finding && !age_finding(&compare->age, probe->finding) &&
			(too_old || reference->finding ||
			 (!probe->shortfall && judged.finding == reference->shortfall));
	return judged;
}

static Biomatch__V1__HintKind compare_hint(const struct service_call *call,
					   const struct compare *compare, bool is_reference,
					   int finding)
{
	if (compare->morph.refers ||
	    (is_reference && call->attempts.counted_as == POLICY_VERIFY_DOCUMENT))
		return HINT(SEE_OFFICER);
	return hint_choose(call, is_reference ? &compare->reference : &compare->probe, finding);
}

static int compare_conclude(struct service_call *call, const struct compare *compare,
			    const struct judgement *judged, struct outcome *outcome,
			    Biomatch__V1__CompareResponse *out)
{
	int error = match_conclude(call, judged, outcome, &out->raw);

	/* The score is not one with the subject of an enrolment. */
	if (outcome->n_scores)
		outcome->scores->gallery = outcome->scores->subject = NULL;
	if (error || !compare->morph.refers)
		return error;
	out->raw = NULL;
	return morph_refer(call, &compare->morph, outcome, &out->case_id);
}

int compare_decide(struct service_call *call, struct compare *compare, struct outcome *outcome,
		   Biomatch__V1__CompareResponse **response)
{
	Biomatch__V1__CompareResponse *out =
		call_message(call, &biomatch__v1__compare_response__descriptor);
	int64_t began = clock_monotonic_ns();
	const struct terms terms = terms_of_call(call);
	struct judgement judged;
	struct strictness how;
	bool is_reference;
	int error;

	if (!out)
		return BM_ENOMEM;
	if (strictness_of_comparison(&terms, call->pack, 1, &how))
		return strictness_refuse(call, &how, how.attempts);
	small_gallery_guard_comparison(&terms, NULL, &how);
	judged = compare_judge(compare, &terms, &how, &is_reference);
	morph_judge(call, &compare->morph, &judged);
	error = applications_recall(call, compare, &judged, &out->case_id);
	if (error)
		return error;
	if (judged.band && !compare->reference.shortfall)
		populations_see(call, &compare->reference);
	call->times.match_ns += clock_monotonic_ns() - began;
	out->decision = judged.decision;
	out->band = judged.band;
	out->reason = report_reason(judged.finding);
	out->renew = judged.finding == BM_ETOOOLD;
	out->reason_is_reference = is_reference;
	if (judged.finding)
		out->hint = hint_make(call, compare_hint(call, compare, out->reason_is_reference,
							 judged.finding));
	out->retry_after_ms = call->attempts.wait_ms;
	out->basis = match_basis(call, &how, out->band ? 1 : 0, outcome);
	out->probe = probe_report(call, &compare->probe);
	out->reference = probe_report(call, &compare->reference);
	out->times = report_times(call);
	*response = out;
	return !out->basis || !out->probe || !out->reference || !out->times ||
			       (judged.finding && !out->hint)
		       ? BM_ENOMEM
		       : compare_conclude(call, compare, &judged, outcome, out);
}

struct compare_summary compare_summarise(const Biomatch__V1__CompareResponse *from)
{
	return (struct compare_summary){(uint8_t)from->decision, (uint8_t)from->reason,
					(uint8_t)from->band, from->reason_is_reference};
}

Biomatch__V1__CompareResponse compare_repeat(struct compare_summary from)
{
	Biomatch__V1__CompareResponse out = BIOMATCH__V1__COMPARE_RESPONSE__INIT;

	out.decision = from.decision;
	out.reason = from.reason;
	out.band = from.band;
	out.reason_is_reference = from.reason_is_reference;
	return out;
}

static int compare_return_templates(struct service_call *call, const struct compare *compare,
				    Biomatch__V1__CompareResponse *out)
{
	const Biomatch__V1__CompareRequest *request = CALL_REQUEST(call, Compare);

	if (!request->return_templates || !out->band || !compare->probe.embedding ||
	    !compare->reference.embedding)
		return 0;
	return probe_seal(call, &compare->probe, &out->probe_template)
		       ?: probe_seal(call, &compare->reference, &out->reference_template);
}

static int compare_answer(struct service_call *call, struct outcome *outcome)
{
	struct compare *compare = call->state;
	Biomatch__V1__CompareResponse *out = NULL;
	int error = compare_decide(call, compare, outcome, &out);

	if (!error && out)
		error = compare_return_templates(call, compare, out)
				?: dead_ends_refer_comparison(call, compare, out);
	if (error || !out)
		return error;
	outcome->response = &out->base;
	return FEATURES_ASK(call->service, document_compared, call, &compare->probe,
			    out->decision == BIOMATCH__V1__DECISION__DECISION_MATCH);
}

const struct rpc compare_rpc = {
	RPC_OF(MatchingService, Compare),
	.operation = POLICY_COMPARE,
	.audit = true,
	.state_size = sizeof(struct compare),
	.prepare = compare_prepare,
	.face = compare_face,
	.scan = search_galleries,
	.decide = compare_answer,
};
