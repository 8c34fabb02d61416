/*
 * Worn references: who should get a new one. The item "renewal/GALLERY/SUBJECT" is a Renewal, and
 * belongs to its subject. No reference is changed here.
 *
 * Page: docs/decisions.md#worn-references
 * Tests: e2e/renewals_test
 */
#include <inttypes.h>
#include <stdio.h>

#include "base/clock.h"
#include "biomatch/v1/admin_service.pb-c.h"
#include "service/core/audit_entry.h"
#include "service/core/backlog.h"
#include "service/core/feature.h"
#include "service/core/items.h"
#include "service/matching/decide/claim.h"
#include "service/matching/standing/history.h"
#include "store/db/db.h"
#include "store/gallery/faces.h"
#include "watch/metrics/metrics.h"

#define RENEWALS_PAGE 1000
/* This holds the encounters of one subject, with their templates. */
#define RENEWAL_MEMORY ((size_t)1 << 20)

struct renewal_note {
	char gallery[GALLERY_NAME_MAX + 1];
	struct gallery_candidate matched; /* after a verdict, it has only the subject */
	int64_t noted_ms;
};

/* Of a subject's item; without a subject, what those of the gallery begin with. */
static int renewal_name(const struct service *service, struct db_txn *txn, const char *gallery,
			const char *subject, uint8_t owner[REQUESTS_OWNER_LEN],
			char name[ITEM_NAME_LEN])
{
	int error = gallery_owner(service->options.store, txn, gallery, subject, owner);

	if (error)
		return error;
	name += snprintf(name, ITEM_NAME_LEN, "renewal/%08" PRIx32 "/", bytes_get_be32(owner));
	if (subject)
		bytes_to_hex(owner + sizeof(uint32_t), ITEM_KEY_BYTES, name);
	return 0;
}

static void renewals_note(struct service_call *call, const struct claim *claim)
{
	struct renewal_note note = {.noted_ms = clock_wall_ms()};

	if (!claim_wants_renewal(claim))
		return;
	metrics_add(call->service->options.metrics, METRICS_RENEWALS, &call->purpose->name, 1);
	if (!call->purpose->renewals || writer_may_change(call->service->options.writer))
		return;
	strcpy(note.gallery, claim->gallery.name);
	note.matched = claim->best;
	/* Where many are noted already, the subject's next passage notes it again. */
	backlog_add(call->service->renewals, &note);
	bytes_wipe(&note, sizeof(note));
}

/* Returns whether the face that the officer saw has failed in a good picture. */
static bool renewal_face_has_changed(const Biomatch__V1__Case *decided)
{
	for (size_t i = 0; i < decided->n_captures; i++) {
		const Biomatch__V1__CaseCapture *capture = decided->captures[i];

		if (capture->decision == BIOMATCH__V1__DECISION__DECISION_NO_MATCH ||
		    capture->reason == BIOMATCH__V1__REASON__REASON_UNCERTAIN)
			return true;
		if (capture->face_differs ||
		    capture->band >= BIOMATCH__V1__SCORE_BAND__SCORE_BAND_ABOVE)
			break;
	}
	return false;
}

static void renewals_note_verdict(struct service_call *call, const Biomatch__V1__Case *decided)
{
	const struct policy_purpose *purpose =
		policy_find(call->policy->policy, decided->opened_for);
	struct renewal_note note = {.noted_ms = case_latest_ms(decided)};

	if (!purpose || !purpose->renewals || decided->finding != FINDING(SAME) ||
	    !renewal_face_has_changed(decided))
		return;
	snprintf(note.gallery, sizeof(note.gallery), "%s", decided->gallery);
	snprintf(note.matched.subject, sizeof(note.matched.subject), "%s", decided->subject_id);
	backlog_add(call->service->renewals, &note);
	bytes_wipe(&note, sizeof(note));
}

