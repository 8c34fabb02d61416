/* One frame of a lane: its faces are found, and each is given to a passage. */
#include <math.h>

#include "base/clock.h"
#include "biomatch/v1/lane_service.pb-c.h"
#include "lane.h"
#include "service/cameras/cameras.h"
#include "service/core/times.h"
#include "service/decide/fresh.h"
#include "service/decide/hint.h"
#include "service/decide/identify.h"
#include "service/decide/liveness.h"
#include "service/decide/report.h"
#include "service/expected/lists.h"

/*
 * A stranger who is taken for somebody in the lane would get that person's answer. With the lane
 * full, this may use a tenth of the purpose's rate.
 */
#define FRAME_LINK_SHARE (0.1 / FACE_MAX_EACH)
#define FRAME_LINK_FMR   1e-4
/* If liveness decides, so many faces of a person have to be judged before there is a name. */
#define FRAME_LIVE_FACES 3

struct frame {
	struct probe picture;
	int64_t captured_ms;
	uint8_t hash[AUDIT_HASH_LEN];
	struct probe faces[FACE_MAX_EACH];
	size_t n;
	bool is_repeated[FACE_MAX_EACH]; /* the stream has seen these pixels before */
};

int walk_allow(struct service_call *call, struct search *search)
{
	Biomatch__V1__WalkRequest *request = (void *)call->request.message;
	int error = call_check_text(call, "gallery", request->gallery, 1, GALLERY_NAME_MAX);

	if (!error)
		error = call_check_text(call, "expected_list", request->expected_list, 0,
					SEARCH_LIST_MAX);
	if (error)
		return error;
	*search = (struct search){.names = &request->gallery,
				  .n_names = 1,
				  .field = "gallery",
				  .is_named = *request->expected_list};
	call->request.expected_list = search->is_named ? request->expected_list : NULL;
	error = call_allow(call, request->purpose, request->gallery);
	return error ? error : identify_check_expected(call, search, "expected_list");
}

static int frame_check_camera(struct service_call *call, const char *camera)
{
	int error = call_check_text(call, "camera", camera, 1, WALK_CAMERA_MAX);

	if (!error && camera[strspn(camera, "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ"
					    "0123456789-_.")])
		error = call_fail(call, BM_EINVAL, "camera",
				  "a camera's name has letters, digits, '-', '_' and '.'");
	return error;
}

static int frame_check_zone(struct service_call *call, const Biomatch__V1__Zone *zone)
{
	const Biomatch__V1__Box *box = zone->box;

	if (!isfinite(zone->min_face_width) || zone->min_face_width < 0)
		return call_fail(call, BM_EINVAL, "zone.min_face_width",
				 "give a width in pixels, or 0 for any");
	if (box && (!isfinite(box->x + box->y + box->width + box->height) || box->width <= 0 ||
		    box->height <= 0))
		return call_fail(call, BM_EINVAL, "zone.box",
				 "give a width and a height in pixels, or leave the box unset");
	return 0;
}

static bool frame_is_in_zone(const Biomatch__V1__Zone *zone, const struct face_found *face)
{
	const Biomatch__V1__Box *box = zone->box;
	const float x = face->x + face->width / 2, y = face->y + face->height / 2;

	return face->width >= zone->min_face_width &&
	       (!box || (x >= box->x && x <= box->x + box->width && y >= box->y &&
			 y <= box->y + box->height));
}

static int frame_prepare(struct service_call *call)
{
	const Biomatch__V1__WalkRequest *request = (const void *)call->request.message;
	struct frame *frame = call->state;
	struct search unused;
	int error = walk_allow(call, &unused);

	if (!error)
		error = frame_check_camera(call, request->camera);
	if (!error && request->zone)
		error = frame_check_zone(call, request->zone);
	if (!error)
		error = time_from_wire(call, "captured_at", request->captured_at, clock_wall_ms(),
				       &frame->captured_ms);
	if (!error && request->image && request->image->data.len > WALK_FRAME_BYTES)
		error = call_failf(call, BM_EIMGSIZE, "image", "a frame has at most %zu MiB",
				   WALK_FRAME_BYTES >> 20);
	frame->picture.wanted = FACE_EACH;
	return error ? error : probe_prepare_image(call, request->image, "image", &frame->picture);
}

static int frame_judge_face(struct service_call *call, struct frame *frame,
			    struct face_report *report)
{
	const struct service_call *stream = errand_of(call)->lane->stream;
	const uint64_t number = (uint64_t)stream->client.opened_ns ^ (uintptr_t)stream;
	struct probe *face = &frame->faces[frame->n];

