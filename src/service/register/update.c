/* Encounters that are changed in their place. */
#include "base/clock.h"
#include "encounter_facts.h"
#include "further.h"
#include "newest.h"
#include "service/core/feature.h"
#include "service/decide/hint.h"
#include "service/decide/kept.h"
#include "service/decide/probe.h"
#include "service/decide/report.h"
#include "subject.h"

struct update {
	struct probe reference;
	bool is_new; /* a reference was sent */
};

static int update_prepare(struct service_call *call)
{
	const Biomatch__V1__UpdateEncounterRequest *request = (const void *)call->request.message;
	struct gallery_encounter facts = {.expires_ms = GALLERY_NEVER};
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
	error = encounter_facts_read(call, request->encounter, clock_wall_ms(), &facts);
	update->is_new = request->reference;
	return error || !update->is_new ? error
					: probe_prepare(call, request->reference, "reference",
							PROBE_CAPTURE, &update->reference);
}

static int update_face(struct service_call *call, struct faceworker *worker)
{
	struct update *update = call->state;

	return update->is_new ? probe_run(call, worker, &update->reference) : 0;
}

/* The facts as they are to be: what the request leaves out stays. */
static int update_facts(struct service_call *call, struct db_txn *txn,
			struct gallery_change *change)
{
	const Biomatch__V1__UpdateEncounterRequest *request = (const void *)call->request.message;
	const struct update *update = call->state;
	struct gallery_encounter *facts = &change->encounter;
	int error = gallery_encounter_in(call->service->options.store, txn, change->gallery,
					 change->subject, request->encounter->encounter_id, facts);

	if (error)
		return error;
	/* What is over stays so, until it is erased and under a legal hold. */
	if (!update->is_new && facts->expires_ms <= change->now_ms)
		return BM_EEXPIRED;
	if (update->is_new) {
		facts->captured_ms = facts->enrolled_ms = change->now_ms;
		facts->recognisability = update->reference.recognisability;
	}
	error = encounter_facts_read(call, request->encounter, change->now_ms, facts);
	/* Other changes neither lengthen nor shorten its time. */
	if (!error && (update->is_new || request->encounter->expires_at))
		error = encounter_facts_limit(call, change->now_ms, facts);
	return error;
}

/* Compares a new picture with what the subject has. */
static int update_check_picture(struct service_call *call, struct db_txn *txn,
				const struct gallery_change *change,
				Biomatch__V1__UpdateEncounterResponse *out)
{
	const struct update *update = call->state;
	struct gallery_faces has;
	const struct further further = {.has = &has,
					.replaces = change->encounter.id,
					.probe = &update->reference,
					.differs = &out->faces_differ,
					.case_id = &out->case_id};
	int error = further_load(call, txn, change->gallery, change->subject, &has);

	if (!error && has.is_held)
		error = BM_EHELD;
	if (!error)
		error = further_check(call, txn, &further);
	return error ? error : newest_check(call, &has, &change->encounter);
}

/* An encounter that was set aside is a further face when it is used again. */
static int update_check_status(struct service_call *call, struct db_txn *txn,
			       const struct gallery_change *change, struct further further)
{
	struct gallery_encounter *stored;
	struct gallery_faces has;
	int error;

	if (change->encounter.inactive)
		return 0;
	error = further_load(call, txn, change->gallery, change->subject, &has);
	stored = error ? NULL : gallery_faces_find(&has, change->encounter.id);
	if (!stored || !stored->inactive)
		return error;
	stored->inactive = false;
	further.has = further.from = &has;
	further.replaces = further.encounter = stored->id;
	return further_check(call, txn, &further);
}

static int update_encounter(struct service_call *call, struct db_txn *txn,
			    Biomatch__V1__UpdateEncounterResponse *out)
{
	const Biomatch__V1__UpdateEncounterRequest *request = (const void *)call->request.message;
	const struct update *update = call->state;
	struct gallery_change change = {
		.kind = update->is_new ? GALLERY_REPLACE : GALLERY_REVISE,
		.gallery = request->gallery,
		.subject = request->subject_id,
		.embedding = update->reference.embedding,
		.dim = call->pack->dim,
		.digest = call->pack->digest,
		.now_ms = clock_wall_ms(),
	};
	const struct further further = {.differs = &out->faces_differ, .case_id = &out->case_id};
	struct requests_owner *owner = call_alloc(call, sizeof(*owner));
	struct gallery_outcome made;
	int error = owner ? update_facts(call, txn, &change) : BM_ENOMEM;

	/* The answer says what was seen in the picture. */
	if (!error && update->is_new)
		error = encounter_facts_add_owner(call, txn, owner, change.subject,
						  change.encounter.id);
	if (!error)
		error = update->is_new ? update_check_picture(call, txn, &change, out)
				       : update_check_status(call, txn, &change, further);
	if (!error && update->is_new)
		error = encounter_facts_check_room(call);
	if (!error)
		error = gallery_apply(call->service->options.store, txn, &change, &made);
	if (!error && update->is_new)
		error = newest_keep(call, txn, change.subject, &change.encounter, 1,
				    &out->superseded);
	if (!error && update->is_new)
		error = FEATURES_ASK(call->service, reference_stored, call, txn, &change,
				     change.encounter.id, &update->reference);
	if (!error)
		error = hint_advise_renewal(call, &update->reference, &out->renew, &out->hint);
	if (error || !update->is_new || !call->purpose->keep_image)
		return error;
	out->image_kept = true;
	return encounter_facts_keep_image(call, txn, &change, change.encounter.id,
					  kept_for_encounter(call, &update->reference));
}

