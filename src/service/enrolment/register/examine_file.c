/*
 * ExamineFile: whether the subject or somebody else has the picture of a file already.
 *
 * The search is made in the face stage, because a kept image may have to be read to tell a copy
 * from a second photograph. The gallery is small, and few searches find anybody.
 */
#include "base/clock.h"
#include "examined.h"
#include "policy/galleries.h"
#include "service/enrolment/admission/newest.h"
#include "service/matching/decide/match.h"
#include "service/matching/decide/probe.h"
#include "store/gallery/faces.h"
#include "subject.h"

#define EXAMINE_CANDIDATES 8
/* At most this many kept images are read for one file. Templates decide about the others. */
#define EXAMINE_IMAGES 8

struct examine {
	Biomatch__V1__ExamineFileResponse out;
	struct probe probe;
	struct service_call *call;
	struct faceworker *worker; /* NULL if the file is a template */
	struct gallery_snapshot *snapshot;
	struct gallery_info gallery;
	struct face_report kept; /* of the image that was read last */
	unsigned images_read;
	struct outcome_score score;
	bool may_read;
};

static int examine_prepare(struct service_call *call)
{
	const Biomatch__V1__ExamineFileRequest *request = CALL_REQUEST(call, ExamineFile);
	struct probe *probe = &((struct examine *)call->state)->probe;
	int error = call_check_text(call, "gallery", request->gallery, 1, GALLERY_NAME_MAX);

	if (!error)
		error = call_check_text(call, "subject_id", request->subject_id, 0,
					GALLERY_SUBJECT_MAX);
	if (!error)
		error = call_allow(call, request->purpose, request->gallery)
				?: examined_allow(call, NULL);
	if (!error)
		error = probe_prepare(call, request->reference, "reference", PROBE_CAPTURE, probe);
	if (!error && probe->n_frames)
		error = call_fail(call, BM_EINVAL, "reference",
				  "a file is one picture or template");
	probe->wanted = (probe->wanted & ~FACE_HOLD) | FACE_THUMBNAIL;
	call->uses_stored_faces = true;
	return error ?: call_may_read(call);
}

/* Leaves face->thumbnail NULL if the encounter has no image that shows a face. */
static int examine_read_image(struct examine *e, const char *subject,
			      const struct gallery_encounter *encounter, struct copies_face *face)
{
	struct bytes image;
	int error;

	if (!e->probe.report || !encounter->has_image || e->images_read++ >= EXAMINE_IMAGES)
		return 0;
	error = gallery_image(e->snapshot, &e->gallery, subject, encounter->id, &e->call->arena,
			      &image);
	if (error)
		return error == BM_ECORRUPT ? 0 : error;
	error = faceworker_run_in(e->worker, image.data, image.len, FACE_THUMBNAIL,
				  (struct face_region){0}, e->call->client.deadline_ns, &e->kept);
	if (!error && !e->kept.finding)
		face->thumbnail = e->kept.thumbnail;
	return bm_error_grpc(error) == GRPC_INVALID_ARGUMENT ? 0 : error;
}

/* Compares the file with a subject's faces. *copy is the encounter that has its picture, or NULL.
 */
static int examine_compare(struct examine *e, const char *subject, struct gallery_faces *has,
			   enum copies_likeness *best, struct gallery_encounter **copy)
{
	const struct pack *pack = e->call->pack;
	const struct copies_face file = {e->probe.embedding, e->probe.recognisability,
					 e->probe.report ? e->probe.report->thumbnail : NULL};
	int error =
		gallery_faces(e->call->service->options.store, gallery_snapshot_txn(e->snapshot),
			      e->gallery.name, subject, &e->call->arena, has);

	*best = COPIES_UNLIKE;
	*copy = NULL;
	for (size_t i = 0; !error && !*copy && has->pack == pack && i < has->n; i++) {
		struct copies_face stored = {has->templates + i * pack->dim,
					     has->encounters[i].recognisability, NULL};
		enum copies_likeness likeness;

		if (copies_need_pixels(pack, file.embedding, stored.embedding))
			error = examine_read_image(e, subject, &has->encounters[i], &stored);
		likeness = copies_judge(pack, &file, &stored);
		if (likeness > *best)
			*best = likeness;
		if (likeness == COPIES_SAME_PICTURE)
			*copy = &has->encounters[i];
	}
	return error;
}

