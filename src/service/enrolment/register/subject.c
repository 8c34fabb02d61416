#include "subject.h"
#include "base/clock.h"
#include "biomatch/v1/enrolment_service.pb-c.h"
#include "face/pack/pack.h"
#include "mixed.h"
#include "service/core/times.h"
#include "service/matching/decide/match.h"
#include "service/matching/standing/erasure.h"
#include "service/matching/standing/links.h"

int subject_check(struct service_call *call, const char *purpose, const char *gallery,
		  const char *subject)
{
	int error = call_check_text(call, "gallery", gallery, 1, GALLERY_NAME_MAX);

	if (!error)
		error = call_check_text(call, "subject_id", subject, 1, GALLERY_SUBJECT_MAX);
	return error ? error : call_allow_subject(call, purpose, gallery, subject);
}

static int subject_check_encounter(struct service_call *call, const char *encounter)
{
	int error = call_check_text(call, "encounter_id", encounter, 1, GALLERY_ENCOUNTER_MAX);

	if (!error)
		call->request.encounter = encounter;
	return error;
}

/* The audit log keeps a hash of the matter. */
static int subject_check_matter(struct service_call *call, const char *matter)
{
	int error = call_check_text(call, "matter", matter, 1, GALLERY_MATTER_MAX);

	if (!error)
		call->request.input = bytes_of_text(matter);
	return error;
}

int subject_prepare(struct service_call *call)
{
	const char *encounter = call_text(call, "encounter_id"),
		   *matter = call_text(call, "matter");
	const char *request_id = call_text(call, "request_id");
	int error = subject_check(call, call_text(call, "purpose"), call_text(call, "gallery"),
				  call_text(call, "subject_id"));

	if (!error && encounter)
		error = subject_check_encounter(call, encounter);
	if (!error && matter)
		error = subject_check_matter(call, matter);
	return error || !request_id ? error : call_check_request_id(call, request_id);
}

static Biomatch__V1__Encounter *subject_encounter_to_wire(struct service_call *call,
							  struct gallery_encounter *from)
{
	Biomatch__V1__Encounter *to = call_message(call, &biomatch__v1__encounter__descriptor);

	if (!to)
		return NULL;
	to->encounter_id = from->id;
	to->encounter_type = from->type;
	to->site = from->site;
	to->has_image = from->has_image;
	to->recognisability = from->recognisability;
	to->status = from->inactive ? BIOMATCH__V1__ENCOUNTER_STATUS__ENCOUNTER_STATUS_INACTIVE
				    : BIOMATCH__V1__ENCOUNTER_STATUS__ENCOUNTER_STATUS_ACTIVE;
	to->captured_at = time_to_wire(call, from->captured_ms);
	to->enrolled_at = time_to_wire(call, from->enrolled_ms);
	if (from->expires_ms != GALLERY_NEVER) {
		to->expires_at = time_to_wire(call, from->expires_ms);
		if (!to->expires_at)
			return NULL;
	}
	to->model = (char *)(uintptr_t)call->pack->model;
	return to->captured_at && to->enrolled_at ? to : NULL;
}

int encounters_to_wire(struct service_call *call, const struct gallery_subject *subject,
		       Biomatch__V1__Encounter ***out, size_t *n)
{
	*out = call_alloc(call, (subject->n + 1) * sizeof(**out));
	if (!*out)
		return BM_ENOMEM;
	for (*n = 0; *n < subject->n; ++*n) {
		(*out)[*n] = subject_encounter_to_wire(call, &subject->encounters[*n]);
		if (!(*out)[*n])
			return BM_ENOMEM;
	}
	return 0;
}

int subject_load(struct service_call *call, const char *gallery, const char *subject,
		 struct gallery_info *info, struct gallery_subject *out)
{
	struct gallery_snapshot *snapshot;
	int error = gallery_snapshot_open(call->service->options.store, &snapshot);

	if (error)
		return error;
	error = find_gallery(call, snapshot, gallery, "gallery", info);
	if (!error)
		error = gallery_subject(snapshot, info, subject, &call->arena, out);
	gallery_snapshot_close(snapshot);
	return error;
}