	face->hash = frame->hash;
	face->verdict = frame->picture.verdict;
	face->liveness = frame->picture.liveness;
	probe_judge(call, face, report);
	frame->is_repeated[frame->n++] =
		fresh_sift_sighting(call, number, frame->captured_ms, face);
	return liveness_decide(call, face);
}

/* A camera's "live" does not say which of several faces it means, so the networks judge each. */
static void frame_choose_judge(const struct service_call *call, struct probe *picture,
			       const struct face_report *reports)
{
	const Biomatch__V1__WalkRequest *request = (const void *)call->request.message;
	size_t followed = 0;

	for (const struct face_report *one = reports; one->n_faces; one++)
		followed += one->finding != BM_EFACESMALL &&
			    (!request->zone || frame_is_in_zone(request->zone, one->faces));
	if (followed > 1 && (picture->verdict || reports->verdict))
		picture->liveness.by_camera = false;
}

static int frame_face(struct service_call *call, struct faceworker *worker)
{
	struct face_report *reports = call_alloc(call, (FACE_MAX_EACH + 1) * sizeof(*reports));
	struct frame *frame = call->state;
	int error = reports ? audit_hash(frame->picture.picture, frame->hash) : BM_ENOMEM;

	if (!error)
		error = probe_look(call, worker, &frame->picture, reports);
	if (!error)
		frame_choose_judge(call, &frame->picture, reports);
	while (!error && reports[frame->n].n_faces)
		error = frame_judge_face(call, frame, &reports[frame->n]);
	/* The last report has no face. Of an empty frame it has the times. */
	if (!error)
		probe_judge(call, &frame->picture, &reports[frame->n]);
	return error;
}

static int frame_find_terms(struct service_call *call, struct passage_terms *out)
{
	const Biomatch__V1__WalkRequest *request = (const void *)call->request.message;
	const struct policy_purpose *purpose = call->purpose;
	const struct pack *pack = call->pack;
	const bool needs_liveness =
		purpose->pad == POLICY_PAD_REFER || purpose->pad == POLICY_PAD_REJECT;
	double link_fmr = fmin(FRAME_LINK_FMR, purpose->target_fpir * FRAME_LINK_SHARE), smallest;

	*out = (struct passage_terms){.pack = pack,
				      .searches = purpose->max_frames,
				      .live_faces = needs_liveness ? FRAME_LIVE_FACES : 0,
				      .within_ns =
					      (int64_t)purpose->decide_within_ms * CLOCK_NS_PER_MS};
	strcpy(out->purpose, request->purpose);
	strcpy(out->gallery, request->gallery);
	strcpy(out->list, request->expected_list);
	if (purpose->target_fmr)
		link_fmr = fmin(link_fmr, purpose->target_fmr);
	if (pack_threshold(pack, link_fmr, &out->link, &smallest))
		out->link = pack->calibration[pack->calibration_len - 1].score;
	return *out->list ? list_read_revision(call, out->gallery, out->list, &out->revision) : 0;
}

static void frame_fill_sighting(const struct service_call *call, const struct probe *face,
				struct sighting *out)
{
	const Biomatch__V1__WalkRequest *request = (const void *)call->request.message;
	const struct frame *frame = call->state;
	const struct face_report *report = face->report;

	out->at = (struct glimpse){.frame = errand_of(call)->number,
				   .captured_ms = frame->captured_ms,
				   .face = report->faces[0]};
	out->is_outside = request->zone && !frame_is_in_zone(request->zone, &out->at.face);
	out->is_repeated = frame->is_repeated[face - frame->faces];
	out->has_template = report->finding != BM_EFACESMALL;
	out->finding = out->has_template ? face->finding : BM_EFACESMALL;
	out->liveness = face->liveness;
	out->hint = hint_choose(call, face, face->finding);
	if (out->has_template)
		likeness_init(&out->likeness, call->pack, report->embedding,
			      report->recognisability);
}

/* Under the lane's lock. */
static int frame_find_camera(struct service_call *call, struct lane *lane, size_t *at)
{
	const char *camera = call_text(call, "camera");

	for (*at = 0; *at < lane->n_cameras; ++*at) {
		if (!strcmp(lane->cameras[*at], camera))
			return 0;
	}
	if (lane->n_cameras == WALK_MAX_CAMERAS)
		return call_failf(call, BM_EINVAL, "camera", "a stream has at most %d cameras",
				  WALK_MAX_CAMERAS);
	strcpy(lane->cameras[lane->n_cameras++], camera);
	return 0;
}

