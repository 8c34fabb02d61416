#include "script.h"

#include <stdio.h>

#include "biomatch/v1/analysis_service.pb-c.h"
#include "biomatch/v1/enrolment_service.pb-c.h"
#include "biomatch/v1/lane_service.pb-c.h"
#include "blank.h"
#include "service/core/names.h"
#include "service/matching/decide/hint.h"
#include "service/matching/decide/match.h"
#include "service/matching/decide/probe.h"
#include "service/matching/decide/report.h"
#include "verdict.h"

#define DECISION(name) BIOMATCH__V1__DECISION__DECISION_##name
/* How long ATTEMPTS_EXCEEDED asks to wait. */
#define SCRIPT_WAIT_MS 60000

/* All that responses have of a decision. */
struct scene {
	const Biomatch__V1__Rehearsal *script;
	Biomatch__V1__Decision decision;
	Biomatch__V1__ScoreBand band;
	Biomatch__V1__Hint *hint;
	Biomatch__V1__MatchBasis *basis;
	Biomatch__V1__ProbeReport *report;
	Biomatch__V1__StageTimes *times;
	Biomatch__V1__Candidate **found; /* one */
	uint32_t wait_ms;
	char *case_id;                          /* NULL for no case */
	const Biomatch__V1__Document *document; /* NULL unless an enrolment has one */
};

static int script_find_fault(struct service_call *call, const char *reason, int *fault)
{
#define SCRIPT_REASON(symbol, reason, grpc, text) reason,
	static const char *const reasons[] = {BM_ERRORS(SCRIPT_REASON) NULL};
#undef SCRIPT_REASON

	for (int i = 0; reasons[i]; i++) {
		if (!strcmp(reasons[i], reason)) {
			*fault = -(i + 1);
			return 0;
		}
	}
	return names_refuse(call, "rehearsal.fault", "no fault has the reason", reason, reasons);
}

static int script_check(struct service_call *call, const struct scene *scene)
{
	const Biomatch__V1__Rehearsal *script = scene->script;

	if (scene->decision < DECISION(MATCH) || scene->decision > DECISION(REFER))
		return call_fail(call, BM_EINVAL, "rehearsal.decision",
				 "ask for a decision, a reason or a fault");
	if ((scene->decision == DECISION(REFER)) != (report_finding(script->reason) != 0))
		return call_fail(call, BM_EINVAL, "rehearsal.reason",
				 "REFER needs a known reason, and other decisions have none");
	if ((unsigned)script->hint >= HINT_KINDS)
		return call_fail(call, BM_EINVAL, "rehearsal.hint", "there is no such hint");
	return call_check_text(call, "rehearsal.subject_id", script->subject_id, 0,
			       GALLERY_SUBJECT_MAX);
}

static Biomatch__V1__ScoreBand script_band(const struct scene *scene, int finding)
{
	if (finding == BM_EOTHERFITS ||
	    (scene->decision == DECISION(MATCH) && scene->script->renew))
		return BIOMATCH__V1__SCORE_BAND__SCORE_BAND_ABOVE;
	if (finding)
		return finding == BM_EUNCERTAIN ? BIOMATCH__V1__SCORE_BAND__SCORE_BAND_BELOW : 0;
	return scene->decision == DECISION(MATCH) ? BIOMATCH__V1__SCORE_BAND__SCORE_BAND_MATE
						  : BIOMATCH__V1__SCORE_BAND__SCORE_BAND_STRANGER;
}

static int script_find_somebody(struct service_call *call, struct scene *scene)
{
	Biomatch__V1__Candidate *found = call_message(call, &biomatch__v1__candidate__descriptor);

	scene->found = call_alloc(call, sizeof(*scene->found));
	if (!found || !scene->found)
		return BM_ENOMEM;
	if (call->request.n_galleries)
		found->gallery = (char *)(uintptr_t)call->request.galleries[0];
	found->subject_id = *scene->script->subject_id ? scene->script->subject_id : SCRIPT_NAME;
	found->encounter_id = SCRIPT_NAME;
	found->band = scene->band;
	scene->found[0] = found;
	return 0;
}