static int subject_faces_differ(struct service_call *call, protobuf_c_boolean *out)
{
	struct gallery_faces faces;
	struct db_txn txn;
	int error = db_begin_read(call->service->options.db, &txn);

	if (error)
		return error;
	error = gallery_faces(call->service->options.store, &txn, call->request.galleries[0],
			      call->request.subject, &call->arena, &faces);
	db_abort(&txn);
	*out = !error && mixed_faces(&faces);
	return error;
}

static int subject_list_links(struct service_call *call, Biomatch__V1__GetSubjectResponse *out)
{
	struct db_txn txn;
	int error = db_begin_read(call->service->options.db, &txn);

	if (error)
		return error;
	error = links_list(call, &txn, call->request.galleries[0], call->request.subject,
			   &out->linked_ids, &out->n_linked_ids);
	db_abort(&txn);
	return error;
}

static int get_subject(struct service_call *call, struct outcome *outcome)
{
	const Biomatch__V1__GetSubjectRequest *request = CALL_REQUEST(call, GetSubject);
	Biomatch__V1__GetSubjectResponse *out =
		call_message(call, &biomatch__v1__get_subject_response__descriptor);
	struct gallery_subject subject = {0};
	struct gallery_info gallery;
	int error;

	if (!out)
		return BM_ENOMEM;
	error = subject_load(call, request->gallery, request->subject_id, &gallery, &subject);
	if (!error && subject.n > 1)
		error = subject_faces_differ(call, &out->faces_differ);
	if (!error)
		error = subject_list_links(call, out);
	if (error)
		return error;
	out->subject_id = request->subject_id;
	out->legal_hold = subject.is_held;
	outcome->response = &out->base;
	return encounters_to_wire(call, &subject, &out->encounters, &out->n_encounters);
}

const struct rpc get_subject_rpc = {
	RPC_OF(EnrolmentService, GetSubject),
	.operation = POLICY_READ,
	.officer = OFFICER_NOTED,
	.audit = true,
	.prepare = subject_prepare,
	.read = get_subject,
};

/* Deletes the subject, or its encounter that the request names; *encounters as in the outcome. */
static int subject_delete(struct service_call *call, struct db_txn *txn,
			  enum gallery_change_kind kind, uint32_t *encounters)
{
	struct gallery_change change = {
		.kind = kind,
		.gallery = call->request.galleries[0],
		.subject = call->request.subject,
		.now_ms = clock_wall_ms(),
	};
	struct gallery_outcome made = {0};
	int error;

	if (call->request.encounter)
		strcpy(change.encounter.id, call->request.encounter);
	error = erasure_apply(call, txn, &change, &made);
	*encounters = made.encounters;
	return error == BM_EHELD
		       ? call_fail(call, error, NULL,
				   "a hold on anybody whom a case of the subject names counts, too")
		       : error;
}

static int delete_encounter(struct service_call *call, struct db_txn *txn, struct outcome *outcome)
{
	Biomatch__V1__DeleteEncounterResponse *out =
		call_message(call, &biomatch__v1__delete_encounter_response__descriptor);
	int error;

	if (!out)
		return BM_ENOMEM;
	outcome->erased = 1;
	outcome->response = &out->base;
	error = subject_delete(call, txn, GALLERY_DELETE_ENCOUNTER, &out->encounters_left);
	outcome->subject_stays = out->encounters_left;
	return error;
}

const struct rpc delete_encounter_rpc = {
	RPC_OF(EnrolmentService, DeleteEncounter),
	.operation = POLICY_DELETE,
	.officer = OFFICER_NEEDED,
	.audit = true,
	.prepare = subject_prepare,
	.apply = delete_encounter,
	.shared = true,
};

static int delete_subject(struct service_call *call, struct db_txn *txn, struct outcome *outcome)
{
	Biomatch__V1__DeleteSubjectResponse *out =
		call_message(call, &biomatch__v1__delete_subject_response__descriptor);
	int error =
		out ? subject_delete(call, txn, GALLERY_DELETE_SUBJECT, &out->encounters_deleted)
		    : BM_ENOMEM;

	if (error)
		return error;
	outcome->erased = out->encounters_deleted;
	outcome->response = &out->base;
	return 0;
}

const struct rpc delete_subject_rpc = {
	RPC_OF(EnrolmentService, DeleteSubject),
	.operation = POLICY_DELETE,
	.officer = OFFICER_NEEDED,
	.audit = true,
	.prepare = subject_prepare,
	.apply = delete_subject,
	.shared = true,
};
