#include "probe.h"

#include <math.h>

#include "base/clock.h"
#include "face/pack/pack.h"
#include "frames.h"
#include "fresh.h"
#include "kept.h"
#include "liveness.h"
#include "looks.h"
#include "report.h"
#include "requirements.h"
#include "service/core/packs.h"
#include "service/core/telemetry.h"
#include "service/standing/attempts.h"

/* What the second model sees, too, once it decides. */
#define PROBE_BY_BOTH                                                                              \
	(1u << POLICY_VERIFY | 1u << POLICY_IDENTIFY | 1u << POLICY_ENROL | 1u << POLICY_UPDATE |  \
	 1u << POLICY_WALK)

/*
 * The cameras of a lane have different views, so each frame of Walk names its own zone. A portrait
 * is not the camera's whole view either, and shows nobody else.
 */
static int probe_prepare_region(struct service_call *call, const Biomatch__V1__Region *from,
				const char *field, struct probe *probe)
{
	if (!from) {
		if (probe->role == PROBE_CAPTURE && call->rpc->operation != POLICY_WALK &&
		    !requirements_asks_portrait(call, probe))
			probe->region = policy_region(call->policy->policy, call->client.uri);
		return 0;
	}
	probe->region = (struct face_region){from->left, from->top, from->right ?: 1.0f,
					     from->bottom ?: 1.0f};
	if (face_region_is_valid(&probe->region))
		return 0;
	return call_fail(call, BM_EINVAL, field,
			 "a region's edges are shares of the picture from 0 to 1, not pixels; left "
			 "comes before right, and top before bottom");
}

static int probe_prepare_picture(struct service_call *call, const Biomatch__V1__Image *from,
				 const char *field, struct probe *probe)
{
	if (!from || !from->data.len) {
		probe->damage = BM_EMISSING;
		return call_fail(call, BM_EMISSING, field, NULL);
	}
	if (from->data.len > FACE_MAX_IMAGE_BYTES)
		return call_fail(call, BM_EIMGSIZE, field, NULL);
	if (kept_with_encounter(call, probe) == POLICY_KEEP_FILE &&
	    from->data.len > GALLERY_IMAGE_MAX)
		return call_failf(call, BM_EIMGSIZE, field,
				  "the purpose keeps the picture, of %zu bytes at most; save it as "
				  "a smaller JPEG",
				  GALLERY_IMAGE_MAX);
	probe->picture = (struct bytes){from->data.data, from->data.len};
	probe->wanted |= requirements_wanted(call, probe) | requirements_rules(call, probe);
	if (call->purpose->compare_cameras && probe->role == PROBE_CAPTURE)
		probe->wanted |= FACE_QUALITY;
	probe->wanted |= kept_wanted(call, probe);
	call->needs_worker = true;
	return probe_prepare_region(call, from->region, field, probe)
		       ?: liveness_prepare(call, from->camera_verdict, probe);
}

/* What is sealed: the embedding, then its recognisability. */
static size_t probe_plain_len(const struct pack *pack)
{
	return (pack->dim + 1) * sizeof(float);
}

static size_t probe_sealed_len(const struct pack *pack)
{
	return KEYS_SEAL_OVERHEAD + probe_plain_len(pack);
}

/* Or the embedding alone, as it was before recognisability was measured. */
static bool probe_is_template(const struct pack *pack, size_t len)
{
	return len == probe_sealed_len(pack) || len == probe_sealed_len(pack) - sizeof(float);
}

/* A template that cannot be opened is damaged, or another model made it. */
static int probe_refuse_template(struct service_call *call, const struct probe *probe)
{
	const char *model = call->pack->model;

	if (!strcmp(probe->model, model))
		return call_fail(call, BM_ETEMPLATE, probe->field, NULL);
	return call_failf(call, BM_EMODEL, probe->field,
			  "the template was made by model %.64s, the service runs %s; "
			  "extract it again",
			  probe->model, model);
}

