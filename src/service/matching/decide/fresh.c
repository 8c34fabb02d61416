#include "fresh.h"

#include <stdio.h>

#include "base/clock.h"
#include "base/log.h"
#include "camera_faults.h"
#include "copies.h"
#include "recent.h"
#include "store/gallery/models.h"
#include "watch/metrics/metrics.h"

/* How often a call that has succeeded may be repeated. */
#define FRESH_RETRIES 3
/* A working camera repeats a frame for less than this time. */
#define FRESH_STILL_NS (2 * CLOCK_NS_PER_SEC)
/* If a camera's own clock stands, that time counts from arrival, for more repeats than these. */
#define FRESH_STILL_FRAMES 5
/* A shared log keeps a used picture's checksum this long, for nodes that are away. */
#define FRESH_SHARED_MS (INT64_C(10) * 60 * 1000)

/* The call's probe of a role, once it was looked at; otherwise NULL. */
static struct probe *fresh_find_probe(const struct service_call *call, enum probe_role role)
{
	for (struct probe *probe = call->request.probes; probe; probe = probe->next) {
		if (probe->role == role && (probe->n_frames ? probe->frames : probe)->hash)
			return probe;
	}
	return NULL;
}

/* Also of a picture that the purpose refers; NULL if the model made none. */
static const float *fresh_template(const struct probe *picture)
{
	if (!picture->report)
		return picture->embedding;
	return picture->report->finding ? NULL : picture->report->embedding;
}

static uint64_t fresh_mix(uint64_t sum, struct bytes more)
{
	const uint64_t both[] = {sum, bytes_checksum(more.data, more.len)};

	return bytes_checksum(both, sizeof(both));
}

/* The key of a picture for one kind of call. A kiosk may compare, search and enrol it in turn. */
static uint64_t fresh_use(const struct service_call *call, uint64_t pixels)
{
	uint64_t sum =
		fresh_mix(pixels, bytes_of_text(policy_operation_name(call->rpc->operation)));

	for (size_t i = 0; i < call->request.n_galleries; i++)
		sum = fresh_mix(sum, bytes_of_text(call->request.galleries[i]));
	return sum;
}

/* Whom a call is about: the subject, and the reference that it brings. */
static uint32_t fresh_question(const struct service_call *call)
{
	uint64_t sum = fresh_mix(0, bytes_of_text(call->request.subject ?: ""));

	for (const struct probe *probe = call->request.probes; probe; probe = probe->next) {
		const struct probe *pictures;
		const size_t n = probe_pictures(probe, &pictures);

		for (size_t i = 0; probe->role == PROBE_GIVEN && i < n; i++)
			sum = fresh_mix(sum, pictures[i].sealed.len ? pictures[i].sealed
								    : pictures[i].picture);
	}
	return (uint32_t)sum;
}

static bool fresh_is_within(const struct service_call *call, const struct recent_entry *entry,
			    uint64_t ms)
{
	return (call->client.opened_ns - entry->first_ns) / CLOCK_NS_PER_MS <= (int64_t)ms;
}

static uint32_t fresh_endpoint(const struct service_call *call)
{
	return (uint32_t)fresh_mix(0, bytes_of_text(call->client.uri));
}

/* An unread frame has no pixels, so it is known by its file. */
static uint64_t fresh_file(const struct probe *picture)
{
	return bytes_checksum(picture->hash, AUDIT_HASH_LEN);
}

bool fresh_is_foreign_file(const struct service_call *call, const struct probe *picture)
{
	struct recent_entry first;

	if (!call->purpose->fresh_captures)
		return false;
	first = recent_find(call->service->recent, fresh_file(picture));
	return first.times && first.tag != fresh_endpoint(call);
}

