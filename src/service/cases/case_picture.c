/* GetCasePicture: a picture that an officer compares, with its date and the position of the face.
 */
#include "captures.h"
#include "casework.h"
#include "holder.h"
#include "on_file.h"
#include "service/enrolment/admission/pending.h"
#include "service/matching/decide/kept.h"
#include "service/matching/decide/probe.h"
#include "store/db/db.h"

#define PICTURE(name) BIOMATCH__V1__CASE_PICTURE__CASE_PICTURE_##name

static int case_picture_prepare(struct service_call *call)
{
	const Biomatch__V1__GetCasePictureRequest *request = CALL_REQUEST(call, GetCasePicture);
	int error = case_prepare(call);

	if (error || request->picture == PICTURE(CAPTURE) ||
	    request->picture == PICTURE(PHOTOGRAPH) || request->picture == PICTURE(EARLIER))
		return error;
	if (request->picture != PICTURE(ON_FILE))
		return call_fail(call, BM_EINVAL, "picture",
				 "it is CAPTURE, PHOTOGRAPH, ON_FILE or EARLIER");
	if (!on_file_may_see(call->purpose))
		return call_fail(call, call_deny(call, BM_EDENIED), NULL,
				 "the purpose lacks pictures_on_file: true");
	return call_check_text(call, "subject_id", request->subject_id, 1, GALLERY_SUBJECT_MAX);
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
	return on_file_read_kept(call, is_applied ? found->gallery : write->gallery, "", picture,
				 taken);
}

static int case_picture_of_capture(struct service_call *call, struct db_txn *txn,
				   const Biomatch__V1__Case *found, struct bytes *picture,
				   Google__Protobuf__Timestamp **taken)
{
	const Biomatch__V1__GetCasePictureRequest *request = CALL_REQUEST(call, GetCasePicture);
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
	const Biomatch__V1__GetCasePictureRequest *request = CALL_REQUEST(call, GetCasePicture);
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
	Biomatch__V1__GetCasePictureRequest *request = CALL_REQUEST(call, GetCasePicture);
	Biomatch__V1__GetCasePictureResponse *out =
		call_message(call, &biomatch__v1__get_case_picture_response__descriptor);
	Biomatch__V1__Case *found;
	struct bytes picture = {0};
	struct db_txn txn;
	int error = out ? db_begin_read(call->service->options.db, &txn) : BM_ENOMEM;

	if (error)
		return error;
	error = case_find(call, &txn, &found);
	if (!error)
		error = request->picture == PICTURE(ON_FILE)
				? case_respell(call, &txn, found, &request->subject_id)
				: case_picture_of_call(call, &txn, found, &picture, &out->taken_at);
	db_abort(&txn);
	if (error)
		return error;
	if (request->picture == PICTURE(ON_FILE))
		error = on_file_read(call, found, request->subject_id, &picture, &out->taken_at);
	else if (found->is_pair)
		error = on_file_read(call, found, found->subject_id, &picture, &out->taken_at);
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
	Biomatch__V1__GetCasePictureResponse *out =
		WIRE_AS_MUTABLE(GetCasePictureResponse, call->outcome.response);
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
	const Biomatch__V1__GetCasePictureRequest *request = CALL_REQUEST(call, GetCasePicture);
	Biomatch__V1__GetCasePictureResponse *out =
		WIRE_AS_MUTABLE(GetCasePictureResponse, call->outcome.response);
	int error = request->for_display ? kept_display(call, worker, &out->data) : 0;

	return error || !request->find_face ? error : case_picture_find_face(call, worker);
}

const struct rpc get_case_picture_rpc = {
	RPC_OF(CaseService, GetCasePicture), .operation = POLICY_CASES,
	.officer = OFFICER_NEEDED,           .audit = true,
	.prepare = case_picture_prepare,     .read = case_picture_read,
	.face = case_picture_face,
};
