/* Pictures that were kept with their encounters. */
#include "biomatch/v1/enrolment_service.pb-c.h"
#include "service/decide/match.h"
#include "subject.h"

/* Without an encounter, the latest one is meant that has a picture. */
static int image_prepare(struct service_call *call)
{
	const Biomatch__V1__GetImageRequest *request = (const void *)call->request.message;

	return *request->encounter_id ? subject_prepare(call)
				      : subject_check(call, request->purpose, request->gallery,
						      request->subject_id);
}

static int image_find_latest(struct service_call *call, struct gallery_snapshot *snapshot,
			     const struct gallery_info *gallery)
{
	const struct gallery_encounter *latest = NULL;
	struct gallery_subject subject;
	int error =
		gallery_subject(snapshot, gallery, call->request.subject, &call->arena, &subject);

	if (error)
		return error;
	for (size_t i = 0; i < subject.n; i++) {
		const struct gallery_encounter *one = &subject.encounters[i];

		if (one->has_image && (!latest || one->captured_ms >= latest->captured_ms))
			latest = one;
	}
	if (!latest)
		return subject.n ? BM_ENOIMAGE : BM_ENOREFERENCE;
	call->request.encounter = latest->id;
	return 0;
}

static int get_image(struct service_call *call, struct outcome *outcome)
{
	const Biomatch__V1__GetImageRequest *request = (const void *)call->request.message;
	Biomatch__V1__GetImageResponse *out =
		call_message(call, &biomatch__v1__get_image_response__descriptor);
	struct gallery_snapshot *snapshot;
	struct gallery_info gallery;
	struct bytes picture = {0};
	int error;

	if (!out)
		return BM_ENOMEM;
	error = gallery_snapshot_open(call->service->options.store, &snapshot);
	if (error)
		return error;
	error = find_gallery(call, snapshot, request->gallery, "gallery", &gallery);
	if (!error && !call->request.encounter)
		error = image_find_latest(call, snapshot, &gallery);
	if (!error)
		error = gallery_image(snapshot, &gallery, request->subject_id,
				      call->request.encounter, &call->arena, &picture);
	gallery_snapshot_close(snapshot);
	if (error)
		return error;
	out->data = (ProtobufCBinaryData){picture.len, (uint8_t *)(uintptr_t)picture.data};
	outcome->response = &out->base;
	return 0;
}

const struct rpc get_image_rpc = {
	.path = "/biomatch.v1.EnrolmentService/GetImage",
	.operation = POLICY_IMAGE,
	.request = &biomatch__v1__get_image_request__descriptor,
	.audit = true,
	.prepare = image_prepare,
	.read = get_image,
};