/* No reference has matched, so the note is about the newest one that the gate could use. */
static void renewal_choose_reference(const struct gallery_faces *has, struct renewal_note *note)
{
	const struct gallery_encounter *newest = NULL;

	for (size_t i = 0; i < has->n; i++) {
		const struct gallery_encounter *one = &has->encounters[i];

		if (!one->inactive && one->enrolled_ms <= note->noted_ms &&
		    (!newest || gallery_is_newer(one, newest)))
			newest = one;
	}
	if (!newest)
		return;
	strcpy(note->matched.encounter, newest->id);
	note->matched.captured_ms = newest->captured_ms;
}

static int renewal_put(struct service *service, struct db_txn *txn, const struct renewal_note *note,
		       const uint8_t *owner, const char *name)
{
	Google__Protobuf__Timestamp captured = GOOGLE__PROTOBUF__TIMESTAMP__INIT, noted = captured;
	Biomatch__V1__Renewal renewal = BIOMATCH__V1__RENEWAL__INIT;
	int error;

	wire_set_time(&captured, note->matched.captured_ms);
	wire_set_time(&noted, note->noted_ms);
	renewal.subject_id = (char *)(uintptr_t)note->matched.subject;
	renewal.encounter_id = (char *)(uintptr_t)note->matched.encounter;
	renewal.captured_at = &captured;
	renewal.noted_at = &noted;
	error = items_put_message(service, txn, name, owner, 1, &renewal.base);
	return error ? error
		     : audit_entry_leave(service, txn, "renewal", note->gallery,
					 note->matched.subject,
					 (Biomatch__V1__AuditEntry)BIOMATCH__V1__AUDIT_ENTRY__INIT);
}

/* Since the match, the encounter may have been erased, or the gate may have enrolled a new one. */
static bool renewal_is_wanted(const struct renewal_note *note, const struct gallery_faces *has)
{
	for (size_t i = 0; i < has->n; i++) {
		if (has->encounters[i].enrolled_ms > note->noted_ms &&
		    has->encounters[i].captured_ms >= note->matched.captured_ms)
			return false;
	}
	return gallery_faces_find(has, note->matched.encounter);
}

static int renewal_store(struct service *service, struct db_txn *txn, struct renewal_note *note)
{
	uint8_t owner[REQUESTS_OWNER_LEN];
	struct gallery_faces has;
	char name[ITEM_NAME_LEN];
	struct arena arena;
	bool is_wanted;
	int error;

	arena_init(&arena, RENEWAL_MEMORY);
	error = gallery_faces(service->options.store, txn, note->gallery, note->matched.subject,
			      &arena, &has);
	if (!error && !*note->matched.encounter)
		renewal_choose_reference(&has, note);
	is_wanted = !error && renewal_is_wanted(note, &has);
	arena_deinit(&arena);
	if (!is_wanted)
		return error == BM_ENOGALLERY ? 0 : error;
	error = renewal_name(service, txn, note->gallery, note->matched.subject, owner, name);
	return error || items_have(txn, name) ? error
					      : renewal_put(service, txn, note, owner, name);
}

static int renewal_write(struct service *service, struct db_txn *txn, const void *data)
{
	struct renewal_note note = *(const struct renewal_note *)data;
	const int error = renewal_store(service, txn, &note);

	bytes_wipe(&note, sizeof(note));
	return error;
}

static int renewal_read(struct service_call *call, struct db_txn *txn, const char *name,
			Biomatch__V1__Renewal **out)
{
	ProtobufCMessage *message;
	int error = items_get(call->service, txn, name, &biomatch__v1__renewal__descriptor,
			      &call->arena, &message);

	*out = (Biomatch__V1__Renewal *)message;
	return error;
}

static int renewals_forget(struct service_call *call, struct db_txn *txn,
			   const struct gallery_change *made, const char *encounter,
			   const struct probe *probe)
{
	uint8_t owner[REQUESTS_OWNER_LEN];
	char name[ITEM_NAME_LEN];
	Biomatch__V1__Renewal *noted = NULL;
	int64_t worn_ms;
	int error = renewal_name(call->service, txn, made->gallery, made->subject, owner, name);

	(void)encounter;
	(void)probe;
	if (error)
		return error;
	error = renewal_read(call, txn, name, &noted);
	if (error == BM_ECORRUPT)
		return items_remove(call->service, txn, name);
	if (error || !noted)
		return error;
	/* A picture that is older still renews nothing. */
	if (noted->captured_at && !wire_time_ms(noted->captured_at, &worn_ms) &&
	    made->encounter.captured_ms < worn_ms)
		return 0;
	return items_remove(call->service, txn, name);
}