/* age_ms is how long ago the request says that the picture was taken. */
static enum fresh_cause fresh_remember(const struct service_call *call, uint64_t pixels,
				       int64_t age_ms)
{
	const uint32_t endpoint = fresh_endpoint(call);
	const struct recent_entry first =
		recent_add(call->service->recent, pixels, endpoint, clock_monotonic_ns());

	if (first.tag != endpoint)
		return FRESH_SEEN_BEFORE;
	if (call->rpc->operation == POLICY_WALK && first.times > FRESH_STILL_FRAMES &&
	    call->client.opened_ns - first.first_ns > FRESH_STILL_NS)
		return FRESH_FROZEN;
	return fresh_is_within(call, &first, call->purpose->capture_lifetime_ms + (uint64_t)age_ms)
		       ? FRESH_OK
		       : FRESH_FROZEN;
}

/* Whether the picture has succeeded in such a call, and this is not that call's repeated try. */
static bool fresh_is_used_up(const struct service_call *call, uint64_t pixels)
{
	const struct recent_entry used =
		recent_find(call->service->recent, fresh_use(call, pixels));

	return used.times && (used.times > FRESH_RETRIES || used.tag != fresh_question(call) ||
			      !fresh_is_within(call, &used, call->purpose->retry_within_ms));
}

static enum fresh_cause fresh_judge(const struct service_call *call, uint64_t key, int64_t age_ms)
{
	const enum fresh_cause cause = fresh_remember(call, key, age_ms);

	return !cause && fresh_is_used_up(call, key) ? FRESH_FROZEN : cause;
}

/* Only lanes and purposes that stop early add files, but every purpose recognises them. */
static void fresh_sift_picture(const struct service_call *call, struct probe *picture,
			       int64_t age_ms)
{
	const uint64_t file = fresh_file(picture);

	picture->stale = fresh_judge(call, picture->report->pixels, age_ms);
	if (!picture->stale &&
	    (call->purpose->stops_early || recent_find(call->service->recent, file).times))
		picture->stale = fresh_judge(call, file, age_ms);
	if (picture->stale)
		probe_refer(picture, BM_ENOTFRESH);
}

void fresh_remember_file(const struct service_call *call, const struct probe *picture)
{
	if (call->purpose->fresh_captures)
		fresh_remember(call, fresh_file(picture), 0);
}

void fresh_sift(const struct service_call *call, struct probe *probe)
{
	if (!call->purpose->fresh_captures || probe->role != PROBE_CAPTURE)
		return;
	if (!probe->n_frames)
		fresh_sift_picture(call, probe, probe->age_ms);
	for (size_t i = 0; i < probe->n_frames; i++) {
		struct probe *frame = &probe->frames[i];
		const struct probe *first = probe->frames;

		if (frame->damage)
			continue;
		while (first->damage || first->report->pixels != frame->report->pixels)
			first++;
		if (first == frame)
			fresh_sift_picture(call, frame, probe->age_ms);
		else
			probe_refer(frame, BM_ENOTFRESH);
	}
	for (size_t i = 0; i < probe->n_unread; i++)
		fresh_remember_file(call, &probe->frames[probe->n_frames + i]);
}

bool fresh_sift_sighting(const struct service_call *call, uint64_t stream, int64_t captured_ms,
			 struct probe *face)
{
	const uint64_t pixels = face->report->pixels;
	const struct recent_entry first = recent_add(
		call->service->recent,
		fresh_mix(pixels, (struct bytes){(const uint8_t *)&stream, sizeof(stream)}),
		(uint32_t)captured_ms, clock_monotonic_ns());
	const int64_t still_ms = (int32_t)((uint32_t)captured_ms - first.tag);

	if (call->purpose->fresh_captures && !face->stale)
		face->stale = fresh_remember(call, pixels, 0)
				      ?: still_ms * CLOCK_NS_PER_MS > FRESH_STILL_NS ? FRESH_FROZEN
										     : FRESH_OK;
	if (fresh_is_foreign_file(call, face))
		face->stale = FRESH_SEEN_BEFORE;
	if (face->stale)
		probe_refer(face, BM_ENOTFRESH);
	return first.times > 1;
}

