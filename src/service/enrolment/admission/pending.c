#include "pending.h"

#include <stdio.h>

#include "base/clock.h"
#include "checks.h"
#include "encounter_facts.h"
#include "service/core/audit_entry.h"
#include "service/core/items.h"
#include "service/core/marks.h"
#include "service/core/times.h"

/*
 * Returns a checksum of the source's faces, so that a verdict can detect a change since the case
 * was opened.
 */
static uint64_t pending_source_sum(const struct admission *write)
{
	uint64_t sum = 0;

	for (size_t i = 0; i < write->from.n; i++) {
		const struct gallery_encounter *e = &write->from.encounters[i];
		const uint64_t both[] = {bytes_checksum(e->id, strlen(e->id)),
					 (uint64_t)e->enrolled_ms};

		sum += further_is_written(write, e) ? bytes_checksum(both, sizeof(both)) : 0;
	}
	return sum;
}

static int pending_describe(struct service_call *call, Biomatch__V1__Case *message)
{
	struct admission *write = call->admission;
	const int error = earlier_make_digests(call);

	message->write = call_message(call, &biomatch__v1__case_write__descriptor);
	if (error || !message->write)
		return error ?: BM_ENOMEM;
	message->endpoint = (char *)(uintptr_t)write->endpoint;
	message->face = write->face;
	if (write->kind == WRITE_KIND(MOVE) && message->reason)
		message->moved_encounter_id = write->encounter.id;
	message->write->kind = write->kind;
	message->write->state = WRITE_STATE(WAITING);
	message->write->gallery = write->gallery;
	message->write->encounter_id = write->encounter.id;
	message->write->is_stored_face = !write->probe;
	message->write->digest = write->asked;
	return 0;
}

int pending_keep(struct service_call *call, Biomatch__V1__Case *message,
		 Biomatch__Node__V1__PendingWrite **out)
{
	struct admission *write = call->admission;
	Biomatch__Node__V1__PendingWrite *kept = *out =
		call_message(call, &biomatch__node__v1__pending_write__descriptor);
	const int error = kept ? pending_describe(call, message) : BM_ENOMEM;

	if (error)
		return error;
	kept->method = (char *)(uintptr_t)write->method;
	kept->outcome = (char *)(uintptr_t)(write->verdict ?: "");
	kept->source_sum = pending_source_sum(write);
	kept->asks_search = write->asks_search;
	kept->skips_known = write->skips_known;
	kept->is_undated = write->is_undated;
	kept->encounter_type = write->encounter.type;
	kept->site = write->encounter.site;
	kept->captured_ms = write->encounter.captured_ms;
	kept->expires_ms = write->encounter.expires_ms;
	kept->inactive = write->encounter.inactive;
	kept->galleries = write->galleries;
	kept->n_galleries = write->n_galleries;
	kept->other_galleries = write->others;
	kept->n_other_galleries = write->n_others;
	return write->probe ? remembered_views(call, write->probe, &kept->views, &kept->n_views)
			    : 0;
}

/* A move or a merge has its source as the case's only candidate. */
char *pending_source(const Biomatch__V1__Case *message)
{
	const Biomatch__V1__WriteKind kind = message->write->kind;

	if (kind == WRITE_KIND(ENROL))
		return NULL;
	return (kind == WRITE_KIND(MOVE) || kind == WRITE_KIND(MERGE)) && message->n_candidates
		       ? message->candidates[0]
		       : message->subject_id;
}

static void pending_restate(const Biomatch__V1__Case *message,
			    const Biomatch__Node__V1__PendingWrite *kept, struct admission *out)
{
	struct gallery_encounter *facts = &out->encounter;

	*out = (struct admission){.kind = message->write->kind,
				  .gallery = message->write->gallery,
				  .subject = message->subject_id,
				  .source = pending_source(message),
				  .encounter = {.captured_ms = kept->captured_ms,
						.expires_ms = kept->expires_ms,
						.inactive = kept->inactive},
				  .asks_search = kept->asks_search,
				  .skips_known = kept->skips_known,
				  .is_undated = kept->is_undated,
				  .galleries = kept->galleries,
				  .n_galleries = kept->n_galleries,
				  .others = kept->other_galleries,
				  .n_others = kept->n_other_galleries,
				  .verdict = *kept->outcome ? kept->outcome : NULL,
				  .endpoint = message->endpoint,
				  .method = kept->method,
				  .face = message->face,
				  .asked = message->write->digest};
	snprintf(facts->id, sizeof(facts->id), "%s", message->write->encounter_id);
	snprintf(facts->type, sizeof(facts->type), "%s", kept->encounter_type);
	snprintf(facts->site, sizeof(facts->site), "%s", kept->site);
}