/* A picture or a template. */
static int probe_prepare_one(struct service_call *call, const Biomatch__V1__Probe *from,
			     const char *field, enum probe_role role, struct probe *probe)
{
	const struct pack *pack = call->pack;

	probe->field = field;
	probe->role = role;
	if (from->kind_case == BIOMATCH__V1__PROBE__KIND_IMAGE)
		return probe_prepare_picture(call, from->image, field, probe);
	if (from->kind_case != BIOMATCH__V1__PROBE__KIND_TEMPLATE)
		return call_fail(call, BM_EMISSING, field,
				 "the probe is neither image nor frames nor template");
	if (requirements_wanted(call, probe) ||
	    (role == PROBE_CAPTURE && call->purpose->fresh_captures))
		return call_fail(
			call, BM_EDENIED, field,
			"the purpose judges what a template cannot show; send the picture");
	if (kept_with_encounter(call, probe))
		return call_fail(call, BM_EDENIED, field, "the purpose keeps the picture; send it");
	probe->model = from->template_->model;
	if (!probe_is_template(pack, from->template_->data.len))
		return probe_refuse_template(call, probe);
	probe->sealed = (struct bytes){from->template_->data.data, from->template_->data.len};
	return 0;
}

/* An empty frame is only skipped later, but its camera's verdict counts. */
static int probe_prepare_empty(struct service_call *call, const Biomatch__V1__Image *from,
			       const char *field, enum probe_role role, struct probe *frame)
{
	*frame = (struct probe){.field = field, .role = role, .damage = BM_EMISSING};
	return from ? liveness_prepare(call, from->camera_verdict, frame) : 0;
}

static int probe_prepare_frame(struct service_call *call, const Biomatch__V1__Frame *from,
			       struct probe *parent, size_t at, size_t *bytes)
{
	Biomatch__V1__Probe alone = BIOMATCH__V1__PROBE__INIT;
	struct probe *frame = &parent->frames[at];
	char path[64];
	const char *field;
	int error;

	snprintf(path, sizeof(path), "%s.frames.frames[%zu]", parent->field, at);
	field = arena_strndup(&call->arena, path, strlen(path));
	if (!field)
		return BM_ENOMEM;
	if (from->kind_case == BIOMATCH__V1__FRAME__KIND_IMAGE) {
		if (!from->image->data.len)
			return probe_prepare_empty(call, from->image, field, parent->role, frame);
		alone.kind_case = BIOMATCH__V1__PROBE__KIND_IMAGE;
		alone.image = from->image;
		frame->wanted = FACE_QUALITY;
	} else if (from->kind_case == BIOMATCH__V1__FRAME__KIND_TEMPLATE) {
		alone.kind_case = BIOMATCH__V1__PROBE__KIND_TEMPLATE;
		alone.template_ = from->template_;
	} else {
		return probe_prepare_empty(call, NULL, field, parent->role, frame);
	}
	error = probe_prepare_one(call, &alone, field, parent->role, frame);
	*bytes += frame->picture.len;
	if (!error && *bytes > FACE_MAX_IMAGE_BYTES)
		error = call_failf(call, BM_EIMGSIZE, field,
				   "the frames have more than %u bytes together",
				   FACE_MAX_IMAGE_BYTES);
	return error;
}

/* If no picture of a probe can be read, returns the first one. Otherwise returns NULL. */
static const struct probe *probe_find_unreadable(const struct probe *probe)
{
	const struct probe *pictures;
	const size_t n = probe_pictures(probe, &pictures);

	for (size_t i = 0; i < n; i++) {
		if (!pictures[i].damage)
			return NULL;
	}
	return pictures;
}

static int probe_prepare_frames(struct service_call *call, const Biomatch__V1__Frames *from,
				struct probe *probe)
{
	size_t n = from->n_frames, bytes = 0;
	int error = 0;

	if (!n)
		return call_fail(call, BM_EMISSING, probe->field, "the probe has no frame");
	if (n > call->purpose->max_frames)
		return call_failf(call, BM_EFRAMECOUNT, probe->field,
				  "the purpose allows %u frames in a probe, this one has %zu",
				  call->purpose->max_frames, n);
	probe->frames = call_alloc(call, n * sizeof(*probe->frames));
	if (!probe->frames)
		return BM_ENOMEM;
	for (size_t i = 0; !error && i < n; i++)
		error = probe_prepare_frame(call, from->frames[i], probe, i, &bytes);
	probe->n_frames = n;
	if (!error && probe_find_unreadable(probe))
		error = call_fail(call, BM_EMISSING, probe->frames->field, "every frame is empty");
	return error;
}

static void probe_add(struct service_call *call, struct probe *probe)
{
	struct probe **at = &call->request.probes;

	while (*at)
		at = &(*at)->next;
	*at = probe;
}