static int list_renewals_prepare(struct service_call *call)
{
	const Biomatch__V1__ListRenewalsRequest *request = CALL_REQUEST(call, ListRenewals);
	int error = call_check_text(call, "gallery", request->gallery, 1, GALLERY_NAME_MAX);

	if (!error && *request->page_token && strlen(request->page_token) != 2 * ITEM_KEY_BYTES)
		error = call_fail(call, BM_EINVAL, "page_token", "no response returned this token");
	return error ? error : call_allow(call, request->purpose, request->gallery);
}

static int list_renewals_fill(struct service_call *call, struct db_txn *txn,
			      Biomatch__V1__ListRenewalsResponse *out)
{
	const Biomatch__V1__ListRenewalsRequest *request = CALL_REQUEST(call, ListRenewals);
	char prefix[ITEM_NAME_LEN], *name = call_alloc(call, ITEM_NAME_LEN);
	uint8_t owner[REQUESTS_OWNER_LEN];
	int error = renewal_name(call->service, txn, request->gallery, NULL, owner, prefix);

	out->renewals = call_alloc(call, RENEWALS_PAGE * sizeof(*out->renewals));
	if (error || !name || !out->renewals)
		return error ? error : BM_ENOMEM;
	strcpy(stpcpy(name, prefix), request->page_token);
	while (!error && out->n_renewals < RENEWALS_PAGE && items_next(txn, prefix, name)) {
		error = renewal_read(call, txn, name, &out->renewals[out->n_renewals]);
		out->n_renewals += !error;
		/* A damaged note is counted where it is read. */
		if (error == BM_ECORRUPT)
			error = txn->error;
	}
	if (out->n_renewals == RENEWALS_PAGE)
		out->next_page_token = name + strlen(prefix);
	return error ? error : txn->error;
}

static int list_renewals(struct service_call *call, struct outcome *outcome)
{
	Biomatch__V1__ListRenewalsResponse *out =
		call_message(call, &biomatch__v1__list_renewals_response__descriptor);
	struct db_txn txn;
	int error = out ? db_begin_read(call->service->options.db, &txn) : BM_ENOMEM;

	if (error)
		return error;
	error = list_renewals_fill(call, &txn, out);
	db_abort(&txn);
	outcome->response = &out->base;
	outcome->listed = out->n_renewals;
	return error;
}

static const struct rpc list_renewals_rpc = {
	RPC_OF(EnrolmentService, ListRenewals), .operation = POLICY_LIST, .audit = true,
	.prepare = list_renewals_prepare,       .read = list_renewals,
};

static const struct rpc *const rpcs[] = {&list_renewals_rpc, NULL};

static int renewals_open(struct service *service)
{
	service->renewals = backlog_new(sizeof(struct renewal_note));
	return service->renewals ? 0 : BM_ENOMEM;
}

static void renewals_close(struct service *service)
{
	backlog_free(service->renewals);
}

static uint64_t renewals_count_notes(void *ctx, struct db_txn *txn)
{
	(void)txn;
	return backlog_count(((struct service *)ctx)->renewals);
}

static int renewals_write_notes(struct job_step *step)
{
	return backlog_write(((struct service *)step->ctx)->renewals, step, renewal_write);
}

static void renewals_notes_written(void *ctx, int error)
{
	backlog_written(((struct service *)ctx)->renewals, error);
}

static const struct job renewals_job = {
	.name = "renewals",
	.place = JOB_SHARED,
	.backlog = renewals_count_notes,
	.step = renewals_write_notes,
	.done = renewals_notes_written,
};

const struct feature renewals_feature = {
	.rpcs = rpcs,
	.jobs = FEATURE_JOBS(&renewals_job),
	.open = renewals_open,
	.close = renewals_close,
	.case_decided = renewals_note_verdict,
	.claim_settled = renewals_note,
	.reference_stored = renewals_forget,
};
