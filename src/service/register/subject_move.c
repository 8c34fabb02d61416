/* Encounters that go to other subjects and other galleries. */
#include "base/clock.h"
#include "encounter_facts.h"
#include "further.h"
#include "newest.h"
#include "service/core/allow.h"
#include "service/core/feature.h"
#include "service/core/ids.h"
#include "service/core/names.h"
#include "service/decide/match.h"
#include "subject.h"

/* Galleries that are looked at in one go. */
#define MOVE_PAGE 64

/* The audit log names the subject that gets something, too, also where policy denies it. */
static int move_prepare(struct service_call *call, const char *subject, char *const *target_subject)
{
	int error =
		call_check_text(call, "target_subject_id", *target_subject, 1, GALLERY_SUBJECT_MAX);

	if (error)
		return error;
	call->request.subjects = (const char *const *)target_subject;
	call->request.n_subjects = 1;
	error = subject_prepare(call);
	if (!error && !strcmp(subject, *target_subject))
		error = call_fail(call, BM_EINVAL, "target_subject_id",
				  "the two subjects are the same");
	return error;
}

/* Compares what is moved or copied with what its target has; from gets the subject that it leaves.
 */
static int move_check(struct service_call *call, struct db_txn *txn,
		      const struct gallery_change *change, struct gallery_faces *from,
		      protobuf_c_boolean *differs)
{
	const char *only = *change->encounter.id ? change->encounter.id : NULL;
	struct gallery_faces has;
	const struct further further = {
		.has = &has, .from = from, .encounter = only, .differs = differs};
	const struct gallery_encounter *moved;
	int error = further_load(call, txn, change->gallery, change->subject, from);

	if (!error)
		error = further_load(call, txn, change->to.gallery, change->to.subject, &has);
	for (size_t i = 0; !error && i < from->n; i++) {
		const char *id = from->encounters[i].id;

		if ((!only || !strcmp(only, id)) && gallery_faces_find(&has, id))
			error = BM_EEXISTS;
	}
	if (!error)
		error = further_check(call, txn, &further);
	if (error || !only || from->is_held || strcmp(change->gallery, change->to.gallery) != 0)
		return error;
	moved = gallery_faces_find(from, only);
	return moved ? newest_check(call, &has, moved) : 0;
}

static int move_make(struct service_call *call, struct db_txn *txn,
		     const struct gallery_change *change, struct gallery_outcome *made)
{
	const int error = gallery_apply(call->service->options.store, txn, change, made);

	if (!error && change->to.gallery)
		FEATURES_CALL(call->service, references_move, call, change);
	return error;
}

static int move_apply(struct service_call *call, struct db_txn *txn, struct gallery_change *change,
		      uint32_t *encounters, protobuf_c_boolean *differs, uint32_t *superseded)
{
	const bool is_merge = change->kind == GALLERY_MERGE;
	struct gallery_outcome made = {0};
	struct gallery_faces from;
	int error;

	change->now_ms = clock_wall_ms();
	error = encounter_facts_check_room(call);
	if (!error && change->to.subject && strcmp(change->to.subject, change->subject) != 0)
		error = names_check_subject(call, txn, "target_subject_id", change->to.subject);
	if (!error)
		error = move_check(call, txn, change, &from, differs);
	if (!error)
		error = move_make(call, txn, change, &made);
	if (!error)
		error = newest_keep(call, txn, change->to.subject,
				    is_merge ? from.encounters
					     : gallery_faces_find(&from, change->encounter.id),
				    is_merge ? from.n : 1, superseded);
	*encounters = made.encounters;
	return error == BM_EEXISTS ? call_fail(call, error, "target_subject_id",
					       "the target has an encounter of the same id")
				   : error;
}

static int move_encounter_prepare(struct service_call *call)
{
	const Biomatch__V1__MoveEncounterRequest *request = (const void *)call->request.message;

	return move_prepare(call, request->subject_id, &request->target_subject_id);
}