int probe_prepare(struct service_call *call, const Biomatch__V1__Probe *from, const char *field,
		  enum probe_role role, struct probe *probe)
{
	probe_add(call, probe);
	probe->field = field;
	probe->role = role;
	if (!from)
		return call_fail(call, BM_EMISSING, field, NULL);
	if (from->kind_case == BIOMATCH__V1__PROBE__KIND_FRAMES)
		return probe_prepare_frames(call, from->frames, probe);
	return probe_prepare_one(call, from, field, role, probe);
}

int probe_prepare_image(struct service_call *call, const Biomatch__V1__Image *from,
			const char *field, struct probe *probe)
{
	probe_add(call, probe);
	probe->field = field;
	probe->role = PROBE_CAPTURE;
	return probe_prepare_picture(call, from, field, probe);
}

/* What clients send instead of a picture, recognised by its first bytes. */
static const char *probe_name_foreign(struct bytes file)
{
	static const struct {
		size_t at;
		const char *magic, *name;
	} kinds[] = {
		{0, "%PDF", "this is a PDF; send the picture in it"},
		{0, "PK\3\4", "this is an archive or an office document; send the picture in it"},
		{0, "\xff\x0a", "this is JPEG XL; send it as JPEG or PNG"},
		{4, "JXL ", "this is JPEG XL; send it as JPEG or PNG"},
		{4, "ftyp", "this is a video; send a picture"},
		{8, "AVI ", "this is a video; send a picture"},
		{0, "\x1a\x45\xdf\xa3", "this is a video; send a picture"},
		{0, "<", "this is text, such as SVG or a web page; send a picture"},
		{0, "data:", "this is a picture in base64; send the bytes that it stands for"},
		{0, "/9j/", "this is a picture in base64; send the bytes that it stands for"},
		{0, "iVBORw0KGgo",
		 "this is a picture in base64; send the bytes that it stands for"},
	};

	for (size_t i = 0; i < sizeof(kinds) / sizeof(kinds[0]); i++) {
		size_t len = strlen(kinds[i].magic);

		if (file.len >= kinds[i].at + len &&
		    !memcmp(file.data + kinds[i].at, kinds[i].magic, len))
			return kinds[i].name;
	}
	return NULL;
}

struct face_region probe_face_region(const struct probe *picture)
{
	const struct face_found *face = &picture->report->faces[0];
	const float width = (float)picture->report->width, height = (float)picture->report->height;

	return (struct face_region){face->x / width, face->y / height,
				    (face->x + face->width) / width,
				    (face->y + face->height) / height};
}

/* The second model reads the face that the first one has chosen. A failure becomes its finding. */
static int probe_read_second(struct service_call *call, struct probe *picture, int64_t until_ns)
{
	struct face_report *report = call_alloc(call, sizeof(*report));
	int error;

	if (!report)
		return BM_ENOMEM;
	error = faceworker_run_in(call->second, picture->picture.data, picture->picture.len, 0,
				  probe_face_region(picture), until_ns, report);
	if (error)
		report->finding = error;
	picture->second_report = report;
	return 0;
}

static void probe_fuse_second(const struct service_call *call, const struct probe *picture,
			      struct fusion *fusion)
{
	const struct face_report *report = picture->second_report;
	const struct pack *pack = call->service->options.staged;
	const struct model_view view = {
		pack, report->embedding,
		requirements_limit(call, picture, pack, report->recognisability)};

	if (!report->finding && !pack_is_unreadable(pack, view.recognisability))
		fusion_add(fusion, &view, picture->weight ?: 1);
}

/* The second model gets half of the time that is left: if it hangs, the first one still answers. */
int probe_add_second(struct service_call *call, struct probe *probe)
{
	const int64_t now_ns = clock_monotonic_ns();
	const int64_t until_ns = now_ns + (call->client.deadline_ns - now_ns) / 2;
	struct probe *pictures = probe->n_frames ? probe->frames : probe;
	struct fusion *fusion;

	if (!call->second || probe->finding)
		return 0;
	fusion = call_alloc(call, sizeof(*fusion));
	if (!fusion)
		return BM_ENOMEM;
	for (size_t i = 0; i < (probe->n_frames ?: 1); i++) {
		if (!pictures[i].report || pictures[i].finding)
			continue;
		if (!pictures[i].second_report && probe_read_second(call, &pictures[i], until_ns))
			return BM_ENOMEM;
		probe_fuse_second(call, &pictures[i], fusion);
	}
	return fusion->weight ? fusion_end(fusion, &probe->second) : 0;
}