/* The policy in force has to allow the write, too. */
static int pending_allow(const struct service_call *call, const char *purpose,
			 struct admission *write)
{
	const enum policy_operation operation = write->source ? POLICY_UPDATE : POLICY_ENROL;
	int error = write->n_galleries < CALL_MAX_GALLERIES && *write->method ? 0 : BM_ECORRUPT;

	for (size_t i = 0; !error && i <= write->n_galleries; i++)
		error = policy_decide(call->policy->policy, write->endpoint, purpose, operation,
				      i ? write->galleries[i - 1] : write->gallery,
				      &write->purpose);
	return !error && write->asks_search && !write->purpose->max_candidates ? BM_EDENIED : error;
}

static int pending_load_face(struct service_call *call, struct db_txn *txn, const char *id,
			     const Biomatch__Node__V1__PendingWrite *kept, struct pending *out)
{
	const struct pack *staged = call->service->options.staged;
	char name[ITEM_NAME_LEN];
	struct model_view view;
	int error = remembered_view(call, kept->views, kept->n_views, call->pack, &view);

	out->write.probe = &out->probe;
	out->probe.embedding = view.embedding;
	out->probe.recognisability = view.recognisability;
	if (!error && staged != call->pack)
		error = remembered_view(call, kept->views, kept->n_views, staged,
					&out->probe.second);
	snprintf(name, sizeof(name), REMEMBERED_CASE_PREFIX "%s" PENDING_PICTURE, id);
	if (!error)
		error = gallery_item(call->service->options.store, txn, name, &call->arena,
				     &out->write.picture);
	/* A model that has come since the case was opened reads the kept picture. */
	call->needs_worker = out->write.picture.len &&
			     (!view.embedding || (!out->probe.second.pack &&
						  atomic_load(&call->service->packs.both_decide)));
	return error == BM_ECORRUPT ? txn->error : error;
}

int pending_load(struct service_call *call, struct db_txn *txn, const Biomatch__V1__Case *message,
		 struct pending *out)
{
	Biomatch__Node__V1__RememberedFace *face;
	int error = remembered_read(call, txn, REMEMBERED_CASE_PREFIX, message->case_id, &face);

	*out = (struct pending){.obstacle = BM_ECASELATE};
	if (error || !face || !face->write)
		return error;
	pending_restate(message, face->write, &out->write);
	out->source_sum = face->write->source_sum;
	out->obstacle = pending_allow(call, message->opened_for, &out->write);
	if (out->obstacle)
		return 0;
	if (!message->write->is_stored_face || !out->write.source)
		error = pending_load_face(call, txn, message->case_id, face->write, out);
	return error ?: admission_prepare(call, &out->write);
}

/* Adds the views that the case lacks. The write can do without that of a second model. */
static int pending_read_picture(struct service_call *call, struct faceworker *worker,
				struct pending *pending)
{
	struct face_report *report = call_alloc(call, sizeof(*report));
	struct probe *probe = &pending->probe;
	struct probe kept = {.picture = pending->write.picture, .report = report};
	int error = report ? probe_look(call, worker, &kept, report) : BM_ENOMEM;

	if (error && probe->embedding) {
		call->error = (struct wire_error){0};
		return 0;
	}
	if (error || report->finding)
		return error;
	if (!probe->embedding) {
		probe->embedding = report->embedding;
		probe->recognisability = report->recognisability;
	}
	error = probe_add_second(call, &kept);
	probe->second = kept.second;
	return error;
}

int pending_face(struct service_call *call, struct faceworker *worker, struct pending *pending)
{
	const struct probe *probe = &pending->probe;
	const int error = call->needs_worker ? pending_read_picture(call, worker, pending) : 0;

	if (error)
		return error;
	if (pending->write.probe && !probe->embedding)
		pending->obstacle = BM_EMODEL;
	return pending->obstacle ? 0 : admission_face(call, worker);
}

/*
 * Replaces the officer's request by the original one, so that the write's audit entry describes the
 * write.
 */
static void pending_enter(struct service_call *call, const Biomatch__V1__Case *decided)
{
	const struct admission *write = call->admission;
	struct call_request *request = &call->request;

	call->purpose = write->purpose;
	call->outcome = (struct outcome){0};
	request->purpose = decided->opened_for;
	request->input = (struct bytes){0};
	request->galleries[0] = write->gallery;
	request->n_galleries = 1;
	for (size_t i = 0; i < write->n_galleries; i++) {
		if (strcmp(write->galleries[i], write->gallery) != 0)
			request->galleries[request->n_galleries++] = write->galleries[i];
	}
	request->subject = write->source ?: write->subject;
	request->encounter = *write->encounter.id ? write->encounter.id : NULL;
	request->subjects = (const char *const *)&write->subject;
	request->n_subjects = write->source && write->kind != WRITE_KIND(UPDATE);
}

/* A source that was erased, or has other pictures now, is not what the officers were asked about.
 */
