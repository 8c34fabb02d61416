/*
 * The Enrol RPC: checks a face, and has it admitted as an encounter of a subject.
 *
 * The request may bring a second picture, which is compared first. With a document, the capture is
 * stored. With a capture, the photograph that the applicant has brought is stored.
 */
#include "base/clock.h"
#include "examined.h"
#include "resend.h"
#include "service/core/allow.h"
#include "service/core/feature.h"
#include "service/enrolment/admission/admission.h"
#include "service/enrolment/admission/encounter_facts.h"
#include "service/matching/decide/dead_ends.h"
#include "service/matching/decide/document.h"
#include "service/matching/decide/hint.h"
#include "service/matching/decide/report.h"
#include "service/matching/standing/attempts.h"
#include "store/changes/requests.h"

_Static_assert(POLICY_MAX_CANDIDATES <= REQUESTS_MAX_OWNERS, "each may own an answer");

struct enrol {
	struct admission write;
	struct document document; /* one of its two probes is the face to be stored */
	Biomatch__V1__CompareResponse *comparison; /* NULL without a second picture */
	Biomatch__V1__DocumentVerdict *chip;
	int finding;   /* about the pictures */
	char *case_id; /* of a suspected capture without a second picture; else NULL */
};

static int enrol_prepare_encounter(struct service_call *call, const Biomatch__V1__Encounter *from,
				   struct admission *write)
{
	struct gallery_encounter *to = &write->encounter;
	int64_t now = clock_wall_ms();
	int error = 0;

	/* One time, so that no later update finds more to keep than was allowed now. */
	to->captured_ms = to->enrolled_ms = now;
	to->expires_ms = GALLERY_NEVER;
	if (from)
		error = encounter_facts_read(call, from, now, to);
	if (to->captured_ms < now)
		write->probe->age_ms = now - to->captured_ms;
	return error ? error : encounter_facts_limit(call, &write->targets->rules, now, to);
}

static int enrol_prepare_document(struct service_call *call, const Biomatch__V1__Document *from,
				  struct document *document)
{
	static const char *const fields[] = {[PASSIVE_FILE_SOD] = "document.sod",
					     [PASSIVE_FILE_DG2] = "document.dg2",
					     [PASSIVE_FILE_DG1] = "document.dg1"};
	const bool has_chip = from->dg2.len || from->sod.len || from->dg1.len;
	int error;

	if (has_chip == (from->picture != NULL))
		return call_fail(call, BM_EINVAL, "document", "set either picture, or dg2 and sod");
	document->files = *from;
	call->attempts.counted_as = has_chip ? POLICY_VERIFY_DOCUMENT : POLICY_COMPARE;
	error = allow_operation(call, call->attempts.counted_as, NULL);
	if (error)
		return error;
	return has_chip ? document_prepare_chip(call, document, fields)
			: probe_prepare(call, from->picture, "document.picture", PROBE_GIVEN,
					&document->compare.reference);
}

static int enrol_prepare_capture(struct service_call *call, const Biomatch__V1__Probe *from,
				 struct compare *compare)
{
	/* Otherwise a photograph would get past a purpose that wants to store live faces. */
	if (!call->purpose->morphs.gallery)
		return call_fail(call, BM_EDENIED, "capture",
				 "only a purpose with morphs takes a capture beside the picture");
	call->attempts.counted_as = POLICY_COMPARE;
	return probe_prepare(call, from, "capture", PROBE_CAPTURE, &compare->probe);
}

static int enrol_prepare_pictures(struct service_call *call, struct enrol *enrol)
{
	const Biomatch__V1__EnrolRequest *request = CALL_REQUEST(call, Enrol);
	struct document *document = &enrol->document;
	int error =
		probe_prepare(call, request->reference, "reference",
			      request->capture ? PROBE_GIVEN : PROBE_CAPTURE, enrol->write.probe);

	if (error || !(request->capture || request->document))
		return error;
	if (request->capture && request->document)
		return call_fail(call, BM_EINVAL, "capture",
				 "with a document, the capture is the reference; leave this unset");
	document->age = request->age;
	error = request->capture ? enrol_prepare_capture(call, request->capture, &document->compare)
				 : enrol_prepare_document(call, request->document, document);
	if (!error)
		error = compare_prepare_age(call, request->age, document->files.captured_at,
					    &document->compare);
	return error ?: attempts_take_subject(call, request->gallery, request->subject_id);
}

static int enrol_allow(struct service_call *call, const Biomatch__V1__EnrolRequest *request)
{
	int error = call_check_text(call, "gallery", request->gallery, 1, GALLERY_NAME_MAX);

	if (!error)
		error = call_check_text(call, "subject_id", request->subject_id, 1,
					GALLERY_SUBJECT_MAX);
	if (!error)
		error = call_allow_subject(call, request->purpose, request->gallery,
					   request->subject_id);
	if (!error && request->refuse_duplicates && !call->purpose->max_candidates)
		error = call_fail(call, BM_EDENIED, "refuse_duplicates",
				  "the purpose allows no duplicate check");
	if (!error && request->skip_known && (request->capture || request->document))
		error = call_fail(call, BM_EINVAL, "skip_known",
				  "an imported file comes without a capture or a document");
	if (!error && request->skip_known)
		error = examined_allow(call, "skip_known");
	if (!error && request->outgrow)
		error = examined_allow(call, "outgrow");
	return error ? error : call_check_request_id(call, request->request_id);
}

