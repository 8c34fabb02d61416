/* What a register reads of a gallery: who is in it, and the template of an encounter. */
#include <sys/param.h>

#include "base/clock.h"
#include "base/text/id_form.h"
#include "base/text/spelling.h"
#include "service/matching/decide/match.h"
#include "service/matching/decide/probe.h"
#include "subject.h"

#define LIST_PAGE_DEFAULT 100
#define LIST_PAGE_MAX     1000
/* A page of more bytes ends early: with all around it, it fits what clients take at once. */
#define LIST_BYTES_MAX ((size_t)1 << 20)
/* Subjects that are read in one walk. To begin a walk costs as much as to read two subjects. */
#define LIST_AT_ONCE 32
/* A search holds a read thread and a snapshot, so its page ends after so many ids or so long. */
#define LIST_IDS_PER_PLACE 100
#define LIST_SLICE_NS      CLOCK_NS_PER_SEC
/* Without its letter case, a text can have three times the bytes. */
#define LIST_FOLDED_LEN (3 * GALLERY_SUBJECT_MAX + 1)
/* Ends a walk through the ids, and is no error. */
#define LIST_PAUSE 1

/* A search for a part of the id. */
struct list_search {
	struct service_call *call;
	char part[LIST_FOLDED_LEN], normal_part[LIST_FOLDED_LEN], folded[LIST_FOLDED_LEN];
	char *after; /* the last id that was read */
	size_t ids_left;
	int64_t until_ns;
	uint32_t skipped;
	bool is_found; /* `after` precedes an id that has the part */
};

static int list_subjects_prepare(struct service_call *call)
{
	const Biomatch__V1__ListSubjectsRequest *request = CALL_REQUEST(call, ListSubjects);
	int error = call_check_text(call, "gallery", request->gallery, 1, GALLERY_NAME_MAX);

	if (!error)
		error = call_check_text(call, "page_token", request->page_token, 0,
					GALLERY_SUBJECT_MAX);
	if (!error)
		error = call_check_text(call, "id_contains", request->id_contains, 0,
					GALLERY_SUBJECT_MAX);
	if (!error && request->page_size > LIST_PAGE_MAX)
		error = call_failf(call, BM_EINVAL, "page_size", "at most %d subjects a page",
				   LIST_PAGE_MAX);
	return error ? error : call_allow(call, request->purpose, request->gallery);
}

/* Adds a subject to the page; its length in the response, nearly. */
static int list_add(struct service_call *call, const struct gallery_listed *from,
		    Biomatch__V1__ListSubjectsResponse *out, size_t *bytes)
{
	Biomatch__V1__ListedSubject *to =
		call_message(call, &biomatch__v1__listed_subject__descriptor);

	if (!to)
		return BM_ENOMEM;
	to->subject_id = from->id;
	to->encounter_ids = from->encounters;
	to->n_encounter_ids = from->n;
	out->subjects[out->n_subjects++] = to;
	*bytes += strlen(from->id);
	for (size_t i = 0; i < from->n; i++)
		*bytes += strlen(from->encounters[i]) + 2;
	return 0;
}

static int list_begin_search(struct service_call *call, const struct gallery_info *gallery,
			     size_t max)
{
	const Biomatch__V1__ListSubjectsRequest *request = CALL_REQUEST(call, ListSubjects);
	struct list_search *search = call->state;
	int error =
		spelling_fold(request->id_contains, search->part, LIST_FOLDED_LEN)
			?: spelling_plain(request->id_contains, search->folded, LIST_FOLDED_LEN);

	if (error)
		return error;
	/* A part need not match the rule's pattern. */
	(void)id_rule_apply(&gallery->id_rule, search->folded);
	search->call = call;
	search->ids_left = LIST_IDS_PER_PLACE * max;
	search->until_ns = clock_monotonic_ns() + LIST_SLICE_NS;
	return spelling_fold(search->folded, search->normal_part, LIST_FOLDED_LEN);
}

static int list_skip_id(void *ctx, const char *id)
{
	struct list_search *search = ctx;
	const int error = spelling_fold(id, search->folded, LIST_FOLDED_LEN);

	/* An id that is no UTF-8 has no part that a request could name. */
	if (error && error != BM_EINVAL)
		return error;
	search->ids_left--;
	/* Ids that are older than the gallery's rule still have the characters that it ignores. */
	search->is_found =
		!error && (strstr(search->folded, search->part) ||
			   (*search->normal_part && strstr(search->folded, search->normal_part)));
	if (search->is_found)
		return LIST_PAUSE;
	strcpy(search->after, id);
	search->skipped++;
	if (call_should_stop(search->call))
		return BM_ECANCELLED;
	return search->ids_left && clock_monotonic_ns() < search->until_ns ? 0 : LIST_PAUSE;
}