static int move_encounter_apply(struct service_call *call, struct db_txn *txn,
				struct outcome *outcome)
{
	const Biomatch__V1__MoveEncounterRequest *request = (const void *)call->request.message;
	Biomatch__V1__MoveEncounterResponse *out =
		call_message(call, &biomatch__v1__move_encounter_response__descriptor);
	struct gallery_change change = {
		.kind = GALLERY_MOVE,
		.gallery = request->gallery,
		.subject = request->subject_id,
		.to = {request->gallery, request->target_subject_id},
	};

	if (!out)
		return BM_ENOMEM;
	strcpy(change.encounter.id, request->encounter_id);
	outcome->response = &out->base;
	return move_apply(call, txn, &change, &out->encounters_left, &out->faces_differ,
			  &out->superseded);
}

const struct rpc move_encounter_rpc = {
	.path = "/biomatch.v1.EnrolmentService/MoveEncounter",
	.operation = POLICY_UPDATE,
	.officer = OFFICER_NEEDED,
	.request = &biomatch__v1__move_encounter_request__descriptor,
	.audit = true,
	.shared = true,
	.prepare = move_encounter_prepare,
	.apply = move_encounter_apply,
};

static int merge_subjects_prepare(struct service_call *call)
{
	const Biomatch__V1__MergeSubjectsRequest *request = (const void *)call->request.message;

	return move_prepare(call, request->subject_id, &request->target_subject_id);
}

static int merge_subjects_apply(struct service_call *call, struct db_txn *txn,
				struct outcome *outcome)
{
	const Biomatch__V1__MergeSubjectsRequest *request = (const void *)call->request.message;
	Biomatch__V1__MergeSubjectsResponse *out =
		call_message(call, &biomatch__v1__merge_subjects_response__descriptor);
	struct gallery_change change = {
		.kind = GALLERY_MERGE,
		.gallery = request->gallery,
		.subject = request->subject_id,
		.to = {request->gallery, request->target_subject_id},
	};

	if (!out)
		return BM_ENOMEM;
	outcome->response = &out->base;
	return move_apply(call, txn, &change, &out->encounters_moved, &out->faces_differ,
			  &out->superseded);
}

const struct rpc merge_subjects_rpc = {
	.path = "/biomatch.v1.EnrolmentService/MergeSubjects",
	.operation = POLICY_UPDATE,
	.officer = OFFICER_NEEDED,
	.request = &biomatch__v1__merge_subjects_request__descriptor,
	.audit = true,
	.shared = true,
	.prepare = merge_subjects_prepare,
	.apply = merge_subjects_apply,
};

struct spread {
	char **others; /* galleries of the purpose that the request does not list */
	size_t n_others;
};

static bool spread_lists(const Biomatch__V1__UpdateEncounterGalleriesRequest *request,
			 const char *gallery)
{
	for (size_t i = 0; i < request->n_galleries; i++) {
		if (!strcmp(request->galleries[i], gallery))
			return true;
	}
	return false;
}

static int spread_check_gallery(struct service_call *call,
				const Biomatch__V1__UpdateEncounterGalleriesRequest *request,
				size_t i)
{
	const char *gallery = request->galleries[i];
	int error = call_check_text(call, "galleries", gallery, 1, GALLERY_NAME_MAX);

	for (size_t j = 0; !error && j < i; j++) {
		if (!strcmp(request->galleries[j], gallery))
			error = call_fail(call, BM_EINVAL, "galleries", "a gallery is named twice");
	}
	return error || !strcmp(gallery, request->gallery)
		       ? error
		       : call_allow(call, request->purpose, gallery);
}

static int spread_prepare(struct service_call *call)
{
	Biomatch__V1__UpdateEncounterGalleriesRequest *request = (void *)call->request.message;
	int error = subject_prepare(call);

	if (!error && !request->n_galleries)
		error = call_fail(call, BM_EMISSING, "galleries", NULL);
	if (!error && request->n_galleries >= CALL_MAX_GALLERIES)
		error = call_failf(call, BM_EINVAL, "galleries", "at most %d galleries at once",
				   CALL_MAX_GALLERIES - 1);
	for (size_t i = 0; !error && i < request->n_galleries; i++)
		error = spread_check_gallery(call, request, i);
	/* The log knows a subject by another name in each gallery. */
	call->request.subjects = (const char *const *)&request->subject_id;
	call->request.n_subjects = 1;
	return error;
}

