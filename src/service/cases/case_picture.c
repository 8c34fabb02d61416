/* GetCasePicture: a picture that an officer compares, with its date and the position of the face.
 */
#include "captures.h"
#include "casework.h"
#include "holder.h"
#include "service/admission/pending.h"
#include "service/core/allow.h"
#include "service/core/ids.h"
#include "service/core/times.h"
#include "service/decide/kept.h"
#include "service/decide/probe.h"
#include "service/register/image.h"
#include "store/db/db.h"

#define PICTURE(name) BIOMATCH__V1__CASE_PICTURE__CASE_PICTURE_##name

bool case_picture_may_see_file(const struct policy_purpose *purpose)
{
	return purpose->pictures_on_file || purpose->operations & 1u << POLICY_IMAGE;
}

static int case_picture_prepare(struct service_call *call)
{
	const Biomatch__V1__GetCasePictureRequest *request = (const void *)call->request.message;
	int error = case_prepare(call);

	if (error || request->picture == PICTURE(CAPTURE) ||
	    request->picture == PICTURE(PHOTOGRAPH) || request->picture == PICTURE(EARLIER))
		return error;
	if (request->picture != PICTURE(ON_FILE))
		return call_fail(call, BM_EINVAL, "picture",
				 "it is CAPTURE, PHOTOGRAPH, ON_FILE or EARLIER");
	if (!case_picture_may_see_file(call->purpose))
		return call_fail(call, call_deny(call, BM_EDENIED), NULL,
				 "the purpose lacks pictures_on_file: true");
	return call_check_text(call, "subject_id", request->subject_id, 1, GALLERY_SUBJECT_MAX);
}

/* Reads the kept picture of the call's subject. The audit entry names the gallery that has it. */
static int case_picture_kept(struct service_call *call, const char *gallery, const char *except,
			     struct bytes *picture, Google__Protobuf__Timestamp **taken)
{
	int64_t captured_ms = 0;
	int error = allow_operation(call, POLICY_CASES, gallery);

	call->request.galleries[0] = gallery;
	if (!error && !case_picture_may_see_file(call->purpose))
		error = BM_ENOIMAGE;
	if (!error)
		error = image_of_subject(call, gallery, except, picture, &captured_ms);
	if (error)
		return error == BM_ENOENCOUNTER ? BM_ENOIMAGE : error;
	*taken = time_to_wire(call, captured_ms);
	return *taken ? 0 : BM_ENOMEM;
}

/* Returns the encounter that has the new face, or "". It must not be compared with itself. */
static const char *case_picture_in_question(const Biomatch__V1__Case *found, const char *subject)
{
	const Biomatch__V1__CaseWrite *write = found->write;

	if (write && write->state == WRITE_STATE(APPLIED))
		return strcmp(subject, found->subject_id) ? "" : write->encounter_id;
	return write && write->is_stored_face && !strcmp(subject, pending_source(found) ?: "")
		       ? write->encounter_id
		       : "";
}

static const char *case_picture_latest(const struct gallery_subject *faces, const char *except,
				       bool *has_active)
{
	const struct gallery_encounter *latest = NULL;

	for (size_t i = 0; i < faces->n; i++) {
		const struct gallery_encounter *one = &faces->encounters[i];

		*has_active |= !one->inactive;
		if (!one->inactive && one->has_image && strcmp(one->id, except) != 0 &&
		    (!latest || one->captured_ms >= latest->captured_ms))
			latest = one;
	}
	return latest ? latest->id : NULL;
}

/*
 * A picture that was set aside may show somebody else. So this names an active one in the request,
 * if necessary from a gallery that shares the id.
 */
