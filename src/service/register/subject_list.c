/* What a register reads of a gallery: who is in it, and the template of an encounter. */
#include "service/decide/match.h"
#include "service/decide/probe.h"
#include "subject.h"

#define LIST_PAGE_DEFAULT 100
#define LIST_PAGE_MAX     1000
/* A page of more bytes ends early: with all around it, it fits what clients take at once. */
#define LIST_BYTES_MAX ((size_t)1 << 20)

static int list_subjects_prepare(struct service_call *call)
{
	const Biomatch__V1__ListSubjectsRequest *request = (const void *)call->request.message;
	int error = call_check_text(call, "gallery", request->gallery, 1, GALLERY_NAME_MAX);

	if (!error)
		error = call_check_text(call, "page_token", request->page_token, 0,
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

static int list_fill(struct service_call *call, struct gallery_snapshot *snapshot,
		     const struct gallery_info *gallery, size_t max,
		     Biomatch__V1__ListSubjectsResponse *out)
{
	const Biomatch__V1__ListSubjectsRequest *request = (const void *)call->request.message;
	const char *after = request->page_token;
	struct gallery_listed next;
	size_t n = 1, bytes = 0;
	int error = 0;

	while (!error && n && out->n_subjects < max && bytes < LIST_BYTES_MAX) {
		if (call_should_stop(call))
			return BM_ECANCELLED;
		error = gallery_list_subjects(snapshot, gallery, after, &call->arena, &next, 1, &n);
		if (!error && n) {
			error = list_add(call, &next, out, &bytes);
			after = next.id;
		}
	}
	if (n)
		out->next_page_token = (char *)(uintptr_t)after;
	return error;
}

/* The page token is the last subject of the page before. */
static int list_subjects(struct service_call *call, struct outcome *outcome)
{
	const Biomatch__V1__ListSubjectsRequest *request = (const void *)call->request.message;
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
	.path = "/biomatch.v1.EnrolmentService/ListSubjects",
	.operation = POLICY_LIST,
	.request = &biomatch__v1__list_subjects_request__descriptor,
	.audit = true,
	.prepare = list_subjects_prepare,
	.read = list_subjects,
};

static int list_template(struct service_call *call, struct outcome *outcome)
{
	const Biomatch__V1__ReadTemplateRequest *request = (const void *)call->request.message;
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
	.path = "/biomatch.v1.EnrolmentService/ReadTemplate",
	.operation = POLICY_TEMPLATE,
	.request = &biomatch__v1__read_template_request__descriptor,
	.audit = true,
	.prepare = subject_prepare,
	.read = list_template,
};
