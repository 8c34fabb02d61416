/* Expect and ListExpected. */
#include <inttypes.h>
#include <stdlib.h>

#include "base/clock.h"
#include "lists.h"
#include "service/core/ids.h"
#include "service/core/names.h"
#include "service/core/times.h"
#include "service/matching/decide/search.h"
#include "store/db/db.h"

/* Asks policy. A purpose of one gallery needs no name of it. */
static int expect_allow(struct service_call *call, const char *purpose, const char *gallery)
{
	int error = call_check_text(call, "gallery", gallery, 0, GALLERY_NAME_MAX);

	if (error || *gallery)
		return error ? error : call_allow(call, purpose, gallery);
	error = call_allow(call, purpose, NULL);
	if (error)
		return error;
	if (call->purpose->n_galleries != 1 || !strcmp(call->purpose->galleries[0], "*"))
		return call_fail(call, BM_EMISSING, "gallery",
				 "the purpose has several galleries; name one");
	return call_allow(call, purpose, call->purpose->galleries[0]);
}

static int expect_check_until(struct service_call *call, const Google__Protobuf__Timestamp *until)
{
	const int64_t now_ms = clock_wall_ms(), most_ms = (int64_t)call->purpose->list_retention_ms;
	int64_t until_ms;
	int error = time_from_wire(call, "until", until, now_ms + 1, &until_ms);

	if (!error && until_ms <= now_ms)
		return call_fail(call, BM_EINVAL, "until", "that time is over; times are UTC");
	if (!error && until_ms > now_ms + most_ms)
		return call_failf(call, BM_EINVAL, "until",
				  "the purpose keeps a list for at most %g hours (list_retention)",
				  (double)most_ms / 3600000);
	return error;
}

static int expect_too_many(struct service_call *call, int error)
{
	return call_failf(call, error, "subject_ids",
			  "a list holds at most %d subjects; search the gallery for more",
			  GALLERY_MAX_NAMED);
}

static int expect_prepare(struct service_call *call)
{
	const Biomatch__V1__ExpectRequest *request = CALL_REQUEST(call, Expect);
	int error = call_check_text(call, "name", request->name, 1, SEARCH_LIST_MAX);

	if (!error)
		error = names_check_spelling(call, "name", request->name);
	if (!error && request->n_subject_ids > GALLERY_MAX_NAMED)
		error = expect_too_many(call, BM_EINVAL);
	for (size_t i = 0; !error && i < request->n_subject_ids; i++)
		error = call_check_text(call, "subject_ids", request->subject_ids[i], 1,
					GALLERY_SUBJECT_MAX);
	if (error)
		return error;
	call->request.expected_list = request->name;
	call->request.subjects = (const char *const *)request->subject_ids;
	call->request.n_subjects = request->n_subject_ids;
	error = expect_allow(call, request->purpose, request->gallery);
	if (!error)
		error = expect_check_until(call, request->until);
	return error || request->dry_run ? error : call_check_request_id(call, request->request_id);
}

static int expect_by_owner(const void *a, const void *b)
{
	return memcmp(a, b, REQUESTS_OWNER_LEN);
}

static bool expect_owns(const struct service_call *call, const Biomatch__V1__ExpectedList *list)
{
	const char *supplier = policy_supplier(call->policy->policy, call->client.uri);

	if (!*list->owner || !strcmp(list->owner, call->client.uri))
		return true;
	return *supplier && !strcmp(supplier, policy_supplier(call->policy->policy, list->owner));
}

static int expect_find_subject(struct service_call *call, struct db_txn *txn, const char *subject,
			       bool *is_unknown, uint8_t owner[REQUESTS_OWNER_LEN])
{
	struct gallery_store *store = call->service->options.store;
	const char *gallery = call->request.galleries[0];
	struct gallery_encounter none;
	/* Not even a refused spelling may show who is enrolled. */
	int error = !policy_has_operation(call->purpose, POLICY_READ)
			    ? BM_ENOREFERENCE
			    : gallery_encounter_in(store, txn, gallery, subject, "", &none);

	*is_unknown = error == BM_ENOREFERENCE;
	if (*is_unknown)
		error = ids_check_stored(call, txn, gallery, "subject_ids", subject);
	if (!error)
		error = names_check_spelling(call, "subject_ids", subject);
	if (!error || error == BM_ENOENCOUNTER)
		error = gallery_owner(store, txn, gallery, subject, owner);
	return error;
}

