/* Subjects of a gallery that have the faces of several people, a wrong id, or a wrong date. */
#include "base/clock.h"
#include "mixed.h"
#include "service/core/ids.h"
#include "service/matching/decide/match.h"
#include "store/gallery/misdated.h"
#include "subject.h"

/* A page ends with the first of these: subjects checked, subjects found, time. */
#define CHECK_PAGE_MAX  100000
#define CHECK_FOUND_MAX 200
#define CHECK_SLICE_NS  CLOCK_NS_PER_SEC
/* For the ids and templates of one subject. */
#define CHECK_ARENA ((size_t)1 << 20)

struct check {
	struct gallery_snapshot *snapshot;
	struct gallery_info gallery;
	char after[GALLERY_SUBJECT_MAX + 1];
	bool at_end;
	int64_t misdated_ms;
	Biomatch__V1__CheckSubjectsResponse *out;
};

static int check_subjects_prepare(struct service_call *call)
{
	const Biomatch__V1__CheckSubjectsRequest *request = CALL_REQUEST(call, CheckSubjects);
	int error = call_check_text(call, "gallery", request->gallery, 1, GALLERY_NAME_MAX);

	if (!error)
		error = call_check_text(call, "page_token", request->page_token, 0,
					GALLERY_SUBJECT_MAX);
	if (!error && request->page_size > CHECK_PAGE_MAX)
		error = call_failf(call, BM_EINVAL, "page_size", "at most %d subjects a page",
				   CHECK_PAGE_MAX);
	call->uses_stored_faces = true;
	return error ? error : call_allow(call, request->purpose, request->gallery);
}

static int check_copy(struct service_call *call, const char *text, char **out)
{
	*out = arena_strndup(&call->arena, text, strlen(text));
	return *out ? 0 : BM_ENOMEM;
}

/* normal is NULL for an id that keeps the rule. */
static int check_add(struct service_call *call, const char *subject,
		     const struct gallery_faces *faces, uint64_t differing, const char *normal)
{
	const struct check *check = call->state;
	Biomatch__V1__CheckSubjectsResponse *out = check->out;
	Biomatch__V1__CheckedSubject *found =
		call_message(call, &biomatch__v1__checked_subject__descriptor);
	char **ids = call_alloc(call, (2 * faces->n + 1) * sizeof(*ids));
	int error = found && ids ? check_copy(call, subject, &found->subject_id) : BM_ENOMEM;

	if (error)
		return error;
	out->subjects[out->n_subjects++] = found;
	found->differing_encounter_ids = ids;
	found->misdated_encounter_ids = ids + faces->n;
	for (size_t i = 0; !error && i < faces->n; i++) {
		if (differing >> i & 1)
			error = check_copy(call, faces->encounters[i].id,
					   &ids[found->n_differing_encounter_ids++]);
		if (!error && faces->encounters[i].captured_ms > check->misdated_ms)
			error = check_copy(call, faces->encounters[i].id,
					   &ids[faces->n + found->n_misdated_encounter_ids++]);
	}
	found->breaks_id_rule = normal != NULL;
	return error || !normal ? error : check_copy(call, normal, &found->normal_id);
}

static int check_next(struct service_call *call, struct arena *arena)
{
	struct check *check = call->state;
	char *normal = arena_alloc(arena, GALLERY_SUBJECT_MAX + 1);
	const bool has_rule = id_rule_is_set(&check->gallery.id_rule);
	struct gallery_faces faces = {0};
	struct gallery_listed next;
	uint64_t differing;
	bool is_misdated;
	size_t n = 0;
	int error = normal ? gallery_list_subjects(check->snapshot, &check->gallery, check->after,
						   arena, &next, 1, &n)
			   : BM_ENOMEM;

	check->at_end = !n;
	if (error || !n)
		return error;
	strcpy(check->after, next.id);
	check->out->checked++;
	is_misdated = next.newest_ms > check->misdated_ms;
	if (next.n > 1 || is_misdated)
		error = gallery_faces(call->service->options.store,
				      gallery_snapshot_txn(check->snapshot), check->gallery.name,
				      next.id, arena, &faces);
	/* A damaged template was noted, and must not end the check of the others. */
	if (error == BM_ECORRUPT) {
		faces.n = 0;
		error = 0;
	}
	if (!error && has_rule)
		error = ids_normal_form(&check->gallery.id_rule, next.id, normal);
	if (error)
		return error;
	if (!has_rule || !strcmp(normal, next.id))
		normal = NULL;
	differing = mixed_faces(&faces);
	return differing || normal || (is_misdated && faces.n)
		       ? check_add(call, next.id, &faces, differing, normal)
		       : 0;
}

static int check_page(struct service_call *call, uint32_t max)
{
	const int64_t until_ns = clock_monotonic_ns() + CHECK_SLICE_NS;
	const struct check *check = call->state;
	struct arena arena;
	int error;

	arena_init(&arena, CHECK_ARENA);
	do {
		error = call_should_stop(call) ? BM_ECANCELLED : check_next(call, &arena);
		arena_reset(&arena);
	} while (!error && !check->at_end && check->out->checked < max &&
		 check->out->n_subjects < CHECK_FOUND_MAX && clock_monotonic_ns() < until_ns);
	arena_deinit(&arena);
	return error;
}

/* The page token is the last subject that was checked. */
static int check_subjects_read(struct service_call *call, struct outcome *outcome)
{
	const Biomatch__V1__CheckSubjectsRequest *request = CALL_REQUEST(call, CheckSubjects);
	Biomatch__V1__CheckSubjectsResponse *out =
		call_message(call, &biomatch__v1__check_subjects_response__descriptor);
	struct check *check = call->state;
	int error;

	if (!out)
		return BM_ENOMEM;
	check->out = out;
	check->misdated_ms = gallery_misdated_after_ms();
	strcpy(check->after, request->page_token);
	out->subjects = call_alloc(call, CHECK_FOUND_MAX * sizeof(*out->subjects));
	error = out->subjects
			? gallery_snapshot_open(call->service->options.store, &check->snapshot)
			: BM_ENOMEM;
	if (error)
		return error;
	error = find_gallery(call, check->snapshot, request->gallery, "gallery", &check->gallery);
	if (!error)
		error = check_page(call, request->page_size ? request->page_size : CHECK_PAGE_MAX);
	gallery_snapshot_close(check->snapshot);
	if (!check->at_end)
		out->next_page_token = check->after;
	outcome->response = &out->base;
	outcome->listed = out->n_subjects;
	outcome->listed_after = *request->page_token ? request->page_token : NULL;
	return error;
}

const struct rpc check_subjects_rpc = {
	RPC_OF(EnrolmentService, CheckSubjects),
	.operation = POLICY_LIST,
	.audit = true,
	.state_size = sizeof(struct check),
	.prepare = check_subjects_prepare,
	.read = check_subjects_read,
};
