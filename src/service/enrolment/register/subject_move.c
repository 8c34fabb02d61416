/* Encounters that go to other subjects and other galleries. */
#include "service/enrolment/admission/admission.h"
#include "subject.h"

/* Galleries that are looked at in one go. */
#define MOVE_PAGE 64

/* The audit log names the subject that gets something, too, also where policy denies it. */
static int move_prepare(struct service_call *call, struct admission asked)
{
	struct admission *write = call->state;
	int error =
		call_check_text(call, "target_subject_id", asked.subject, 1, GALLERY_SUBJECT_MAX);

	if (error)
		return error;
	*write = asked;
	call->request.subjects = (const char *const *)&write->subject;
	call->request.n_subjects = 1;
	error = subject_prepare(call);
	if (error)
		return error;
	if (!strcmp(write->source, write->subject))
		return call_fail(call, BM_EINVAL, "target_subject_id",
				 "the two subjects are the same");
	strcpy(write->encounter.id, call->request.encounter ?: "");
	return admission_prepare(call, write);
}

static int move_apply(struct service_call *call, struct db_txn *txn, uint32_t *encounters,
		      protobuf_c_boolean *differs, uint32_t *superseded)
{
	const struct admission_result *result = &call->admission->result;
	const int error = admission_apply(call, txn, 0);

	*encounters = result->encounters;
	*differs = result->faces_differ;
	*superseded = result->superseded;
	return error == BM_EEXISTS ? call_fail(call, error, "target_subject_id",
					       "the target has an encounter of the same id")
				   : error;
}

static int move_encounter_prepare(struct service_call *call)
{
	const Biomatch__V1__MoveEncounterRequest *request = CALL_REQUEST(call, MoveEncounter);

	return move_prepare(call, (struct admission){.kind = WRITE_KIND(MOVE),
						     .gallery = request->gallery,
						     .subject = request->target_subject_id,
						     .source = request->subject_id});
}

static int move_encounter_apply(struct service_call *call, struct db_txn *txn,
				struct outcome *outcome)
{
	Biomatch__V1__MoveEncounterResponse *out =
		call_message(call, &biomatch__v1__move_encounter_response__descriptor);

	if (!out)
		return BM_ENOMEM;
	outcome->response = &out->base;
	return move_apply(call, txn, &out->encounters_left, &out->faces_differ, &out->superseded);
}

const struct rpc move_encounter_rpc = {
	RPC_OF(EnrolmentService, MoveEncounter),
	.operation = POLICY_UPDATE,
	.officer = OFFICER_NEEDED,
	.audit = true,
	.shared = true,
	.state_size = sizeof(struct admission),
	.prepare = move_encounter_prepare,
	.apply = move_encounter_apply,
};

static int merge_subjects_prepare(struct service_call *call)
{
	const Biomatch__V1__MergeSubjectsRequest *request = CALL_REQUEST(call, MergeSubjects);

	return move_prepare(call, (struct admission){.kind = WRITE_KIND(MERGE),
						     .gallery = request->gallery,
						     .subject = request->target_subject_id,
						     .source = request->subject_id});
}

static int merge_subjects_apply(struct service_call *call, struct db_txn *txn,
				struct outcome *outcome)
{
	Biomatch__V1__MergeSubjectsResponse *out =
		call_message(call, &biomatch__v1__merge_subjects_response__descriptor);

	if (!out)
		return BM_ENOMEM;
	outcome->response = &out->base;
	return move_apply(call, txn, &out->encounters_moved, &out->faces_differ, &out->superseded);
}

const struct rpc merge_subjects_rpc = {
	RPC_OF(EnrolmentService, MergeSubjects),
	.operation = POLICY_UPDATE,
	.officer = OFFICER_NEEDED,
	.audit = true,
	.shared = true,
	.state_size = sizeof(struct admission),
	.prepare = merge_subjects_prepare,
	.apply = merge_subjects_apply,
};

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
	Biomatch__V1__UpdateEncounterGalleriesRequest *request =
		CALL_REQUEST(call, UpdateEncounterGalleries);
	struct admission *write = call->state;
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
	if (error)
		return error;
	*write = (struct admission){.kind = WRITE_KIND(COPY),
				    .gallery = request->gallery,
				    .subject = request->subject_id,
				    .source = request->subject_id,
				    .galleries = request->galleries,
				    .n_galleries = request->n_galleries};
	strcpy(write->encounter.id, request->encounter_id);
	return admission_prepare(call, write);
}

static int spread_add_other(struct service_call *call, const char *gallery)
{
	struct admission *spread = call->state;
	size_t n = spread->n_others;

	if (!policy_has_gallery(call->purpose, gallery) ||
	    case_lists(spread->galleries, spread->n_galleries, gallery))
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

static int spread_apply(struct service_call *call, struct db_txn *txn, struct outcome *outcome)
{
	const struct admission_result *result = &call->admission->result;
	Biomatch__V1__UpdateEncounterGalleriesResponse *out =
		call_message(call, &biomatch__v1__update_encounter_galleries_response__descriptor);
	const int error = out ? admission_apply(call, txn, 0) : BM_ENOMEM;

	if (error)
		return error;
	outcome->response = &out->base;
	out->added = result->added;
	out->n_added = result->n_added;
	out->removed = result->removed;
	out->n_removed = result->n_removed;
	out->faces_differ = result->faces_differ;
	return 0;
}

const struct rpc update_encounter_galleries_rpc = {
	RPC_OF(EnrolmentService, UpdateEncounterGalleries),
	.operation = POLICY_UPDATE,
	.officer = OFFICER_NEEDED,
	.audit = true,
	.shared = true,
	.state_size = sizeof(struct admission),
	.prepare = spread_prepare,
	.read = spread_read,
	.face = admission_face,
	.scan = admission_scan,
	.apply = spread_apply,
};
