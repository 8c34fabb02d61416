#include "image.h"

#include "service/matching/decide/kept.h"
#include "service/matching/decide/match.h"
#include "subject.h"

/* Without an encounter, the latest one is meant that has a picture. */
static int image_prepare(struct service_call *call)
{
	const Biomatch__V1__GetImageRequest *request = CALL_REQUEST(call, GetImage);

	return *request->encounter_id ? subject_prepare(call)
				      : subject_check(call, request->purpose, request->gallery,
						      request->subject_id);
}

/* Finds the encounter that the call names, or else the latest that has a picture. */
static int image_find_encounter(struct service_call *call, struct gallery_snapshot *snapshot,
				const struct gallery_info *gallery, const char *except,
				int64_t *captured_ms)
{
	const char *named = call->request.encounter;
	const struct gallery_encounter *latest = NULL;
	struct gallery_subject subject;
	int error =
		gallery_subject(snapshot, gallery, call->request.subject, &call->arena, &subject);

	if (error)
		return error;
	for (size_t i = 0; i < subject.n; i++) {
		const struct gallery_encounter *one = &subject.encounters[i];

		if (!named && !strcmp(one->id, except))
			continue;
		if (named ? !strcmp(named, one->id)
			  : one->has_image && (!latest || one->captured_ms >= latest->captured_ms))
			latest = one;
	}
	if (!subject.n)
		return BM_ENOREFERENCE;
	if (!latest)
		return named ? BM_ENOENCOUNTER : BM_ENOIMAGE;
	call->request.encounter = latest->id;
	*captured_ms = latest->captured_ms;
	return 0;
}

int image_of_subject(struct service_call *call, const char *name, const char *except,
		     struct bytes *out, int64_t *captured_ms)
{
	struct gallery_snapshot *snapshot;
	struct gallery_info gallery;
	int error = gallery_snapshot_open(call->service->options.store, &snapshot);

	if (error)
		return error;
	error = find_gallery(call, snapshot, name, "gallery", &gallery);
	if (!error)
		error = image_find_encounter(call, snapshot, &gallery, except, captured_ms);
	if (!error)
		error = gallery_image(snapshot, &gallery, call->request.subject,
				      call->request.encounter, &call->arena, out);
	gallery_snapshot_close(snapshot);
	return error;
}

static int get_image(struct service_call *call, struct outcome *outcome)
{
	const Biomatch__V1__GetImageRequest *request = CALL_REQUEST(call, GetImage);
	Biomatch__V1__GetImageResponse *out =
		call_message(call, &biomatch__v1__get_image_response__descriptor);
	struct bytes picture = {0};
	int64_t unused;
	int error =
		out ? image_of_subject(call, request->gallery, "", &picture, &unused) : BM_ENOMEM;

	if (error)
		return error;
	out->data = (ProtobufCBinaryData){picture.len, (uint8_t *)(uintptr_t)picture.data};
	outcome->response = &out->base;
	call->needs_worker = request->for_display;
	return 0;
}

static int image_display(struct service_call *call, struct faceworker *worker)
{
	Biomatch__V1__GetImageResponse *out =
		WIRE_AS_MUTABLE(GetImageResponse, call->outcome.response);

	return call->needs_worker ? kept_display(call, worker, &out->data) : 0;
}

const struct rpc get_image_rpc = {
	RPC_OF(EnrolmentService, GetImage),
	.operation = POLICY_IMAGE,
	.officer = OFFICER_NEEDED,
	.audit = true,
	.prepare = image_prepare,
	.read = get_image,
	.face = image_display,
};