static int case_picture_prefer_active(struct service_call *call, const char **gallery,
				      const char *except)
{
	struct call_request *request = &call->request;
	struct gallery_target place;
	bool has_active = false;
	struct gallery_snapshot *snapshot;
	size_t at = 0;
	int error = gallery_snapshot_open(call->service->options.store, &snapshot);

	if (error)
		return error;
	while (!has_active && ids_next_sharing(call, gallery_snapshot_txn(snapshot), *gallery,
					       request->subject, &at, &place, &error)) {
		struct gallery_subject faces = {0};
		struct gallery_info info;

		error = gallery_find(snapshot, place.gallery, &info)
				?: gallery_subject(snapshot, &info, place.subject, &call->arena,
						   &faces);
		if (error == BM_ENOREFERENCE || error == BM_EEXPIRED)
			error = 0;
		if (error || (place.gallery == *gallery && !faces.n))
			break;
		request->encounter = case_picture_latest(&faces, except, &has_active);
		if (request->encounter) {
			*gallery = place.gallery;
			request->subject = place.subject;
		}
	}
	gallery_snapshot_close(snapshot);
	return error;
}

static int case_picture_on_file(struct service_call *call, const Biomatch__V1__Case *found,
				const char *subject, struct bytes *picture,
				Google__Protobuf__Timestamp **taken)
{
	const bool is_subject = !strcmp(subject, found->subject_id);
	const char *gallery = is_subject ? case_gallery_on_file(found) : found->gallery;
	const char *except = case_picture_in_question(found, subject);
	int error = 0;

	call->request.subject = subject;
	if (!is_subject && !case_lists(found->candidates, found->n_candidates, subject))
		return call_fail(call, call_deny(call, BM_EDENIED), "subject_id",
				 "the case does not name this person");
	if (*found->moved_encounter_id && !is_subject)
		call->request.encounter = found->moved_encounter_id;
	/* A review needs the picture that the officers have found wrong. */
	for (size_t i = 0; is_subject && !found->is_pair && i < found->n_set_aside; i++) {
		if (!strcmp(found->set_aside[i]->gallery, gallery))
			call->request.encounter = found->set_aside[i]->encounter_id;
	}
	if (!call->request.encounter)
		error = case_picture_prefer_active(call, &gallery, except);
	return error ?: case_picture_kept(call, gallery, except, picture, taken);
}

int case_picture_of_pair(struct service_call *call, const Biomatch__V1__Case *found,
			 struct bytes *out)
{
	Google__Protobuf__Timestamp *taken;
	const int error = case_picture_on_file(call, found, found->subject_id, out, &taken);

	return error == BM_ENOIMAGE || error == BM_ENOREFERENCE || error == BM_EEXPIRED ? 0 : error;
}

/* The picture is read where it is stored, so it is gone once its encounter is erased. */
static int case_picture_of_write(struct service_call *call, const Biomatch__V1__Case *found,
				 struct bytes *picture, Google__Protobuf__Timestamp **taken)
{
	const Biomatch__V1__CaseWrite *write = found->write;
	const bool is_applied = write->state == WRITE_STATE(APPLIED);

	/* After a merge, nothing says which pictures were the source's. */
	if (is_applied && write->kind == WRITE_KIND(MERGE))
		return BM_ENOIMAGE;
	call->request.subject = (is_applied ? NULL : pending_source(found)) ?: found->subject_id;
	call->request.encounter = *write->encounter_id ? write->encounter_id : NULL;
	return case_picture_kept(call, is_applied ? found->gallery : write->gallery, "", picture,
				 taken);
}

static int case_picture_of_capture(struct service_call *call, struct db_txn *txn,
				   const Biomatch__V1__Case *found, struct bytes *picture,
				   Google__Protobuf__Timestamp **taken)
{
	const Biomatch__V1__GetCasePictureRequest *request = (const void *)call->request.message;
	const uint32_t number = request->capture ? request->capture : found->latest_face;
	const Biomatch__V1__CaseCapture *capture = captures_find(found, number);

	if (capture)
		*taken = capture->taken_at;
	return case_read_image(call->service, txn, &call->arena, found->case_id, number, picture);
}

static int case_picture_of_earlier(struct service_call *call, struct db_txn *txn,
				   const Biomatch__V1__Case *found, struct bytes *picture,
				   Google__Protobuf__Timestamp **taken)
{
	Biomatch__V1__Case *earlier;
	const int error =
		holder_find_earlier(call, txn, found, call_text(call, "earlier_case_id"), &earlier);

	if (error)
		return error;
	*taken = earlier->opened_at;
	return case_picture_of_capture(call, txn, earlier, picture, taken);
}