static int script_set_scene(struct service_call *call, struct scene *scene)
{
	const struct policy_purpose *purpose = call->purpose;
	const int finding = report_finding(scene->script->reason);
	const struct probe nothing = {0};
	struct strictness how = {.rate = purpose->target_fmr ? purpose->target_fmr
							     : purpose->target_fpir,
				 .attempts = 1,
				 .calibration_id = "rehearsal"};
	struct outcome unused;

	scene->band = script_band(scene, finding);
	scene->wait_ms = finding == BM_EATTEMPTS ? SCRIPT_WAIT_MS : 0;
	scene->basis = match_basis(call, &how, scene->band != 0, &unused);
	scene->report = probe_report(call, &nothing);
	scene->times = report_times(call);
	if (finding)
		scene->hint =
			hint_make(call, scene->script->hint ? scene->script->hint
							    : hint_choose(call, &nothing, finding));
	if (!scene->basis || !scene->report || !scene->times || (finding && !scene->hint))
		return BM_ENOMEM;
	return script_find_somebody(call, scene);
}

static int script_open_case(struct service_call *call, struct scene *scene)
{
	const enum policy_operation operation = call->rpc->operation;
	const bool is_duplicate = operation == POLICY_ENROL && scene->decision == DECISION(MATCH);
	const bool is_missed = operation == POLICY_VERIFY && scene->decision == DECISION(NO_MATCH);
	const enum staged_matter matter = is_duplicate ? STAGED_DUPLICATE : STAGED_FACE;

	if (!*scene->script->verdict && !scene->script->verdict_after_ms)
		return 0;
	if (operation == POLICY_IDENTIFY || operation == POLICY_ANALYSE || operation == POLICY_WALK)
		return call_fail(call, BM_EINVAL, "rehearsal.verdict", "this call opens no case");
	if (scene->decision != DECISION(REFER) && !is_duplicate && !is_missed)
		return call_fail(call, BM_EINVAL, "rehearsal.verdict",
				 "only a REFER, a DUPLICATE or a NO_MATCH of Verify opens a case");
	return verdict_make_id(call, scene->script,
			       operation == POLICY_ENROL ? matter : STAGED_NO_WRITE,
			       &scene->case_id);
}

/* Sets a field of a response that has it. */
#define SCRIPT_SET(response, field, value)                                                         \
	do {                                                                                       \
		__typeof__(value) *at_ = call_field(response, field);                              \
		if (at_)                                                                           \
			*at_ = (value);                                                            \
	} while (0)

/* A response with the fields that have one name and meaning in all of them. */
static void *script_respond(struct service_call *call, const ProtobufCMessageDescriptor *type,
			    struct scene *scene)
{
	ProtobufCMessage *out = call_message(call, type);

	if (!out)
		return NULL;
	SCRIPT_SET(out, "decision", scene->decision);
	SCRIPT_SET(out, "reason", (Biomatch__V1__Reason)scene->script->reason);
	SCRIPT_SET(out, "band", scene->band);
	SCRIPT_SET(out, "hint", scene->hint);
	SCRIPT_SET(out, "basis", scene->basis);
	SCRIPT_SET(out, "probe", scene->report);
	SCRIPT_SET(out, "reference", scene->report);
	SCRIPT_SET(out, "report", scene->report);
	SCRIPT_SET(out, "times", scene->times);
	SCRIPT_SET(out, "retry_after_ms", scene->wait_ms);
	SCRIPT_SET(out, "renew",
		   (protobuf_c_boolean)(report_finding(scene->script->reason) == BM_ETOOOLD));
	if (scene->case_id) {
		SCRIPT_SET(out, "case_id", scene->case_id);
		SCRIPT_SET(out, "attempt_case_id", scene->case_id);
	}
	SCRIPT_SET(out, "rehearsed", (protobuf_c_boolean) true);
	return out;
}