static int update_apply(struct service_call *call, struct db_txn *txn, struct outcome *outcome)
{
	const struct update *update = call->state;
	Biomatch__V1__UpdateEncounterResponse *out =
		call_message(call, &biomatch__v1__update_encounter_response__descriptor);
	int error;

	if (!out)
		return BM_ENOMEM;
	outcome->response = &out->base;
	error = update->reference.finding ? update->reference.finding
					  : update_encounter(call, txn, out);
	if (update->reference.finding || error == BM_EFACESDIFFER || error == BM_ENEWER) {
		outcome->reason = error;
		out->reason = report_reason(outcome->reason);
		outcome->verdict = "REFER";
		out->hint = hint_make(call, hint_choose(call, &update->reference, outcome->reason));
		error = out->hint ? 0 : BM_ENOMEM;
	}
	if (error)
		return error;
	if (update->is_new) {
		out->probe = probe_report(call, &update->reference);
		if (!out->probe)
			return BM_ENOMEM;
	}
	out->times = report_times(call);
	return out->times ? 0 : BM_ENOMEM;
}

static void update_settle(struct service_call *call)
{
	const struct update *update = call->state;

	if (update->is_new && !call->outcome.reason && !call->job.repeated)
		FEATURES_CALL(call->service, reference_settled, call, &update->reference);
}

const struct rpc update_encounter_rpc = {
	.path = "/biomatch.v1.EnrolmentService/UpdateEncounter",
	.operation = POLICY_UPDATE,
	.officer = OFFICER_NEEDED,
	.request = &biomatch__v1__update_encounter_request__descriptor,
	.audit = true,
	.shared = true,
	.state_size = sizeof(struct update),
	.prepare = update_prepare,
	.face = update_face,
	.apply = update_apply,
	.settle = update_settle,
};

static int update_status_prepare(struct service_call *call)
{
	const Biomatch__V1__UpdateEncounterStatusRequest *request =
		(const void *)call->request.message;
	bool inactive;
	int error = subject_prepare(call);

	if (!error && !request->status)
		error = call_fail(call, BM_EMISSING, "status", NULL);
	if (!error)
		error = encounter_facts_read_status(call, "status", request->status, &inactive);
	return error;
}

static int update_status_apply(struct service_call *call, struct db_txn *txn,
			       struct outcome *outcome)
{
	const Biomatch__V1__UpdateEncounterStatusRequest *request =
		(const void *)call->request.message;
	struct gallery_store *store = call->service->options.store;
	struct gallery_change change = {
		.kind = GALLERY_REVISE,
		.gallery = request->gallery,
		.subject = request->subject_id,
		.now_ms = clock_wall_ms(),
	};
	Biomatch__V1__UpdateEncounterStatusResponse *out =
		call_message(call, &biomatch__v1__update_encounter_status_response__descriptor);
	struct gallery_outcome made;
	int error = gallery_encounter_in(store, txn, change.gallery, change.subject,
					 request->encounter_id, &change.encounter);

	if (!out)
		return BM_ENOMEM;
	outcome->response = &out->base;
	if (!error)
		error = encounter_facts_read_status(call, "status", request->status,
						    &change.encounter.inactive);
	if (!error)
		error = update_check_status(call, txn, &change,
					    (struct further){.differs = &out->faces_differ});
	outcome->verdict = change.encounter.inactive ? "INACTIVE" : "ACTIVE";
	return error ? error : gallery_apply(store, txn, &change, &made);
}

const struct rpc update_encounter_status_rpc = {
	.path = "/biomatch.v1.EnrolmentService/UpdateEncounterStatus",
	.operation = POLICY_UPDATE,
	.officer = OFFICER_NEEDED,
	.request = &biomatch__v1__update_encounter_status_request__descriptor,
	.audit = true,
	.shared = true,
	.prepare = update_status_prepare,
	.apply = update_status_apply,
};