int probe_look_again(struct service_call *call, struct probe *probe)
{
	return call->second && probe->role == call->request.probes->role &&
			       (UINT64_C(1) << call->rpc->operation & PROBE_BY_BOTH)
		       ? probe_add_second(call, probe)
		       : 0;
}

int probe_load_second(struct service_call *call, struct gallery_snapshot *snapshot,
		      const char *gallery, const char *subject, const char *encounter,
		      struct probe *probe)
{
	const struct pack *pack = call->service->options.staged;
	struct gallery_encounter facts = {0};
	struct gallery_info own, staged;
	float *embedding;
	int error;

	if (!pack || !packs_second_decides(call, snapshot))
		return 0;
	embedding = call_alloc(call, pack->dim * sizeof(*embedding));
	error = embedding ? gallery_find(snapshot, gallery, &own) : BM_ENOMEM;
	if (error || !gallery_staged(snapshot, &own, &staged))
		return error;
	error = encounter
			? gallery_template(snapshot, &staged, subject, encounter, embedding, &facts)
			: gallery_template_fused(snapshot, &staged, subject, clock_wall_ms(),
						 embedding, &facts.recognisability);
	if (!error && !pack_is_unreadable(pack, facts.recognisability))
		probe->second = (struct model_view){pack, embedding, facts.recognisability};
	return error == BM_ENOREFERENCE || error == BM_ECORRUPT ? 0 : error;
}

static int probe_fail_look(struct service_call *call, const struct probe *probe, int error)
{
	return call_fail(call, error,
			 bm_error_grpc(error) == GRPC_INVALID_ARGUMENT ? probe->field : NULL,
			 error == BM_EIMGFORMAT ? probe_name_foreign(probe->picture) : NULL);
}

int probe_look(struct service_call *call, struct faceworker *worker, struct probe *probe,
	       struct face_report *reports)
{
	int error =
		faceworker_run_in(worker, probe->picture.data, probe->picture.len, probe->wanted,
				  probe->region, call->client.deadline_ns, reports);

	probe->damage = looks_damage(error);
	return error ? probe_fail_look(call, probe, error) : 0;
}

int probe_look_at_each(struct service_call *call, struct faceworker *worker, struct probe *probe,
		       const struct face_lane *lane, struct face_report *reports)
{
	int error = faceworker_run_each(worker, probe->picture, probe->wanted, probe->region, lane,
					call->client.deadline_ns, reports);

	probe->damage = looks_damage(error);
	return error ? probe_fail_look(call, probe, error) : 0;
}

void probe_judge(struct service_call *call, struct probe *probe, struct face_report *report)
{
	call->times.decode_us += report->decode_us;
	call->times.detect_us += report->detect_us;
	call->times.align_us += report->align_us;
	call->times.embed_us += report->embed_us;
	call->times.quality_us += report->quality_us;
	call->times.liveness_us += report->liveness_us;
	probe->report = report;
	probe->finding = report->finding;
	probe->recognisability = report->recognisability;
	if (!report->finding) {
		if (!probe->is_cut)
			telemetry_face(call, report->recognisability);
		requirements_check(call, probe);
	}
	/* A head has to fill a portrait. Hints would otherwise send the person back and forth. */
	liveness_look(call, probe,
		      requirements_asks_portrait(call, probe) ? 0 : call->purpose->pad_room);
	if (!probe->finding)
		probe->embedding = report->embedding;
}

/* A template is bound to the models that made it by the pack's digest. */
static struct bytes probe_seal_context(const struct service_call *call)
{
	return (struct bytes){call->pack->digest, PACK_SHA256_LEN};
}

static int probe_run_template(struct service_call *call, struct probe *probe)
{
	const struct pack *pack = call->pack;
	float *embedding = call_alloc(call, probe_plain_len(pack));
	int error;

	if (!embedding)
		return BM_ENOMEM;
	error = keys_unseal(call->service->options.keys, KEYS_TEMPLATE, probe_seal_context(call),
			    probe->sealed, (uint8_t *)embedding);
	if (error == BM_ETEMPLATE)
		return probe_refuse_template(call, probe);
	if (error)
		return call_fail(call, error, probe->field, NULL);
	probe->recognisability = embedding[pack->dim];
	/* Not known: it counts as it did when it was made. */
	if (probe->recognisability <= 0)
		probe->recognisability = pack->recognisability.certain;
	requirements_check(call, probe);
	if (!probe->finding)
		probe->embedding = embedding;
	return 0;
}

