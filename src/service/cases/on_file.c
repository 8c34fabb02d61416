#include "on_file.h"

#include "service/core/allow.h"
#include "service/core/ids.h"
#include "service/core/times.h"
#include "service/enrolment/admission/pending.h"
#include "service/enrolment/register/image.h"

bool on_file_may_see(const struct policy_purpose *purpose)
{
	return purpose->pictures_on_file || purpose->operations & 1u << POLICY_IMAGE;
}

int on_file_read_kept(struct service_call *call, const char *gallery, const char *except,
		      struct bytes *picture, Google__Protobuf__Timestamp **taken)
{
	int64_t captured_ms = 0;
	int error = allow_operation(call, POLICY_CASES, gallery);

	call->request.galleries[0] = gallery;
	if (!error && !on_file_may_see(call->purpose))
		error = BM_ENOIMAGE;
	if (!error)
		error = image_of_subject(call, gallery, except, picture, &captured_ms);
	if (error)
		return error == BM_ENOENCOUNTER ? BM_ENOIMAGE : error;
	*taken = time_to_wire(call, captured_ms);
	return *taken ? 0 : BM_ENOMEM;
}

/* Returns the encounter that has the new face, or "". It must not be compared with itself. */
static const char *on_file_in_question(const Biomatch__V1__Case *found, const char *subject)
{
	const Biomatch__V1__CaseWrite *write = found->write;

	if (write && write->state == WRITE_STATE(APPLIED))
		return strcmp(subject, found->subject_id) ? "" : write->encounter_id;
	return write && write->is_stored_face && !strcmp(subject, pending_source(found) ?: "")
		       ? write->encounter_id
		       : "";
}

static const char *on_file_latest(const struct gallery_subject *faces, const char *except,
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
static int on_file_prefer_active(struct service_call *call, const char **gallery,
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
		request->encounter = on_file_latest(&faces, except, &has_active);
		if (request->encounter) {
			*gallery = place.gallery;
			request->subject = place.subject;
		}
	}
	gallery_snapshot_close(snapshot);
	return error;
}

int on_file_read(struct service_call *call, const Biomatch__V1__Case *found, const char *subject,
		 struct bytes *picture, Google__Protobuf__Timestamp **taken)
{
	const bool is_subject = !strcmp(subject, found->subject_id);
	const char *gallery = is_subject ? case_gallery_on_file(found) : found->gallery;
	const char *except = on_file_in_question(found, subject);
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
		error = on_file_prefer_active(call, &gallery, except);
	return error ?: on_file_read_kept(call, gallery, except, picture, taken);
}

int on_file_read_pair(struct service_call *call, const Biomatch__V1__Case *found, struct bytes *out)
{
	Google__Protobuf__Timestamp *taken;
	const int error = on_file_read(call, found, found->subject_id, out, &taken);

	return error == BM_ENOIMAGE || error == BM_ENOREFERENCE || error == BM_EEXPIRED ? 0 : error;
}