/* The request's subjects in the order of their owners; the response learns who is not enrolled. */
static int expect_find_subjects(struct service_call *call, struct db_txn *txn,
				struct list_subjects *named, Biomatch__V1__ExpectResponse *out)
{
	const Biomatch__V1__ExpectRequest *request = CALL_REQUEST(call, Expect);
	const size_t n = request->n_subject_ids;

	out->not_enrolled_hidden = !policy_has_operation(call->purpose, POLICY_READ);
	named->n = 0;
	named->owners = call_alloc(call, n * sizeof(*named->owners));
	out->not_enrolled = call_alloc(call, n * sizeof(*out->not_enrolled));
	out->bad_ids = call_alloc(call, n * sizeof(*out->bad_ids));
	if (!named->owners || !out->not_enrolled || !out->bad_ids)
		return BM_ENOMEM;
	for (uint32_t i = 0; i < n; i++) {
		bool is_unknown;
		const int error = expect_find_subject(call, txn, request->subject_ids[i],
						      &is_unknown, named->owners[named->n]);

		if (error == BM_EIDPATTERN && request->skip_bad_ids && out->n_bad_ids + 1 < n) {
			call->error = (struct wire_error){0};
			out->bad_ids[out->n_bad_ids++] = i;
			continue;
		}
		if (error)
			return error;
		if (is_unknown && !out->not_enrolled_hidden)
			out->not_enrolled[out->n_not_enrolled++] = i;
		named->n++;
	}
	qsort(named->owners, named->n, sizeof(*named->owners), expect_by_owner);
	return 0;
}

static bool expect_has(const struct list_subjects *subjects, const uint8_t *owner)
{
	return bsearch(owner, subjects->owners, subjects->n, sizeof(*subjects->owners),
		       expect_by_owner);
}

static bool expect_is_dry(const struct service_call *call)
{
	return CALL_REQUEST(call, Expect)->dry_run;
}

/* Writes only what changes; the list gets its length and its revision. */
static int expect_write_subjects(struct service_call *call, struct db_txn *txn,
				 const struct list_place *place, const struct list_subjects *named,
				 bool replace, Biomatch__V1__ExpectResponse *out)
{
	struct list_subjects before;
	uint32_t kept = 0, added = 0;
	int error = list_read_subjects(call, txn, place, &before);

	for (size_t i = 0; !error && i < before.n; i++) {
		if (!replace || expect_has(named, before.owners[i]))
			kept++;
		else if (!expect_is_dry(call))
			error = list_set_subject(call->service, txn, place, before.owners[i],
						 false);
	}
	for (size_t i = 0; !error && i < named->n; i++) {
		if (expect_has(&before, named->owners[i]) ||
		    (i && !expect_by_owner(named->owners[i - 1], named->owners[i])))
			continue;
		if (kept + ++added > GALLERY_MAX_NAMED)
			error = expect_too_many(call, BM_ELIMIT);
		else if (!expect_is_dry(call))
			error = list_set_subject(call->service, txn, place, named->owners[i], true);
	}
	out->removed = (uint32_t)before.n - kept;
	out->list->subjects = kept + added;
	out->list->revision += added || kept < before.n;
	return error;
}

/* A purpose that goes by what was measured on the gallery has no such limit. */
static uint64_t expect_room(const struct service_call *call, const struct policy_purpose *purpose)
{
	if (!(purpose->operations & (1u << POLICY_IDENTIFY | 1u << POLICY_WALK)) ||
	    purpose->rehearsal || policy_goes_by_gallery(purpose) ||
	    !policy_has_gallery(purpose, call->request.galleries[0]))
		return UINT64_MAX;
	return strictness_room(call->pack, purpose->target_fpir, purpose->max_frames);
}

/* Everybody on the list counts, since they may be enrolled before it is searched. */
static int expect_warn(struct service_call *call, Biomatch__V1__ExpectResponse *out)
{
	size_t n;
	const struct policy_purpose *purposes = policy_purposes(call->policy->policy, &n);
	uint64_t least = out->list->subjects;
	char text[256] = "";

	for (size_t i = 0; i < n; i++) {
		const uint64_t room = expect_room(call, &purposes[i]);

		if (room >= least)
			continue;
		least = room;
		snprintf(text, sizeof(text),
			 "purpose %s cannot search a list of more than %" PRIu64
			 " enrolled subjects (TARGET_UNSUPPORTED); divide the list, or have its "
			 "target_fpir raised",
			 purposes[i].name, room);
	}
	out->warning = arena_strndup(&call->arena, text, strlen(text));
	return out->warning ? 0 : BM_ENOMEM;
}