static int case_picture_of_call(struct service_call *call, struct db_txn *txn,
				const Biomatch__V1__Case *found, struct bytes *picture,
				Google__Protobuf__Timestamp **taken)
{
	const Biomatch__V1__GetCasePictureRequest *request = (const void *)call->request.message;
	int error;

	if (!case_shows_image(call, found))
		return call_fail(call, BM_ECASEOPEN, NULL, "its pictures are for whoever has it");
	if (request->picture == PICTURE(CAPTURE) &&
	    (found->is_pair || (found->write && found->write->is_stored_face)))
		return 0;
	*taken = found->opened_at;
	if (request->picture == PICTURE(CAPTURE))
		error = case_picture_of_capture(call, txn, found, picture, taken);
	else if (request->picture == PICTURE(EARLIER))
		error = case_picture_of_earlier(call, txn, found, picture, taken);
	else
		error = case_read_photograph(call->service, txn, &call->arena, found->case_id,
					     picture);
	return error || picture->len ? error : BM_ENOIMAGE;
}

static int case_picture_read(struct service_call *call, struct outcome *outcome)
{
	const Biomatch__V1__GetCasePictureRequest *request = (const void *)call->request.message;
	Biomatch__V1__GetCasePictureResponse *out =
		call_message(call, &biomatch__v1__get_case_picture_response__descriptor);
	Biomatch__V1__Case *found;
	struct bytes picture = {0};
	struct db_txn txn;
	int error = out ? db_begin_read(call->service->options.db, &txn) : BM_ENOMEM;

	if (error)
		return error;
	error = case_find(call, &txn, &found);
	if (!error && request->picture != PICTURE(ON_FILE))
		error = case_picture_of_call(call, &txn, found, &picture, &out->taken_at);
	db_abort(&txn);
	if (error)
		return error;
	if (request->picture == PICTURE(ON_FILE))
		error = case_picture_on_file(call, found, request->subject_id, &picture,
					     &out->taken_at);
	else if (found->is_pair)
		error = case_picture_on_file(call, found, found->subject_id, &picture,
					     &out->taken_at);
	else if (!picture.len)
		error = case_picture_of_write(call, found, &picture, &out->taken_at);
	out->data = (ProtobufCBinaryData){picture.len, (uint8_t *)(uintptr_t)picture.data};
	outcome->response = &out->base;
	call->needs_worker = request->find_face || request->for_display;
	return error;
}

/* The officer gets the picture also if the worker cannot read it. */
static int case_picture_find_face(struct service_call *call, struct faceworker *worker)
{
	Biomatch__V1__GetCasePictureResponse *out = (void *)call->outcome.response;
	struct face_report *report = call_alloc(call, sizeof(*report));

	if (!report)
		return BM_ENOMEM;
	if (faceworker_run(worker, out->data.data, out->data.len, FACE_PLACES,
			   call->client.deadline_ns, report))
		return 0;
	out->report = probe_report_faces(call, report);
	return out->report ? 0 : BM_ENOMEM;
}

static int case_picture_face(struct service_call *call, struct faceworker *worker)
{
	const Biomatch__V1__GetCasePictureRequest *request = (const void *)call->request.message;
	Biomatch__V1__GetCasePictureResponse *out = (void *)call->outcome.response;
	int error = request->for_display ? kept_display(call, worker, &out->data) : 0;

	return error || !request->find_face ? error : case_picture_find_face(call, worker);
}

const struct rpc get_case_picture_rpc = {
	.path = "/biomatch.v1.CaseService/GetCasePicture",
	.operation = POLICY_CASES,
	.officer = OFFICER_NEEDED,
	.request = &biomatch__v1__get_case_picture_request__descriptor,
	.audit = true,
	.prepare = case_picture_prepare,
	.read = case_picture_read,
	.face = case_picture_face,
};