static int frame_follow(struct service_call *call, struct sightings *seen,
			Biomatch__V1__Sighting *const *out)
{
	struct lane *lane = errand_of(call)->lane;
	size_t camera;
	int error;

	pthread_mutex_lock(&lane->lock);
	error = frame_find_camera(call, lane, &camera);
	for (size_t i = 0; i < seen->n; i++)
		seen->faces[i].at.camera = camera;
	seen->camera = camera;
	if (!error)
		error = passages_see(&lane->passages, seen);
	for (size_t i = 0; !error && i < seen->n; i++) {
		const struct sighting *face = &seen->faces[i];

		out[i]->passage = face->passage ? face->passage->number : 0;
		out[i]->by_place = face->passage && face->doubt;
		out[i]->reason = report_reason(face->is_outside ? 0 : face->doubt);
	}
	pthread_mutex_unlock(&lane->lock);
	return error;
}

Biomatch__V1__Box *walk_box(struct service_call *call, const struct face_found *face)
{
	Biomatch__V1__Box *box = call_message(call, &biomatch__v1__box__descriptor);

	if (box) {
		box->x = face->x;
		box->y = face->y;
		box->width = face->width;
		box->height = face->height;
	}
	return box;
}

static int frame_respond(struct service_call *call, const struct frame *frame,
			 Biomatch__V1__WalkFrame *out)
{
	out->times = report_times(call);
	out->faces = call_alloc(call, frame->n * sizeof(*out->faces));
	if (!out->times || !out->faces)
		return BM_ENOMEM;
	for (; out->n_faces < frame->n; out->n_faces++) {
		Biomatch__V1__Sighting *face = out->faces[out->n_faces] =
			call_message(call, &biomatch__v1__sighting__descriptor);

		if (!face ||
		    !(face->box = walk_box(call, frame->faces[out->n_faces].report->faces)))
			return BM_ENOMEM;
	}
	return 0;
}

/* Each person counts once, so that a camera's pictures are as independent as those of a gate. */
static void frame_count(const struct service_call *call, const struct sightings *seen)
{
	const struct frame *frame = call->state;
	const char *camera = call_text(call, "camera");
	enum fresh_cause stale = FRESH_OK;

	for (size_t i = 0; i < frame->n; i++) {
		if (!seen->faces[i].is_outside)
			stale = stale ?: frame->faces[i].stale;
		if (!seen->faces[i].is_first || frame->faces[i].stale)
			continue;
		liveness_count(call, camera, &frame->faces[i]);
		if (call->purpose->compare_cameras)
			cameras_count(call, camera, &frame->faces[i], frame->faces[i].finding);
	}
	if (stale)
		fresh_report(call, camera, stale);
}

static int frame_decide(struct service_call *call, struct outcome *outcome)
{
	Biomatch__V1__WalkFrame *out = call_message(call, &biomatch__v1__walk_frame__descriptor);
	const struct frame *frame = call->state;
	struct passage_terms terms;
	struct sightings seen = {.terms = &terms,
				 .hash = frame->hash,
				 .number = errand_of(call)->number,
				 .skips_repeats = call->purpose->fresh_captures,
				 .arrived_ns = call->client.opened_ns,
				 .faces = call_alloc(call, frame->n * sizeof(*seen.faces)),
				 .n = frame->n};
	int error = out && seen.faces ? frame_respond(call, frame, out) : BM_ENOMEM;

	if (!error)
		error = frame_find_terms(call, &terms);
	if (error)
		return error;
	for (size_t i = 0; i < frame->n; i++)
		frame_fill_sighting(call, &frame->faces[i], &seen.faces[i]);
	neighbourhoods_open_call(&seen.neighbourhoods, call);
	error = frame_follow(call, &seen, out->faces);
	neighbourhoods_close(&seen.neighbourhoods);
	if (!error)
		frame_count(call, &seen);
	outcome->response = &out->base;
	return error;
}

const struct rpc walk_frame_rpc = {
	.path = "/biomatch.v1.LaneService/WalkFrame",
	.operation = POLICY_WALK,
	.request = &biomatch__v1__walk_request__descriptor,
	.state_size = sizeof(struct frame),
	.prepare = frame_prepare,
	.face = frame_face,
	.decide = frame_decide,
};