static int expect_write(struct service_call *call, struct db_txn *txn,
			const struct list_place *place, const Biomatch__V1__ExpectedList *before,
			Biomatch__V1__ExpectResponse *out)
{
	const Biomatch__V1__ExpectRequest *request = CALL_REQUEST(call, Expect);
	const bool erases = request->replace && !request->n_subject_ids;
	struct list_subjects named;
	int error;

	if (before && !expect_owns(call, before))
		return call_fail(call, call_deny(call, BM_EDENIED), "name",
				 "the list belongs to another endpoint; choose another name");
	if (!before && erases)
		return call_fail(call, BM_ENOLIST, "name", NULL);
	if (!before && !request->until)
		return call_fail(call, BM_EMISSING, "until", "a new list needs its end");
	out->list->gallery = (char *)(uintptr_t)call->request.galleries[0];
	out->list->name = request->name;
	out->list->until = request->until ? request->until : before->until;
	out->list->owner = before && *before->owner ? before->owner : call->client.uri;
	out->list->revision = before ? before->revision : 1;
	error = expect_find_subjects(call, txn, &named, out);
	/* Of a list whose time is over, upkeep may not have erased everybody yet. */
	if (!error)
		error = expect_write_subjects(call, txn, place, &named, request->replace || !before,
					      out);
	if (!before)
		out->removed = 0;
	if (!error)
		error = expect_warn(call, out);
	if (error || request->dry_run)
		return error;
	error = list_write(call->service, txn, place, erases ? NULL : out->list);
	return error == BM_ELIMIT
		       ? call_failf(call, error, NULL, "a gallery has at most %d lists", LISTS_MAX)
		       : error;
}

static int expect_apply(struct service_call *call, struct db_txn *txn, struct outcome *outcome)
{
	Biomatch__V1__ExpectResponse *out =
		call_message(call, &biomatch__v1__expect_response__descriptor);
	Biomatch__V1__ExpectedList *before;
	struct list_place place;
	int error = list_find(call->service, txn, call->request.galleries[0],
			      call->request.expected_list, &place);

	if (!error)
		error = list_read(call, txn, &place, &before);
	if (error)
		return error;
	if (!out || !(out->list = call_message(call, &biomatch__v1__expected_list__descriptor)))
		return BM_ENOMEM;
	error = expect_write(call, txn, &place, before, out);
	outcome->response = &out->base;
	outcome->verdict = expect_is_dry(call) ? "DRY_RUN" : NULL;
	outcome->listed = out->list->subjects;
	return error;
}

const struct rpc expect_rpc = {
	RPC_OF(LaneService, Expect), .operation = POLICY_EXPECT, .audit = true, .shared = true,
	.prepare = expect_prepare,   .apply = expect_apply,
};

static int list_expected_prepare(struct service_call *call)
{
	return expect_allow(call, call_text(call, "purpose"), call_text(call, "gallery"));
}

static void list_expected_keep_own(const struct service_call *call,
				   Biomatch__V1__ListExpectedResponse *out)
{
	size_t n = 0;

	for (size_t i = 0; i < out->n_lists; i++) {
		if (expect_owns(call, out->lists[i]))
			out->lists[n++] = out->lists[i];
	}
	out->n_lists = n;
}

static int list_expected(struct service_call *call, struct outcome *outcome)
{
	Biomatch__V1__ListExpectedResponse *out =
		call_message(call, &biomatch__v1__list_expected_response__descriptor);
	struct db_txn txn;
	int error = out ? db_begin_read(call->service->options.db, &txn) : BM_ENOMEM;

	if (error)
		return error;
	error = lists_of(call, &txn, call->request.galleries[0], NULL, &out->lists, &out->n_lists);
	db_abort(&txn);
	if (!error)
		list_expected_keep_own(call, out);
	outcome->response = &out->base;
	outcome->listed = out->n_lists;
	return error;
}

const struct rpc list_expected_rpc = {
	RPC_OF(LaneService, ListExpected), .operation = POLICY_EXPECT, .audit = true,
	.prepare = list_expected_prepare,  .read = list_expected,
};