static void *script_verify(struct service_call *call, struct scene *scene)
{
	Biomatch__V1__VerifyResponse *out =
		script_respond(call, &biomatch__v1__verify_response__descriptor, scene);

	if (out && scene->band) {
		out->encounter_id = SCRIPT_NAME;
		out->renew = scene->script->renew && scene->decision == DECISION(MATCH);
	}
	return out;
}

static void *script_identify(struct service_call *call, struct scene *scene)
{
	Biomatch__V1__IdentifyResponse *out =
		script_respond(call, &biomatch__v1__identify_response__descriptor, scene);

	if (out) {
		out->candidates = scene->found;
		out->n_candidates = scene->decision == DECISION(MATCH);
	}
	return out;
}

static void *script_enrol(struct service_call *call, struct scene *scene)
{
	Biomatch__V1__EnrolResponse *out =
		script_respond(call, &biomatch__v1__enrol_response__descriptor, scene);

	if (out && scene->decision == DECISION(MATCH)) {
		out->outcome = BIOMATCH__V1__ENROL_OUTCOME__ENROL_OUTCOME_DUPLICATE;
		out->candidates = scene->found;
		out->n_candidates = 1;
	} else if (out && scene->decision == DECISION(NO_MATCH)) {
		out->outcome = BIOMATCH__V1__ENROL_OUTCOME__ENROL_OUTCOME_CREATED;
		out->encounter_id = SCRIPT_NAME;
	} else if (out) {
		out->outcome = BIOMATCH__V1__ENROL_OUTCOME__ENROL_OUTCOME_REFER;
	}
	return out;
}

static void *script_analyse(struct service_call *call, struct scene *scene)
{
	const Biomatch__V1__AnalyseRequest *request = CALL_REQUEST(call, Analyse);
	Biomatch__V1__AnalyseResponse *out =
		script_respond(call, &biomatch__v1__analyse_response__descriptor, scene);

	if (!out || scene->hint)
		return out;
	out->usable = true;
	out->hint = hint_make(call, scene->script->hint ? scene->script->hint : HINT(READY));
	if (request->cut_portrait)
		out->portrait = blank_make_portrait(call);
	return out->hint && (out->portrait || !request->cut_portrait) ? out : NULL;
}

static void *script_walk(struct service_call *call, struct scene *scene)
{
	Biomatch__V1__Passage *out =
		script_respond(call, &biomatch__v1__passage__descriptor, scene);

	if (out && scene->decision == DECISION(MATCH))
		out->known = scene->found[0];
	return out;
}

static int script_judge_chip(struct service_call *call, const char *wanted,
			     Biomatch__V1__DocumentVerdict **out)
{
	const ProtobufCEnumValue *finding;
	char name[96];

	snprintf(name, sizeof(name), "DOCUMENT_FINDING_%s", *wanted ? wanted : "UNSPECIFIED");
	finding = protobuf_c_enum_descriptor_get_value_by_name(
		&biomatch__v1__document_finding__descriptor, name);
	if (!finding)
		return call_fail(call, BM_EINVAL, "rehearsal.document_finding",
				 "name a DocumentFinding without its prefix, as in SIGNATURE");
	*out = call_message(call, &biomatch__v1__document_verdict__descriptor);
	if (!*out)
		return BM_ENOMEM;
	(*out)->finding = (Biomatch__V1__DocumentFinding)finding->value;
	(*out)->authentic = !finding->value;
	(*out)->result = finding->value
				 ? BIOMATCH__V1__DOCUMENT_RESULT__DOCUMENT_RESULT_NOT_AUTHENTIC
				 : BIOMATCH__V1__DOCUMENT_RESULT__DOCUMENT_RESULT_AUTHENTIC;
	return 0;
}

static int script_document(struct service_call *call, struct scene *scene,
			   ProtobufCMessage **response)
{
	Biomatch__V1__VerifyDocumentResponse *out =
		script_respond(call, &biomatch__v1__verify_document_response__descriptor, scene);

	if (!out)
		return BM_ENOMEM;
	*response = &out->base;
	out->face = script_respond(call, &biomatch__v1__compare_response__descriptor, scene);
	return out->face ? script_judge_chip(call, scene->script->document_finding, &out->document)
			 : BM_ENOMEM;
}