static int probe_hash_one(struct service_call *call, struct probe *probe)
{
	const int64_t began_ns = clock_monotonic_ns();
	uint8_t *hash = call_alloc(call, AUDIT_HASH_LEN);
	int error = hash ? audit_hash(probe->picture.data ? probe->picture : probe->sealed, hash)
			 : BM_ENOMEM;

	if (!error)
		probe->hash = hash;
	if (probe->picture.data)
		call->times.decode_us +=
			(uint32_t)((clock_monotonic_ns() - began_ns) / CLOCK_NS_PER_US);
	return error;
}

int probe_hash(struct service_call *call, struct probe *probe)
{
	struct probe *inputs = probe->n_frames ? probe->frames : probe;
	int error = 0;

	for (size_t i = 0; !error && i < (probe->n_frames ?: 1); i++) {
		inputs[i].hash = inputs[i].hash ?: inputs[i].early_hash;
		error = inputs[i].hash ? 0 : probe_hash_one(call, &inputs[i]);
	}
	return error;
}

/* A damaged picture shows no face. Its camera may still have reported an attack. */
static void probe_skip_damaged(struct probe *picture, int damage, enum face_verdict of_record)
{
	if (picture->role == PROBE_CAPTURE && of_record > picture->verdict)
		picture->verdict = of_record;
	picture->damage = damage;
	picture->finding = picture->verdict == FACE_VERDICT_ATTACK ? BM_EATTACK : BM_ENOFACE;
}

int probe_read(struct service_call *call, struct probe *inputs, size_t n)
{
	int error = 0, errors[POLICY_MAX_FRAMES];
	struct face_report *reports[POLICY_MAX_FRAMES] = {0};

	for (size_t i = 0; i < n; i++) {
		if (!inputs[i].picture.data)
			continue;
		reports[i] = call_alloc(call, sizeof(*reports[i]));
		if (!reports[i])
			return BM_ENOMEM;
	}
	looks_take(call, inputs, n, reports, errors);
	for (size_t i = 0; !error && i < n; i++) {
		if (inputs[i].damage)
			probe_skip_damaged(&inputs[i], inputs[i].damage, FACE_VERDICT_NONE);
		else if (!reports[i])
			error = probe_run_template(call, &inputs[i]);
		else if (looks_damage(errors[i]))
			probe_skip_damaged(&inputs[i], errors[i], reports[i]->verdict);
		else if (errors[i])
			error = probe_fail_look(call, &inputs[i], errors[i]);
		else
			probe_judge(call, &inputs[i], reports[i]);
	}
	return error;
}

/* A face without attempts is not told how live it looks, either. */
static int probe_take_attempt(struct service_call *call, struct probe *capture)
{
	const int error = attempts_take_face(call, capture);

	if (!call->attempts.wait_ms)
		return error;
	probe_refer(capture, BM_EATTEMPTS);
	for (size_t i = 0; attempts_guard_liveness(call) && i <= capture->n_frames; i++) {
		struct probe *picture = i ? &capture->frames[i - 1] : capture;

		picture->liveness.result = LIVENESS_UNSEEN;
		picture->finding = BM_EATTEMPTS;
	}
	return error;
}

int probe_conclude(struct service_call *call, struct faceworker *worker, struct probe *probe)
{
	const struct probe *unreadable = probe_find_unreadable(probe);
	int error, rejection;

	if (unreadable)
		return probe_fail_look(call, unreadable, unreadable->damage);
	fresh_sift(call, probe);
	error = probe->n_frames ? frames_fuse(call, probe) : 0;
	if (error)
		return error;
	rejection = liveness_decide(call, probe);
	liveness_count(call, "", probe);
	if (!rejection)
		error = fresh_check(call, probe);
	if (!error && probe->role == PROBE_CAPTURE)
		error = probe_take_attempt(call, probe);
	if (!error && !call->attempts.wait_ms)
		error = rejection;
	return error ? error : kept_draw_for_write(call, worker, probe);
}