static int spread_add_other(struct service_call *call, const char *gallery)
{
	const Biomatch__V1__UpdateEncounterGalleriesRequest *request =
		(const void *)call->request.message;
	struct spread *spread = call->state;
	size_t n = spread->n_others;

	if (!policy_has_gallery(call->purpose, gallery) || spread_lists(request, gallery))
		return 0;
	/* Room is doubled at every power of two. */
	if (!(n & (n - 1))) {
		char **others = call_alloc(call, (n ? 2 * n : 1) * sizeof(*others));

		if (!others)
			return BM_ENOMEM;
		if (n)
			memcpy(others, spread->others, n * sizeof(*others));
		spread->others = others;
	}
	spread->others[n] = arena_strndup(&call->arena, gallery, strlen(gallery));
	spread->n_others++;
	return spread->others[n] ? 0 : BM_ENOMEM;
}

/* Which galleries the encounter may have to leave. */
static int spread_read(struct service_call *call, struct outcome *outcome)
{
	struct gallery_info *page = call_alloc(call, MOVE_PAGE * sizeof(*page));
	struct gallery_snapshot *snapshot;
	char after[GALLERY_NAME_MAX + 1] = "";
	size_t n = MOVE_PAGE;
	int error =
		page ? gallery_snapshot_open(call->service->options.store, &snapshot) : BM_ENOMEM;

	(void)outcome;
	if (error)
		return error;
	while (!error && n == MOVE_PAGE) {
		error = gallery_list(snapshot, after, page, MOVE_PAGE, &n);
		for (size_t i = 0; !error && i < n; i++)
			error = spread_add_other(call, page[i].name);
		if (!error && n)
			strcpy(after, page[n - 1].name);
	}
	gallery_snapshot_close(snapshot);
	return error;
}

static int spread_has(struct service_call *call, struct db_txn *txn, const char *gallery, bool *has)
{
	const Biomatch__V1__UpdateEncounterGalleriesRequest *request =
		(const void *)call->request.message;
	struct gallery_encounter found;
	int error = gallery_encounter_in(call->service->options.store, txn, gallery,
					 request->subject_id, request->encounter_id, &found);

	*has = !error;
	return error == BM_ENOREFERENCE || error == BM_ENOENCOUNTER ? 0 : error;
}

static int spread_change(struct service_call *call, struct db_txn *txn,
			 enum gallery_change_kind kind, char *gallery, char *to)
{
	const Biomatch__V1__UpdateEncounterGalleriesRequest *request =
		(const void *)call->request.message;
	struct gallery_change change = {
		.kind = kind,
		.gallery = gallery,
		.subject = request->subject_id,
		.to = {to, request->subject_id},
		.now_ms = clock_wall_ms(),
	};
	struct gallery_outcome made;
	int error;

	strcpy(change.encounter.id, request->encounter_id);
	error = move_make(call, txn, &change, &made);
	if (error == BM_EMODEL)
		return call_failf(call, error, "galleries",
				  "gallery %.64s holds templates of another model", to);
	return error;
}

/* Whether the subject may get the encounter in another gallery. */
static int spread_check(struct service_call *call, struct db_txn *txn, const char *gallery,
			protobuf_c_boolean *differs)
{
	const struct call_request *request = &call->request;
	struct gallery_change change = {.gallery = request->galleries[0],
					.subject = request->subject,
					.to = {gallery, request->subject}};
	struct gallery_faces from;
	int error = ids_check_subject(call, txn, gallery, "galleries", request->subject);

	strcpy(change.encounter.id, request->encounter);
	return error ? error : move_check(call, txn, &change, &from, differs);
}

/*
 * Copies the encounter to each gallery where it is missing. To the last one it moves where it is
 * not to stay: so its holds do not keep it from leaving.
 */