static int pending_check_source(struct service_call *call, struct db_txn *txn,
				const struct pending *pending)
{
	struct admission *write = call->admission;
	const bool is_moved = write->kind == WRITE_KIND(MOVE) || write->kind == WRITE_KIND(MERGE);
	const int error = further_load(call, txn, write->gallery, write->source, &write->from);
	const struct gallery_encounter *stored =
		error ? NULL : gallery_faces_find(&write->from, write->encounter.id);

	if (error || pending_source_sum(write) != pending->source_sum ||
	    (is_moved && !strcmp(write->source, write->subject)))
		return error ?: BM_ENOENCOUNTER;
	if (!stored || write->probe || write->kind != WRITE_KIND(UPDATE))
		return 0;
	write->encounter.enrolled_ms = stored->enrolled_ms;
	write->encounter.recognisability = stored->recognisability;
	return stored->expires_ms > clock_wall_ms() ? 0 : BM_EEXPIRED;
}

static int pending_admit(struct service_call *call, struct db_txn *parent,
			 const struct pending *pending, int64_t now_ms)
{
	struct admission *write = call->admission;
	struct db_txn txn;
	int error = write->source ? pending_check_source(call, parent, pending) : 0;

	if (!error && write->probe) {
		write->encounter.enrolled_ms = now_ms;
		if (write->is_undated)
			write->encounter.captured_ms = now_ms;
		if (encounter_facts_limit(call, &write->targets->rules, now_ms, &write->encounter))
			error = BM_EEXPIRED;
	}
	if (!error)
		error = db_begin_nested(parent, &txn);
	if (error)
		return error;
	error = admission_apply(call, &txn, 0) ?: db_commit(&txn);
	db_abort(&txn);
	return error;
}

/*
 * Returns whether a retry cannot help. BM_EMODEL is not final: the call restarts with the new
 * model.
 */
static bool pending_is_final(int error)
{
	const enum grpc_status status = bm_error_grpc(error);

	return error != BM_EMODEL &&
	       (status == GRPC_NOT_FOUND || status == GRPC_ALREADY_EXISTS ||
		status == GRPC_FAILED_PRECONDITION || status == GRPC_INVALID_ARGUMENT ||
		status == GRPC_PERMISSION_DENIED);
}

/* Opens the next case, if the write needs one, and leaves the write's entry. */
static int pending_record(struct service_call *call, struct db_txn *txn, int refusal)
{
	const struct outcome_change *next = call->outcome.change;
	int error = next ? next->apply(call, txn, next) : 0;

	if (refusal)
		call->outcome = (struct outcome){.verdict = "REFUSED", .reason = refusal};
	if (!error)
		error = audit_entry_make(call);
	if (error)
		return error;
	call->entry->endpoint = (char *)(uintptr_t)call->admission->endpoint;
	call->entry->operation = (char *)(uintptr_t)(call->admission->method + 1);
	return audit_entry_append(call, txn)
		       ?: marks_note_entry(call->service, txn, call->entry, false);
}

static int pending_resume(struct service_call *call, struct db_txn *txn, struct pending *pending,
			  Biomatch__V1__CaseWrite *out)
{
	struct admission_result *result = &pending->write.result;
	const int64_t now_ms = clock_wall_ms();
	const int refusal = pending_admit(call, txn, pending, now_ms);

	if (refusal && !pending_is_final(refusal))
		return refusal;
	if (!refusal) {
		out->state = WRITE_STATE(APPLIED);
		out->encounter_id = result->encounter ?: out->encounter_id;
		out->encounters = result->encounters;
		out->applied_at = time_to_wire(call, now_ms);
		return out->applied_at ? pending_record(call, txn, 0) : BM_ENOMEM;
	}
	result->encounter = NULL;
	if (call->outcome.change) {
		out->state = WRITE_STATE(REFERRED);
		out->next_case_id = result->case_id;
	} else {
		out->cause = (char *)(uintptr_t)bm_error_reason(refusal);
	}
	return pending_record(call, txn, refusal);
}

int pending_apply(struct service_call *call, struct db_txn *txn, struct pending *pending,
		  Biomatch__V1__Case *decided)
{
	const struct policy_purpose *purpose = call->purpose;
	const struct call_request request = call->request;
	const struct outcome outcome = call->outcome;
	int error;

	decided->write->state = WRITE_STATE(DROPPED);
	if (pending->obstacle) {
		decided->write->cause = (char *)(uintptr_t)bm_error_reason(pending->obstacle);
		return 0;
	}
	if (!call->admission || strcmp(pending->write.subject, decided->subject_id) != 0)
		return call_fail(call, BM_EBUSY, NULL, "the case has changed meanwhile; try again");
	pending->write.source = pending_source(decided);
	pending_enter(call, decided);
	error = pending_resume(call, txn, pending, decided->write);
	call->purpose = purpose;
	call->request = request;
	call->outcome = outcome;
	return error;
}