int probe_run(struct service_call *call, struct faceworker *worker, struct probe *probe)
{
	int error = probe_hash(call, probe);

	if (!error)
		error = probe_read(call, probe->n_frames ? probe->frames : probe,
				   probe->n_frames ?: 1);
	if (!error)
		error = probe_conclude(call, worker, probe);
	return error ? error : probe_look_again(call, probe);
}

size_t probe_views(const struct service_call *call, struct gallery_snapshot *snapshot,
		   const struct probe *probe, struct model_view out[PROBE_VIEWS])
{
	size_t n = 0;

	if (probe->second.pack && packs_second_decides(call, snapshot))
		out[n++] = probe->second;
	out[n++] = (struct model_view){call->pack, probe->embedding, probe->recognisability};
	return n;
}

unsigned probe_attempts(const struct service_call *call)
{
	unsigned attempts = 1;

	for (const struct probe *probe = call->request.probes; probe; probe = probe->next)
		attempts *= (frames_count_used(probe) + (unsigned)probe->n_unread) ?: 1;
	return attempts;
}

int probe_seal(struct service_call *call, const struct probe *probe, Biomatch__V1__Template **out)
{
	const struct pack *pack = call->pack;
	Biomatch__V1__Template *sealed = call_message(call, &biomatch__v1__template__descriptor);
	float *embedding = call_alloc(call, probe_plain_len(pack));
	struct bytes plain = {(const uint8_t *)embedding, probe_plain_len(pack)};
	int error;

	if (!sealed || !embedding)
		return BM_ENOMEM;
	memcpy(embedding, probe->embedding, pack->dim * sizeof(float));
	embedding[pack->dim] = probe->recognisability;
	sealed->data.len = probe_sealed_len(pack);
	sealed->data.data = call_alloc(call, sealed->data.len);
	sealed->model = (char *)(uintptr_t)pack->model;
	if (!sealed->data.data)
		return BM_ENOMEM;
	error = keys_seal(call->service->options.keys, KEYS_TEMPLATE, probe_seal_context(call),
			  plain, sealed->data.data);
	*out = sealed;
	return error;
}

static int probe_report_face(struct service_call *call, const struct face_found *from,
			     Biomatch__V1__Face *face)
{
	Biomatch__V1__Box *box = call_message(call, &biomatch__v1__box__descriptor);
	Biomatch__V1__Point **points = call_alloc(call, 5 * sizeof(*points));

	if (!box || !points)
		return BM_ENOMEM;
	box->x = from->x;
	box->y = from->y;
	box->width = from->width;
	box->height = from->height;
	face->box = box;
	face->confidence = from->confidence;
	face->inter_eye_distance = from->eye_distance;
	face->landmarks = points;
	for (; face->n_landmarks < 5; face->n_landmarks++) {
		Biomatch__V1__Point *point = call_message(call, &biomatch__v1__point__descriptor);

		if (!point)
			return BM_ENOMEM;
		point->x = from->landmarks[face->n_landmarks].x;
		point->y = from->landmarks[face->n_landmarks].y;
		points[face->n_landmarks] = point;
	}
	return 0;
}

Biomatch__V1__ProbeReport *probe_report_faces(struct service_call *call,
					      const struct face_report *report)
{
	Biomatch__V1__ProbeReport *out =
		call_message(call, &biomatch__v1__probe_report__descriptor);

	if (!out || !report)
		return out;
	out->width = report->width;
	out->height = report->height;
	out->turned = report->turned;
	if (!report->n_faces)
		return out;
	out->faces = call_alloc(call, report->n_faces * sizeof(*out->faces));
	if (!out->faces)
		return NULL;
	for (; out->n_faces < report->n_faces; out->n_faces++) {
		Biomatch__V1__Face *face = call_message(call, &biomatch__v1__face__descriptor);

		if (!face || probe_report_face(call, &report->faces[out->n_faces], face))
			return NULL;
		out->faces[out->n_faces] = face;
	}
	return out;
}

Biomatch__V1__ProbeReport *probe_report(struct service_call *call, const struct probe *probe)
{
	Biomatch__V1__ProbeReport *out = probe_report_faces(call, probe->report);

	if (!out || frames_report(call, probe, out))
		return NULL;
	return out->n_faces && requirements_report(call, probe, out) ? NULL : out;
}