void fresh_report(const struct service_call *call, const char *camera, enum fresh_cause cause)
{
	static const char *const causes[] = {[FRESH_SAME_PICTURE] = "same_picture",
					     [FRESH_COPY] = "copy_of_reference",
					     [FRESH_SEEN_BEFORE] = "seen_before",
					     [FRESH_FROZEN] = "frozen"};
	struct policy_endpoint endpoint;
	char name[CAMERA_NAME_LEN];

	if (policy_endpoint_parse(call->client.uri, &endpoint))
		return;
	camera_name(&endpoint, camera, name);
	metrics_add(call->service->options.metrics, METRICS_STALE_CAPTURES,
		    (const char *[]){causes[cause], endpoint.class}, 1);
	if (camera_faults_add(call->service->stale_endpoints, name, causes[cause],
			      clock_monotonic_ns()))
		log_warning("capture_not_fresh", "endpoint=%s cause=%s", name, causes[cause]);
}

/* A write is reported once it is known that it does not repeat a request id. */
static void fresh_refer(struct service_call *call, struct probe *capture, enum fresh_cause cause)
{
	probe_refer(capture, BM_ENOTFRESH);
	capture->stale = cause;
	if (!call->job.has_request)
		fresh_report(call, "", cause);
}

static bool fresh_is_same_picture(const struct pack *pack, const struct probe *a,
				  const struct probe *b)
{
	const float *one = fresh_template(a), *other = fresh_template(b);

	if (a->report && b->report && a->report->pixels == b->report->pixels)
		return true;
	if (!one || !other)
		return false;
	return b->report ? copies_are_pictures(pack, a->report, b->report)
			 : copies_are_templates(pack, one, other);
}

static bool fresh_is_on_both_sides(const struct pack *pack, const struct probe *capture,
				   const struct probe *given)
{
	const struct probe *captures, *references;
	const size_t n = probe_pictures(capture, &captures), m = probe_pictures(given, &references);

	for (size_t i = 0; i < n * m; i++) {
		if (fresh_is_same_picture(pack, &captures[i / m], &references[i % m]))
			return true;
	}
	return false;
}

/* With the subject's nearest reference, whichever of them the purpose compares with. */
static int fresh_compare(const struct pack *pack, struct gallery_snapshot *snapshot,
			 const struct gallery_info *gallery, const char *subject,
			 const float *embedding)
{
	float template[PACK_MAX_DIM];
	const struct gallery_references references = {.max = GALLERY_MAX_REFERENCES,
						      .template = template};
	struct gallery_candidate best;
	uint64_t compared;
	int error = models_fit(pack, gallery) ? 0 : BM_EMODEL;

	if (!error)
		error = gallery_verify(snapshot, gallery, subject, &references, embedding,
				       clock_earliest_ms(), &best, &compared);
	if (!error && copies_are_templates(pack, embedding, template))
		error = BM_ENOTFRESH;
	bytes_wipe(template, sizeof(template));
	return error;
}

int fresh_check_reference(struct service_call *call, const char *gallery, const char *subject,
			  const float *embedding)
{
	struct gallery_snapshot *snapshot;
	struct gallery_info info;
	int error;

	if (!call->purpose->fresh_captures)
		return 0;
	error = gallery_snapshot_open(call->service->options.store, &snapshot);
	if (error)
		return error;
	error = gallery_find(snapshot, gallery, &info);
	if (!error)
		error = fresh_compare(call->pack, snapshot, &info, subject, embedding);
	gallery_snapshot_close(snapshot);
	/* There is nothing to be a copy of. The call itself says so, where that matters. */
	if (error == BM_ENOGALLERY || error == BM_EMODEL || error == BM_ENOREFERENCE ||
	    error == BM_EEXPIRED)
		return 0;
	return error;
}

int fresh_check_subject(struct service_call *call, struct probe *capture, const char *gallery,
			const char *subject)
{
	const struct probe *pictures;
	const size_t n = probe_pictures(capture, &pictures);
	int error = 0;

	for (size_t i = 0; !error && !capture->stale && i < n; i++) {
		if (fresh_template(&pictures[i]))
			error = fresh_check_reference(call, gallery, subject,
						      fresh_template(&pictures[i]));
	}
	if (error != BM_ENOTFRESH)
		return error;
	fresh_refer(call, capture, FRESH_COPY);
	return 0;
}

