/* One frame of a lane: its faces are found, and each is given to a passage. */
#include <math.h>
#include <sys/param.h>

#include "base/clock.h"
#include "biomatch/v1/lane_service.pb-c.h"
#include "lane.h"
#include "questions.h"
#include "service/core/times.h"
#include "service/matching/cameras/cameras.h"
#include "service/matching/decide/fresh.h"
#include "service/matching/decide/hint.h"
#include "service/matching/decide/identify.h"
#include "service/matching/decide/liveness.h"
#include "service/matching/decide/report.h"
#include "service/matching/expected/lists.h"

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
	struct passage_terms terms;
	struct questions questions;
	struct sightings seen;
};

int walk_allow(struct service_call *call, struct search *search)
{
	Biomatch__V1__WalkRequest *request = CALL_REQUEST(call, Walk);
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

/*
 * Orders only the work that a lane uses. It compares no thumbnails. Unless the purpose asks for
 * quality, that only has to explain a face that is poor or does not look live. Cameras are
 * compared by the first face of each person.
 */
static void frame_choose_work(const struct service_call *call, const Biomatch__V1__Zone *zone)
{
	const struct policy_purpose *purpose = call->purpose;
	struct frame *frame = call->state;
	struct face_lane *lane = &frame->questions.lane;

	frame->picture.wanted &= ~FACE_THUMBNAIL;
	if (!quality_is_asked(&purpose->min_quality))
		frame->picture.wanted &= ~FACE_QUALITY;
	if (purpose->compare_cameras)
		lane->wanted_of_new = FACE_QUALITY;
	if (liveness_is_required(call, &frame->picture))
		lane->least_liveness = frame->picture.liveness.threshold;
	if (frame->picture.liveness.by_camera)
		lane->wanted_of_one = FACE_UNSCORED;
	if (zone)
		lane->min_width = zone->min_face_width;
	if (zone && zone->box)
		lane->zone = (struct face_box){zone->box->x, zone->box->y, zone->box->width,
					       zone->box->height};
}

static int frame_prepare(struct service_call *call)
{
	const Biomatch__V1__WalkRequest *request = CALL_REQUEST(call, Walk);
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
	if (!error)
		error = probe_prepare_image(call, request->image, "image", &frame->picture);
	if (!error)
		frame_choose_work(call, request->zone);
	return error;
}

static int frame_find_terms(struct service_call *call, struct passage_terms *out)
{
	const Biomatch__V1__WalkRequest *request = CALL_REQUEST(call, Walk);
	const struct policy_purpose *purpose = call->purpose;
	const struct pack *pack = call->pack;
	const bool needs_liveness =
		purpose->pad == POLICY_PAD_REFER || purpose->pad == POLICY_PAD_REJECT;
	double link_fmr = fmin(FRAME_LINK_FMR, purpose->target_fpir * FRAME_LINK_SHARE), smallest;

	*out = (struct passage_terms){.pack = pack,
				      .searches = MAX(purpose->max_frames, 2u),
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

/* Under the lane's lock. Returns n_cameras if the camera is new. */
static size_t frame_find_camera(const struct service_call *call, const struct lane *lane)
{
	const char *camera = call_text(call, "camera");
	size_t at = 0;

	while (at < lane->n_cameras && strcmp(lane->cameras[at], camera) != 0)
		at++;
	return at;
}

/* Under the lane's lock. */
static int frame_add_camera(struct service_call *call, struct lane *lane, size_t *at)
{
	*at = frame_find_camera(call, lane);
	if (*at == WALK_MAX_CAMERAS)
		return call_failf(call, BM_EINVAL, "camera", "a stream has at most %d cameras",
				  WALK_MAX_CAMERAS);
	if (*at == lane->n_cameras)
		strcpy(lane->cameras[lane->n_cameras++], call_text(call, "camera"));
	return 0;
}

/* A camera's "attack" bars everybody in the frame, so no place is settled then. */
static void frame_list_questions(const struct service_call *call, struct frame *frame)
{
	struct lane *lane = errand_of(call)->lane;

	frame->seen = (struct sightings){.terms = &frame->terms,
					 .hash = frame->hash,
					 .number = errand_of(call)->number,
					 .skips_repeats = call->purpose->fresh_captures,
					 .arrived_ns = call->client.opened_ns};
	pthread_mutex_lock(&lane->lock);
	frame->seen.camera = frame_find_camera(call, lane);
	if (frame->seen.camera < lane->n_cameras && frame->picture.verdict != FACE_VERDICT_ATTACK)
		questions_list(&lane->passages, &frame->seen, frame->captured_ms,
			       &frame->questions);
	pthread_mutex_unlock(&lane->lock);
}

static void frame_begin_sighting(const struct frame *frame, const struct face_report *report,
				 struct sighting *out)
{
	out->at = (struct glimpse){.frame = frame->seen.number,
				   .captured_ms = frame->captured_ms,
				   .face = report->faces[0]};
	out->is_outside = report->is_outside;
	out->continues = report->place ? frame->questions.passages[report->place - 1] : 0;
	out->finding = report->finding;
	out->has_template = report->finding != BM_EFACESMALL;
	if (out->has_template)
		likeness_init(&out->likeness, frame->terms.pack, report->embedding,
			      report->recognisability);
}

static int frame_look(struct service_call *call, struct faceworker *worker,
		      struct face_report *reports)
{
	struct frame *frame = call->state;
	struct sightings *seen = &frame->seen;
	int error =
		probe_look_at_each(call, worker, &frame->picture, &frame->questions.lane, reports);

	if (error)
		return error;
	for (seen->n = 0; reports[seen->n].n_faces;)
		seen->n++;
	seen->faces = call_alloc(call, seen->n * sizeof(*seen->faces));
	if (!seen->faces)
		return BM_ENOMEM;
	for (size_t i = 0; i < seen->n; i++)
		frame_begin_sighting(frame, &reports[i], &seen->faces[i]);
	return 0;
}

/* If the first look puts a settled place in doubt, a second look reads every face. */
static int frame_resolve_doubt(struct service_call *call, struct faceworker *worker,
			       struct face_report *reports)
{
	struct lane *lane = errand_of(call)->lane;
	struct frame *frame = call->state;
	bool is_reopened;

	if (!frame->questions.lane.n_places)
		return 0;
	pthread_mutex_lock(&lane->lock);
	is_reopened = questions_are_reopened(&lane->passages, &frame->seen);
	pthread_mutex_unlock(&lane->lock);
	if (!is_reopened && reports->verdict != FACE_VERDICT_ATTACK)
		return 0;
	frame->questions.lane.n_places = 0;
	return frame_look(call, worker, reports);
}

/* A camera's "live" does not say which of several faces it means, so the networks judge each. */
static void frame_choose_judge(struct frame *frame, const struct face_report *reports)
{
	size_t followed = 0;

	for (size_t i = 0; i < frame->seen.n; i++)
		followed += frame->seen.faces[i].has_template || frame->seen.faces[i].continues;
	if (followed > 1 && (frame->picture.verdict || reports->verdict))
		frame->picture.liveness.by_camera = false;
}

/* Returns whether the stream has seen these pixels before. */
static bool frame_sift(const struct service_call *call, struct probe *pixels)
{
	const struct service_call *stream = errand_of(call)->lane->stream;
	const struct frame *frame = call->state;

	pixels->hash = frame->hash;
	return fresh_sift_sighting(call, (uint64_t)stream->client.opened_ns ^ (uintptr_t)stream,
				   frame->captured_ms, pixels);
}

/* Unread faces have no checksum. If the whole picture is repeated or stale, every face in it is. */
static void frame_sift_whole(const struct service_call *call, struct frame *frame,
			     struct face_report *last)
{
	struct probe whole = {.role = PROBE_CAPTURE, .hash = frame->hash, .report = last};
	const bool is_repeated = frame->seen.n > 1 && frame_sift(call, &whole);
	bool has_unread = false;

	for (size_t i = 0; i < frame->seen.n; i++) {
		struct sighting *face = &frame->seen.faces[i];

		has_unread |= face->continues || face->is_outside;
		face->is_repeated = is_repeated;
		frame->faces[i].stale = face->has_template ? whole.stale : FRESH_OK;
	}
	if (has_unread)
		fresh_remember_file(call, &whole);
}

/* Returns whether a face is called unrecognisable only because it does not look live. */
static bool frame_is_excused(const struct service_call *call, const struct probe *face)
{
	return face->finding == BM_EUNRECOGNISABLE && liveness_refuses(call, face) &&
	       face->recognisability >= call->pack->recognisability.probe;
}

static int frame_judge_face(struct service_call *call, struct face_report *report,
			    struct probe *face, struct sighting *out)
{
	const struct frame *frame = call->state;
	int error;

	face->verdict = frame->picture.verdict;
	face->liveness = frame->picture.liveness;
	probe_judge(call, face, report);
	if (!out->has_template)
		return 0;
	out->is_repeated |= frame_sift(call, face);
	error = liveness_decide(call, face);
	out->finding = face->finding;
	out->liveness = face->liveness;
	out->is_excused = frame_is_excused(call, face);
	out->hint = hint_choose(call, face, face->finding);
	face->picture = frame->picture.picture;
	error = error ?: probe_look_again(call, face);
	out->second = face->second;
	return error;
}

static int frame_judge(struct service_call *call, struct face_report *reports)
{
	struct frame *frame = call->state;
	const size_t n = frame->seen.n;
	int error = n ? audit_hash(frame->picture.picture, frame->hash) : 0;

	if (error)
		return error;
	frame_choose_judge(frame, reports);
	frame_sift_whole(call, frame, &reports[n]);
	for (size_t i = 0; !error && i < n; i++)
		error = frame_judge_face(call, &reports[i], &frame->faces[i],
					 &frame->seen.faces[i]);
	/* The last report has no face. Of an empty frame it has the times. */
	if (!error)
		probe_judge(call, &frame->picture, &reports[n]);
	return error;
}

static int frame_face(struct service_call *call, struct faceworker *worker)
{
	struct face_report *reports = call_alloc(call, (FACE_MAX_EACH + 1) * sizeof(*reports));
	struct frame *frame = call->state;
	int error = reports ? frame_find_terms(call, &frame->terms) : BM_ENOMEM;

	if (error)
		return error;
	frame_list_questions(call, frame);
	error = frame_look(call, worker, reports);
	if (!error)
		error = frame_resolve_doubt(call, worker, reports);
	return error ? error : frame_judge(call, reports);
}

/* Under the lane's lock. An unread face has a reason only if its passage is barred. */
static int frame_find_reason(const struct sighting *face)
{
	if (face->continues)
		return face->passage ? face->passage->evidence.bar : 0;
	return face->is_outside ? 0 : face->doubt;
}

static int frame_follow(struct service_call *call, struct sightings *seen,
			Biomatch__V1__Sighting *const *out)
{
	struct lane *lane = errand_of(call)->lane;
	size_t camera;
	int error;

	pthread_mutex_lock(&lane->lock);
	error = frame_add_camera(call, lane, &camera);
	for (size_t i = 0; i < seen->n; i++)
		seen->faces[i].at.camera = camera;
	seen->camera = camera;
	if (!error)
		error = passages_see(&lane->passages, seen);
	for (size_t i = 0; !error && i < seen->n; i++) {
		const struct sighting *face = &seen->faces[i];

		out[i]->passage = face->passage ? face->passage->number : 0;
		out[i]->by_place = face->passage && face->doubt;
		out[i]->reason = report_reason(frame_find_reason(face));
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
	out->faces = call_alloc(call, frame->seen.n * sizeof(*out->faces));
	if (!out->times || !out->faces)
		return BM_ENOMEM;
	for (; out->n_faces < frame->seen.n; out->n_faces++) {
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

	for (size_t i = 0; i < frame->seen.n; i++) {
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
	struct frame *frame = call->state;
	struct sightings *seen = &frame->seen;
	int error = out ? frame_respond(call, frame, out) : BM_ENOMEM;

	if (error)
		return error;
	neighbourhoods_open_call(&seen->neighbourhoods, call);
	error = frame_follow(call, seen, out->faces);
	neighbourhoods_close(&seen->neighbourhoods);
	if (!error)
		frame_count(call, seen);
	outcome->response = &out->base;
	return error;
}

/* One message of Walk. No client can call it, so no proto has its path. */
const struct rpc walk_frame_rpc = {
	.path = WIRE_PATH(LaneService, Walk) "Frame",
	.operation = POLICY_WALK,
	.request = WIRE_REQUEST(Walk),
	.state_size = sizeof(struct frame),
	.prepare = frame_prepare,
	.face = frame_face,
	.decide = frame_decide,
};
