/* Encounters that are changed in their place. */
#include "base/clock.h"
#include "service/enrolment/admission/admission.h"
#include "service/enrolment/admission/encounter_facts.h"
#include "service/matching/decide/hint.h"
#include "service/matching/decide/report.h"
#include "service/matching/standing/erasure.h"
#include "subject.h"

struct update {
	struct admission write;
	struct probe reference;
};

static int update_prepare(struct service_call *call)
{
	const Biomatch__V1__UpdateEncounterRequest *request = CALL_REQUEST(call, UpdateEncounter);
	struct update *update = call->state;
	int error = subject_prepare(call);

	if (error)
		return error;
	if (!request->encounter)
		return call_fail(call, BM_EMISSING, "encounter", NULL);
	error = call_check_text(call, "encounter.encounter_id", request->encounter->encounter_id, 1,
				GALLERY_ENCOUNTER_MAX);
	if (error)
		return error;
	call->request.encounter = request->encounter->encounter_id;
	/* Until the writer has read the encounter, only a stated status puts it into use. */
	update->write =
		(struct admission){.kind = WRITE_KIND(UPDATE),
				   .gallery = request->gallery,
				   .subject = request->subject_id,
				   .source = request->subject_id,
				   .encounter = {.expires_ms = GALLERY_NEVER, .inactive = true},
				   .probe = request->reference ? &update->reference : NULL};
	error = encounter_facts_read(call, request->encounter, clock_wall_ms(),
				     &update->write.encounter);
	if (!error && request->reference)
		error = probe_prepare(call, request->reference, "reference", PROBE_CAPTURE,
				      &update->reference);
	return error ? error : admission_prepare(call, &update->write);
}

static int update_face(struct service_call *call, struct faceworker *worker)
{
	struct probe *probe = call->admission->probe;
	const int error = probe ? probe_run(call, worker, probe) : 0;

	return error ? error : admission_face(call, worker);
}

/* Sets the encounter's new facts. A field that the request leaves out keeps its value. */
static int update_facts(struct service_call *call, struct db_txn *txn, struct admission *write)
{
	const Biomatch__V1__UpdateEncounterRequest *request = CALL_REQUEST(call, UpdateEncounter);
	const int64_t now_ms = clock_wall_ms();
	struct gallery_encounter *facts = &write->encounter;
	int error = gallery_encounter_in(call->service->options.store, txn, write->gallery,
					 write->subject, request->encounter->encounter_id, facts);
	const int64_t former_end_ms = facts->expires_ms;

	if (error)
		return error;
	/* What is over stays so, until it is erased and under a legal hold. */
	if (!write->probe && facts->expires_ms <= now_ms)
		return BM_EEXPIRED;
	if (write->probe)
		facts->captured_ms = facts->enrolled_ms = now_ms;
	error = encounter_facts_read(call, request->encounter, now_ms, facts);
	/* Other changes neither lengthen nor shorten its time. */
	if (!error && (write->probe || request->encounter->expires_at))
		error = encounter_facts_limit(call, &write->targets->rules, now_ms, facts);
	if (!error && request->encounter->expires_at && facts->expires_ms < former_end_ms)
		error = erasure_check(call, txn, write->gallery, write->subject);
	return error;
}

static int update_admit(struct service_call *call, struct db_txn *txn, struct update *update)
{
	struct admission *write = &update->write;
	struct requests_owner *owner = call_alloc(call, sizeof(*owner));
	int error = owner ? 0 : BM_ENOMEM;

	call->job.n_owners = 0;
	if (!error && !update->reference.finding)
		error = update_facts(call, txn, write);
	/* The answer says what was seen in the picture. */
	if (!error && update->reference.embedding)
		error = encounter_facts_add_owner(call, txn, owner, write->subject,
						  write->encounter.id);
	if (!error)
		error = admission_apply(call, txn, update->reference.finding);
	/*
	 * The remembered answer belongs to the subject, since the verdict may replace the
	 * encounter.
	 */
	if (owner && admission_refers(error))
		*owner->tag = '\0';
	return error;
}