static int examine_own_faces(struct examine *e, const Biomatch__V1__ExamineFileRequest *request)
{
	const bool supersedes =
		policy_admission(e->call->policy->policy, e->call->purpose, request->gallery)
			.supersede;
	Biomatch__V1__Encounter **known;
	struct gallery_encounter *copy;
	enum copies_likeness likeness;
	struct gallery_faces has;
	size_t n;
	int error = examine_compare(e, request->subject_id, &has, &likeness, &copy);

	/* Enrol may be able to correct a damaged subject. */
	if (error)
		return error == BM_ECORRUPT ? 0 : error;
	for (size_t i = 0; supersedes && !has.is_held && i < has.n; i++)
		e->out.supersedes |= !strcmp(has.encounters[i].type, request->encounter_type);
	e->out.needs_date = supersedes && newest_needs_date(&has, request->encounter_type);
	if (!copy)
		return 0;
	if (e->may_read) {
		error = encounters_to_wire(
			e->call, &(struct gallery_subject){.n = 1, .encounters = copy}, &known, &n);
		e->out.known = error ? NULL : known[0];
		return error;
	}
	e->out.known = call_message(e->call, &biomatch__v1__encounter__descriptor);
	if (!e->out.known)
		return BM_ENOMEM;
	e->out.known->has_image = copy->has_image;
	return 0;
}

static int examine_are_lookalikes(struct examine *e, const char *one, const char *other, bool *out)
{
	const struct gallery_store *store = e->call->service->options.store;
	struct db_txn *txn = gallery_snapshot_txn(e->snapshot);
	uint64_t a = 0, b = 0;
	const int error = gallery_sample_likeness(store, txn, &e->gallery, one, &a)
				  ?: gallery_sample_likeness(store, txn, &e->gallery, other, &b);

	*out = a == b;
	return error;
}

static int examine_other_faces(struct examine *e, const char *subject)
{
	struct service_call *call = e->call;
	struct gallery_search search = {.probe = e->probe.embedding,
					.dim = call->pack->dim,
					.recognisability = e->probe.recognisability,
					.threshold = call->pack->band_mate,
					.max_candidates = EXAMINE_CANDIDATES,
					.now_ms = clock_wall_ms(),
					.other_than = subject,
					.with_lookalikes = true,
					.by_cosine = true,
					.stop = call_should_stop,
					.stop_ctx = call,
					.arena = &call->arena};
	enum copies_likeness best = COPIES_UNLIKE;
	int error;

	gallery_identify(e->snapshot, &e->gallery, (struct gallery_search *[]){&search}, 1, NULL);
	error = search.error;
	for (size_t i = 0; !error && best != COPIES_SAME_PICTURE && i < search.result.n; i++) {
		struct gallery_candidate *other = &search.result.candidates[i];
		struct gallery_encounter *copy;
		enum copies_likeness likeness;
		struct gallery_faces has;
		bool is_twin = false;

		error = examine_compare(e, other->subject, &has, &likeness, &copy);
		if (!error && likeness == COPIES_SAME_FACE)
			error = examine_are_lookalikes(e, subject, other->subject, &is_twin);
		if (is_twin || likeness <= best)
			continue;
		best = likeness;
		e->score = (struct outcome_score){e->gallery.name, other->subject, other->score, 0};
		if (e->may_read)
			e->out.other_subject_id = other->subject;
	}
	e->out.likeness = (Biomatch__V1__Likeness)best;
	call->outcome.compared = search.result.compared;
	if (error || !best)
		return error;
	call->request.subject = subject;
	call->outcome.threshold = search.threshold;
	call->outcome.scores = &e->score;
	call->outcome.n_scores = 1;
	return 0;
}

static int examine_face(struct service_call *call, struct faceworker *worker)
{
	const Biomatch__V1__ExamineFileRequest *request = CALL_REQUEST(call, ExamineFile);
	struct examine *e = call->state;
	int error = probe_hash(call, &e->probe) ?: probe_read(call, &e->probe, 1);

	biomatch__v1__examine_file_response__init(&e->out);
	call->outcome.response = &e->out.base;
	if (error || e->probe.damage)
		return error;
	e->call = call;
	e->worker = worker;
	e->may_read = policy_has_operation(call->purpose, POLICY_READ);
	e->out.has_face = e->probe.embedding != NULL;
	error = examined_seal(call, &e->probe, &e->out.examined);
	if (error || !e->out.has_face || !*request->subject_id)
		return error;
	error = gallery_snapshot_open(call->service->options.store, &e->snapshot);
	if (error)
		return error;
	error = find_gallery(call, e->snapshot, request->gallery, "gallery", &e->gallery)
			?: examine_own_faces(e, request);
	if (!error && !e->out.known && e->gallery.encounters <= EXAMINED_MAX_SEARCHED)
		error = examine_other_faces(e, request->subject_id);
	gallery_snapshot_close(e->snapshot);
	return error;
}

const struct rpc examine_file_rpc = {
	RPC_OF(EnrolmentService, ExamineFile), .operation = POLICY_ENROL,  .audit = true,
	.state_size = sizeof(struct examine),  .prepare = examine_prepare, .face = examine_face,
};