/* Returns how a capture has compared with its document, if its enrolment ends with this finding. */
static Biomatch__V1__Decision script_compared(int finding)
{
	if (!finding || finding == BM_EUNTRUSTED || finding == BM_EFACESDIFFER ||
	    finding == BM_EEARLIER || finding == BM_ENEWER)
		return DECISION(MATCH);
	return finding == BM_EDIFFERS ? DECISION(NO_MATCH) : DECISION(REFER);
}

static int script_add_document(struct service_call *call, struct scene *scene,
			       Biomatch__V1__EnrolResponse *out)
{
	const Biomatch__V1__Rehearsal plain = BIOMATCH__V1__REHEARSAL__INIT;
	struct scene compared = {.script = &plain,
				 .decision = script_compared(report_finding(out->reason))};
	const int error = script_set_scene(call, &compared);

	if (error)
		return error;
	out->comparison = script_respond(call, &biomatch__v1__compare_response__descriptor,
					 compared.decision == DECISION(REFER) ? scene : &compared);
	if (!out->comparison)
		return BM_ENOMEM;
	return scene->document->sod.len
		       ? script_judge_chip(call, scene->script->document_finding, &out->document)
		       : 0;
}

/*
 * As in a real enrolment, a chip that is not authentic causes a referral, and DUPLICATE is an
 * outcome instead of a reason.
 */
static void script_fit_enrolment(struct service_call *call, struct scene *scene,
				 Biomatch__V1__Rehearsal *played)
{
	const Biomatch__V1__EnrolRequest *request = CALL_REQUEST(call, Enrol);

	scene->document = request->document;
	if (scene->document && scene->document->sod.len && *played->document_finding) {
		played->reason = report_reason(BM_EUNTRUSTED);
		scene->decision = DECISION(REFER);
	} else if (played->reason == report_reason(BM_EUNTRUSTED)) {
		played->document_finding = (char *)(uintptr_t) "SIGNATURE";
	} else if (played->reason == report_reason(BM_EDUPLICATE)) {
		played->reason = BIOMATCH__V1__REASON__REASON_UNSPECIFIED;
		scene->decision = DECISION(MATCH);
	}
}

static void *script_answer(struct service_call *call, struct scene *scene)
{
	switch (call->rpc->operation) {
	case POLICY_VERIFY:
		return script_verify(call, scene);
	case POLICY_IDENTIFY:
		return script_identify(call, scene);
	case POLICY_ENROL:
		return script_enrol(call, scene);
	case POLICY_ANALYSE:
		return script_analyse(call, scene);
	case POLICY_WALK:
		return script_walk(call, scene);
	default:
		return script_respond(call, &biomatch__v1__compare_response__descriptor, scene);
	}
}

int script_play(struct service_call *call, const Biomatch__V1__Rehearsal *script,
		ProtobufCMessage **response, int *fault)
{
	Biomatch__V1__Rehearsal played = *script;
	struct scene scene = {.script = &played, .decision = script->decision};
	int error;

	/* As in service, where no endpoint learns of a morph. */
	if (report_finding(script->reason) == BM_EMORPH)
		played.reason = report_reason(BM_EUNCERTAIN);
	if (*script->fault)
		return script_find_fault(call, script->fault, fault);
	if (!scene.decision && script->reason)
		scene.decision = DECISION(REFER);
	if (call->rpc->operation == POLICY_ENROL)
		script_fit_enrolment(call, &scene, &played);
	error = script_check(call, &scene);
	if (!error)
		error = script_open_case(call, &scene);
	if (!error)
		error = script_set_scene(call, &scene);
	if (error)
		return error;
	if (call->rpc->operation == POLICY_VERIFY_DOCUMENT)
		return script_document(call, &scene, response);
	*response = script_answer(call, &scene);
	if (!*response)
		return BM_ENOMEM;
	return scene.document ? script_add_document(call, &scene,
						    WIRE_AS_MUTABLE(EnrolResponse, *response))
			      : 0;
}