int fresh_check(struct service_call *call, const struct probe *probe)
{
	const struct call_request *request = &call->request;
	const struct probe *given = fresh_find_probe(call, PROBE_GIVEN);
	struct probe *capture = fresh_find_probe(call, PROBE_CAPTURE);
	enum fresh_cause cause;

	if (!call->purpose->fresh_captures || !capture || call->attempts.wait_ms ||
	    (capture->stale && probe != capture))
		return 0;
	cause = capture->stale;
	if (!cause && given && fresh_is_on_both_sides(call->pack, capture, given))
		cause = FRESH_SAME_PICTURE;
	if (cause)
		fresh_refer(call, capture, cause);
	if (probe != capture || !request->subject)
		return 0;
	return fresh_check_subject(call, capture, request->galleries[0], request->subject);
}

/* A match opens a gate, and an enrolment stores the picture. After other answers it may be used
 * again. */
static bool fresh_has_succeeded(const struct outcome *outcome)
{
	return outcome->encounter || (outcome->verdict && !strcmp(outcome->verdict, "MATCH"));
}

/* A used picture, as the nodes tell each other of it in the place of an attempt's name. */
struct fresh_used {
	char mark[8];
	uint64_t picture, use;
	uint32_t endpoint, question;
};
_Static_assert(sizeof(struct fresh_used) == KEYS_PSEUDONYM_LEN, "it is sent as a name");
#define FRESH_MARK "capture"

static void fresh_use_up(const struct service_call *call, uint64_t picture)
{
	const struct fresh_used used = {FRESH_MARK, picture, fresh_use(call, picture),
					fresh_endpoint(call), fresh_question(call)};

	recent_add(call->service->recent, used.use, used.question, clock_monotonic_ns());
	writer_share_name(call->service->options.writer, (const uint8_t *)&used,
			  clock_wall_ms() + FRESH_SHARED_MS);
}

bool fresh_hear(struct service *service, const uint8_t name[KEYS_PSEUDONYM_LEN], int64_t ends_ms)
{
	const int64_t ago_ms = clock_wall_ms() - (ends_ms - FRESH_SHARED_MS);
	const int64_t used_ns = clock_monotonic_ns() - ago_ms * CLOCK_NS_PER_MS;
	struct fresh_used used;

	memcpy(&used, name, sizeof(used));
	if (memcmp(used.mark, FRESH_MARK, sizeof(used.mark)) != 0)
		return false;
	if (!recent_find(service->recent, used.use).times) {
		recent_add(service->recent, used.picture, used.endpoint, used_ns);
		recent_add(service->recent, used.use, used.question, used_ns);
	}
	return true;
}

/* A file that the capture has twice is used once. */
static void fresh_use_unread(const struct service_call *call, const struct probe *capture)
{
	for (size_t i = capture->n_frames; i < capture->n_frames + capture->n_unread; i++) {
		const uint64_t file = fresh_file(&capture->frames[i]);
		size_t first = 0;

		while (fresh_file(&capture->frames[first]) != file)
			first++;
		if (first == i)
			fresh_use_up(call, file);
	}
}

void fresh_settle(struct service_call *call)
{
	const struct probe *capture = fresh_find_probe(call, PROBE_CAPTURE), *pictures;
	size_t n;

	/* The probe of a passage is no picture. */
	if (!capture || !capture->report || !call->purpose->fresh_captures || call->job.repeated ||
	    call->rpc->operation == POLICY_WALK)
		return;
	if (capture->stale && call->job.has_request)
		fresh_report(call, "", capture->stale);
	if (!fresh_has_succeeded(&call->outcome))
		return;
	fresh_use_unread(call, capture);
	n = probe_pictures(capture, &pictures);
	for (size_t i = 0; i < n; i++) {
		if (!pictures[i].damage && pictures[i].finding != BM_ENOTFRESH)
			fresh_use_up(call, pictures[i].report->pixels);
	}
}