static int spread_add(struct service_call *call, struct db_txn *txn, bool *moved,
		      Biomatch__V1__UpdateEncounterGalleriesResponse *out)
{
	const Biomatch__V1__UpdateEncounterGalleriesRequest *request =
		(const void *)call->request.message;
	bool has, stays = spread_lists(request, request->gallery);
	int error = 0;

	for (size_t i = 0; !error && i < request->n_galleries; i++) {
		error = spread_has(call, txn, request->galleries[i], &has);
		if (!error && !has)
			out->added[out->n_added++] = request->galleries[i];
	}
	for (size_t i = 0; !error && i < out->n_added; i++)
		error = spread_check(call, txn, out->added[i], &out->faces_differ);
	if (!error && out->n_added)
		error = encounter_facts_check_room(call);
	*moved = !stays && out->n_added;
	for (size_t i = 0; !error && i < out->n_added; i++)
		error = spread_change(call, txn,
				      *moved && i + 1 == out->n_added ? GALLERY_MOVE : GALLERY_COPY,
				      request->gallery, out->added[i]);
	return error;
}

/* It need not be a copy: another picture may have been enrolled there under the same ids. */
static int spread_delete(struct service_call *call, struct db_txn *txn, char *gallery)
{
	const int error = allow_operation(call, POLICY_DELETE, NULL);

	return error ? error : spread_change(call, txn, GALLERY_DELETE_ENCOUNTER, gallery, NULL);
}

static int spread_remove(struct service_call *call, struct db_txn *txn, bool moved,
			 Biomatch__V1__UpdateEncounterGalleriesResponse *out)
{
	const struct spread *spread = call->state;
	struct call_request *request = &call->request;
	bool has;
	int error = 0;

	for (size_t i = 0; !error && i < spread->n_others; i++) {
		char *gallery = spread->others[i];
		bool is_source = !strcmp(gallery, request->galleries[0]);

		error = spread_has(call, txn, gallery, &has);
		if (!error && has)
			error = spread_delete(call, txn, gallery);
		if (error || (!has && !(is_source && moved)))
			continue;
		out->removed[out->n_removed++] = gallery;
		/* The log names every gallery that was changed. */
		if (!is_source && request->n_galleries == CALL_MAX_GALLERIES)
			return call_fail(call, BM_ELIMIT, "galleries",
					 "the encounter is in too many galleries to leave them at "
					 "once");
		if (!is_source)
			request->galleries[request->n_galleries++] = gallery;
	}
	return error;
}

static int spread_apply(struct service_call *call, struct db_txn *txn, struct outcome *outcome)
{
	const Biomatch__V1__UpdateEncounterGalleriesRequest *request =
		(const void *)call->request.message;
	const struct spread *spread = call->state;
	Biomatch__V1__UpdateEncounterGalleriesResponse *out =
		call_message(call, &biomatch__v1__update_encounter_galleries_response__descriptor);
	struct gallery_encounter source;
	bool moved;
	int error;

	if (!out)
		return BM_ENOMEM;
	outcome->response = &out->base;
	out->added = call_alloc(call, request->n_galleries * sizeof(*out->added));
	out->removed = call_alloc(call, (spread->n_others + 1) * sizeof(*out->removed));
	if (!out->added || !out->removed)
		return BM_ENOMEM;
	error = gallery_encounter_in(call->service->options.store, txn, request->gallery,
				     request->subject_id, request->encounter_id, &source);
	if (!error)
		error = spread_add(call, txn, &moved, out);
	if (!error)
		error = spread_remove(call, txn, moved, out);
	outcome->erased = (uint32_t)out->n_removed;
	outcome->left_galleries = out->removed;
	outcome->n_left_galleries = out->n_removed;
	return error;
}

const struct rpc update_encounter_galleries_rpc = {
	.path = "/biomatch.v1.EnrolmentService/UpdateEncounterGalleries",
	.operation = POLICY_UPDATE,
	.officer = OFFICER_NEEDED,
	.request = &biomatch__v1__update_encounter_galleries_request__descriptor,
	.audit = true,
	.shared = true,
	.state_size = sizeof(struct spread),
	.prepare = spread_prepare,
	.read = spread_read,
	.apply = spread_apply,
};