static int enrol_prepare(struct service_call *call)
{
	const Biomatch__V1__EnrolRequest *request = CALL_REQUEST(call, Enrol);
	struct enrol *enrol = call->state;
	struct compare *compare = &enrol->document.compare;
	int error;

	call->stays_local = resend_applies(call);
	error = enrol_allow(call, request) ?: resend_prepare(call);
	if (error)
		return error;
	enrol->write = (struct admission){
		.kind = WRITE_KIND(ENROL),
		.gallery = request->gallery,
		.subject = request->subject_id,
		.probe = request->capture ? &compare->reference : &compare->probe,
		.asks_search = request->refuse_duplicates,
		.skips_known = request->skip_known,
		.may_outgrow = request->outgrow,
		.is_undated =
			call->stream && !(request->encounter && request->encounter->captured_at),
		.needs_match =
			call->purpose->enrols_matched && !request->capture && !request->document,
		.verdict = "CREATED"};
	error = admission_prepare(call, &enrol->write);
	if (!error)
		error = enrol_prepare_encounter(call, request->encounter, &enrol->write);
	return error ? error : enrol_prepare_pictures(call, enrol);
}

static bool enrol_compares(const struct service_call *call)
{
	return call->request.probes->next;
}

static int enrol_face(struct service_call *call, struct faceworker *worker)
{
	const Biomatch__V1__EnrolRequest *request = CALL_REQUEST(call, Enrol);
	struct enrol *enrol = call->state;
	const struct compare *compare = &enrol->document.compare;
	int error = request->skip_known
			    ? examined_reuse(call, request->examined, enrol->write.probe)
			    : 0;

	if (!error)
		error = enrol_compares(call) ? document_run(call, worker, &enrol->document)
					     : probe_run(call, worker, enrol->write.probe);
	/* A verdict may store the capture although the chip's picture is unusable. */
	if (error || call->stays_local || compare->probe.finding ||
	    (compare->reference.finding && !dead_ends_open_cases(call)))
		return error;
	return admission_face(call, worker);
}

/* An officer decides an uncertain comparison, and also the last attempt that has failed. */
static int enrol_refer_comparison(struct service_call *call, struct enrol *enrol)
{
	const struct compare *compare = &enrol->document.compare;
	const struct referral referral = {.kind = POLICY_CASE_UNCERTAIN,
					  .reason = enrol->finding,
					  .probe = &compare->probe,
					  .photograph = &compare->reference,
					  .case_id = &enrol->comparison->case_id};

	if (*enrol->comparison->case_id || !enrol->comparison->band ||
	    (enrol->finding != BM_EUNCERTAIN && !attempts_use_last(call)))
		return 0;
	return FEATURES_ASK(call->service, call_refers, call, &referral);
}

static int enrol_vet(struct service_call *call, struct outcome *outcome)
{
	struct enrol *enrol = call->state;
	int error;

	enrol->finding = enrol->write.probe->finding;
	if (!enrol_compares(call))
		return call->stays_local
			       ? 0
			       : dead_ends_refer_subject(call, enrol->write.probe, &enrol->case_id);
	error = compare_decide(call, &enrol->document.compare, outcome, &enrol->comparison);
	if (!error && enrol->document.files.sod.len)
		error = document_report(call, &enrol->document, &enrol->chip);
	if (error)
		return error;
	if (enrol->chip && !enrol->chip->authentic) {
		/* A verdict about the faces must not store what the chip does not allow. */
		enrol->finding = BM_EUNTRUSTED;
		enrol->comparison->case_id = (char *)(uintptr_t) "";
		outcome->case_id = NULL;
		outcome->change = NULL;
		return 0;
	}
	if (enrol->comparison->decision == BIOMATCH__V1__DECISION__DECISION_NO_MATCH)
		enrol->finding = BM_EDIFFERS;
	else if (!enrol->finding)
		enrol->finding = outcome->reason;
	if (!call->stays_local)
		return enrol_refer_comparison(call, enrol)
			       ?: dead_ends_refer_comparison(call, &enrol->document.compare,
							     enrol->comparison);
	resend_forgo_case(outcome);
	return 0;
}

/* The remembered answer is erased with the people whom it is about. */
static int enrol_own_answer(struct service_call *call, struct db_txn *txn,
			    const struct admission *write)
{
	const struct admission_result *result = &write->result;
	struct requests_owner *owners =
		call_alloc(call, (result->n_candidates + 1) * sizeof(*owners));
	int error = owners ? 0 : BM_ENOMEM;

	call->job.n_owners = 0;
	for (size_t i = 0; !error && i < result->n_candidates; i++)
		error = encounter_facts_add_owner(call, txn, owners,
						  result->candidates[i]->subject_id,
						  result->candidates[i]->encounter_id);
	if (error || result->n_candidates)
		return error;
	return encounter_facts_add_owner(call, txn, owners, write->subject,
					 result->encounter ?: "");
}