static int list_fill(struct service_call *call, struct gallery_snapshot *snapshot,
		     const struct gallery_info *gallery, size_t max,
		     Biomatch__V1__ListSubjectsResponse *out)
{
	const Biomatch__V1__ListSubjectsRequest *request = CALL_REQUEST(call, ListSubjects);
	struct list_search *search = call->state;
	char *after = search->after = call_alloc(call, GALLERY_SUBJECT_MAX + 1);
	struct gallery_listed next[LIST_AT_ONCE];
	size_t n = 1, bytes = 0;
	int error = after ? list_begin_search(call, gallery, max) : BM_ENOMEM;

	if (error)
		return error;
	strcpy(after, request->page_token);
	while (!error && n && out->n_subjects < max && bytes < LIST_BYTES_MAX && search->ids_left) {
		const size_t wanted =
			*request->id_contains ? 1 : MIN(LIST_AT_ONCE, max - out->n_subjects);

		if (call_should_stop(call))
			return BM_ECANCELLED;
		if (*request->id_contains) {
			error = gallery_each_id(snapshot, gallery, after, list_skip_id, search);
			if (error < 0)
				return error;
			n = error == LIST_PAUSE;
			if (!n || !search->is_found)
				break;
		}
		error = gallery_list_subjects(snapshot, gallery, after, &call->arena, next, wanted,
					      &n);
		for (size_t i = 0; !error && i < n; i++) {
			error = list_add(call, &next[i], out, &bytes);
			strcpy(after, next[i].id);
		}
	}
	if (n)
		out->next_page_token = after;
	out->skipped = search->skipped;
	return error == LIST_PAUSE ? 0 : error;
}

/* The page token is the last subject that the page before has read. */
static int list_subjects(struct service_call *call, struct outcome *outcome)
{
	const Biomatch__V1__ListSubjectsRequest *request = CALL_REQUEST(call, ListSubjects);
	size_t max = request->page_size ? request->page_size : LIST_PAGE_DEFAULT;
	Biomatch__V1__ListSubjectsResponse *out =
		call_message(call, &biomatch__v1__list_subjects_response__descriptor);
	struct gallery_snapshot *snapshot;
	struct gallery_info gallery;
	int error;

	if (!out)
		return BM_ENOMEM;
	out->subjects = call_alloc(call, max * sizeof(*out->subjects));
	if (!out->subjects)
		return BM_ENOMEM;
	error = gallery_snapshot_open(call->service->options.store, &snapshot);
	if (error)
		return error;
	error = gallery_find(snapshot, request->gallery, &gallery);
	if (!error)
		error = list_fill(call, snapshot, &gallery, max, out);
	gallery_snapshot_close(snapshot);
	outcome->response = &out->base;
	outcome->listed = out->n_subjects;
	outcome->listed_after = *request->page_token ? request->page_token : NULL;
	return error == BM_ENOGALLERY ? call_fail(call, error, "gallery", NULL) : error;
}

const struct rpc list_subjects_rpc = {
	RPC_OF(EnrolmentService, ListSubjects),
	.operation = POLICY_LIST,
	.officer = OFFICER_NOTED,
	.audit = true,
	.state_size = sizeof(struct list_search),
	.prepare = list_subjects_prepare,
	.read = list_subjects,
};

static int list_template(struct service_call *call, struct outcome *outcome)
{
	const Biomatch__V1__ReadTemplateRequest *request = CALL_REQUEST(call, ReadTemplate);
	Biomatch__V1__ReadTemplateResponse *out =
		call_message(call, &biomatch__v1__read_template_response__descriptor);
	float *embedding = call_alloc(call, PACK_MAX_DIM * sizeof(*embedding));
	struct probe stored = {.embedding = embedding};
	struct gallery_encounter facts;
	struct gallery_snapshot *snapshot;
	struct gallery_info gallery;
	int error;

	if (!out || !embedding)
		return BM_ENOMEM;
	error = gallery_snapshot_open(call->service->options.store, &snapshot);
	if (error)
		return error;
	error = find_gallery(call, snapshot, request->gallery, "gallery", &gallery);
	if (!error)
		error = gallery_template(snapshot, &gallery, request->subject_id,
					 request->encounter_id, embedding, &facts);
	gallery_snapshot_close(snapshot);
	if (error)
		return error;
	stored.recognisability = facts.recognisability;
	outcome->response = &out->base;
	return probe_seal(call, &stored, &out->template_);
}

const struct rpc read_template_rpc = {
	RPC_OF(EnrolmentService, ReadTemplate),
	.operation = POLICY_TEMPLATE,
	.audit = true,
	.prepare = subject_prepare,
	.read = list_template,
};