static int update_answer(struct service_call *call, const struct update *update, int finding,
			 Biomatch__V1__UpdateEncounterResponse *out)
{
	const struct admission_result *result = &update->write.result;

	out->case_id = result->case_id;
	out->faces_differ = result->faces_differ;
	out->superseded = result->superseded;
	out->case_decided = result->is_final;
	out->image_kept = result->encounter && call->purpose->keep_image;
	if (!finding)
		return hint_advise_renewal(call, &update->reference, &out->renew, &out->hint);
	call->outcome.verdict = "REFER";
	out->reason = report_reason(finding);
	out->hint = hint_make(call, hint_choose(call, &update->reference, finding));
	return out->hint ? 0 : BM_ENOMEM;
}

static int update_apply(struct service_call *call, struct db_txn *txn, struct outcome *outcome)
{
	struct update *update = call->state;
	Biomatch__V1__UpdateEncounterResponse *out =
		call_message(call, &biomatch__v1__update_encounter_response__descriptor);
	const int finding = out ? update_admit(call, txn, update) : BM_ENOMEM;

	if (!out || (finding && finding != update->reference.finding && !admission_refers(finding)))
		return finding;
	outcome->response = &out->base;
	if (update->write.probe) {
		out->probe = probe_report(call, &update->reference);
		if (!out->probe)
			return BM_ENOMEM;
	}
	out->times = report_times(call);
	return out->times ? update_answer(call, update, finding, out) : BM_ENOMEM;
}

const struct rpc update_encounter_rpc = {
	RPC_OF(EnrolmentService, UpdateEncounter),
	.operation = POLICY_UPDATE,
	.officer = OFFICER_NEEDED,
	.audit = true,
	.shared = true,
	.state_size = sizeof(struct update),
	.prepare = update_prepare,
	.face = update_face,
	.scan = admission_scan,
	.apply = update_apply,
	.settle = admission_settle,
};

static int update_status_prepare(struct service_call *call)
{
	const Biomatch__V1__UpdateEncounterStatusRequest *request =
		CALL_REQUEST(call, UpdateEncounterStatus);
	struct admission *write = call->state;
	bool inactive = false;
	int error = subject_prepare(call);

	if (!error && !request->status)
		error = call_fail(call, BM_EMISSING, "status", NULL);
	if (!error)
		error = encounter_facts_read_status(call, "status", request->status, &inactive);
	if (error)
		return error;
	*write = (struct admission){.kind = WRITE_KIND(UPDATE),
				    .gallery = request->gallery,
				    .subject = request->subject_id,
				    .source = request->subject_id,
				    .encounter.inactive = inactive,
				    .verdict = inactive ? "INACTIVE" : "ACTIVE"};
	strcpy(write->encounter.id, request->encounter_id);
	return admission_prepare(call, write);
}

static int update_status_apply(struct service_call *call, struct db_txn *txn,
			       struct outcome *outcome)
{
	struct admission *write = call->state;
	const bool inactive = write->encounter.inactive;
	Biomatch__V1__UpdateEncounterStatusResponse *out =
		call_message(call, &biomatch__v1__update_encounter_status_response__descriptor);
	int error =
		gallery_encounter_in(call->service->options.store, txn, write->gallery,
				     write->subject, call->request.encounter, &write->encounter);

	if (!out)
		return BM_ENOMEM;
	outcome->response = &out->base;
	write->encounter.inactive = inactive;
	if (!error)
		error = admission_apply(call, txn, 0);
	out->faces_differ = write->result.faces_differ;
	return error;
}

const struct rpc update_encounter_status_rpc = {
	RPC_OF(EnrolmentService, UpdateEncounterStatus),
	.operation = POLICY_UPDATE,
	.officer = OFFICER_NEEDED,
	.audit = true,
	.shared = true,
	.state_size = sizeof(struct admission),
	.prepare = update_status_prepare,
	.face = admission_face,
	.scan = admission_scan,
	.apply = update_status_apply,
};