static int enrol_respond_referred(struct service_call *call, const struct enrol *enrol, int finding,
				  Biomatch__V1__EnrolResponse *out)
{
	const Biomatch__V1__CompareResponse *compared =
		finding == enrol->finding ? enrol->comparison : NULL;
	const struct probe *capture = &enrol->document.compare.probe, *stored = enrol->write.probe;

	call->outcome.verdict = "REFER";
	out->outcome = BIOMATCH__V1__ENROL_OUTCOME__ENROL_OUTCOME_REFER;
	out->reason = report_reason(finding == BM_EMORPH ? BM_EUNCERTAIN : finding);
	out->reason_is_capture = stored != capture && !stored->finding &&
				 (finding == capture->finding || finding == capture->shortfall);
	if (compared && compared->reason == out->reason && !stored->finding)
		out->hint = compared->hint;
	else if (finding == BM_EDIFFERS && stored == capture)
		out->hint = hint_make(call, HINT(LOOK_AT_CAMERA));
	else
		out->hint = hint_make(call, hint_choose(call, stored, finding));
	if (compared)
		out->case_id = compared->case_id;
	else if (enrol->case_id && finding == enrol->finding)
		out->case_id = enrol->case_id;
	if (*out->case_id)
		out->hint = hint_make(call, HINT(SEE_OFFICER));
	return out->hint ? 0 : BM_ENOMEM;
}

static int enrol_respond(struct service_call *call, const struct enrol *enrol, int finding,
			 Biomatch__V1__EnrolResponse *out)
{
	const struct admission_result *result = &enrol->write.result;

	out->case_id = result->case_id;
	out->case_decided = result->is_final;
	out->not_stored = call->stays_local;
	if (finding == BM_EDUPLICATE) {
		call->outcome.verdict = "DUPLICATE";
		call->outcome.reason = 0;
		out->outcome = BIOMATCH__V1__ENROL_OUTCOME__ENROL_OUTCOME_DUPLICATE;
		out->candidates = result->candidates;
		out->n_candidates = call->purpose->max_candidates ? result->n_candidates : 0;
		return 0;
	}
	if (finding)
		return enrol_respond_referred(call, enrol, finding, out);
	if (call->stays_local) {
		out->outcome = BIOMATCH__V1__ENROL_OUTCOME__ENROL_OUTCOME_REFER;
		return 0;
	}
	out->outcome = BIOMATCH__V1__ENROL_OUTCOME__ENROL_OUTCOME_CREATED;
	out->encounter_id = result->encounter;
	out->image_kept = call->purpose->keep_image;
	out->image_added = result->image_added;
	out->superseded = result->superseded;
	out->faces_differ = result->faces_differ;
	return hint_advise_renewal(call, enrol->write.probe, &out->renew, &out->hint);
}

/* The entry has the basis of the search, unless its score is that of a comparison. */
static int enrol_report(struct service_call *call, const struct enrol *enrol,
			Biomatch__V1__EnrolResponse *out)
{
	const struct search *search = &enrol->write.targets->search;
	const bool has_candidates = !enrol->finding && search->n_found;
	struct outcome unused;

	if (search->compared)
		out->basis = match_basis(call, &search->how, search->compared,
					 has_candidates || !call->outcome.n_scores ? &call->outcome
										   : &unused);
	if (enrol->write.probe->role == PROBE_GIVEN)
		out->capture = enrol->comparison->probe;
	else
		out->comparison = enrol->comparison;
	out->document = enrol->chip;
	out->probe = probe_report(call, enrol->write.probe);
	out->times = report_times(call);
	return !out->probe || !out->times || (search->compared && !out->basis) ? BM_ENOMEM : 0;
}

static int enrol_apply(struct service_call *call, struct db_txn *txn, struct outcome *outcome)
{
	const struct enrol *enrol = call->state;
	Biomatch__V1__EnrolResponse *out =
		call_message(call, &biomatch__v1__enrol_response__descriptor);
	const int finding = !out                ? BM_ENOMEM
			    : call->stays_local ? resend_apply(call, txn, enrol->finding)
						: admission_apply(call, txn, enrol->finding);
	int error = 0;

	if (!out || (finding && finding != enrol->finding && !admission_refers(finding)))
		return finding;
	outcome->response = &out->base;
	if (!finding || !enrol->write.probe->finding)
		error = enrol_own_answer(call, txn, &enrol->write);
	if (!error)
		error = enrol_respond(call, enrol, finding, out);
	return error ? error : enrol_report(call, enrol, out);
}

const struct rpc enrol_rpc = {
	RPC_OF(EnrolmentService, Enrol),
	.operation = POLICY_ENROL,
	.officer = OFFICER_NOTED,
	.audit = true,
	.state_size = sizeof(struct enrol),
	.prepare = enrol_prepare,
	.face = enrol_face,
	.scan = search_galleries,
	.scan_alike = search_alike,
	.decide = enrol_vet,
	.apply = enrol_apply,
	.settle = admission_settle,
	.shared = true,
};
