/*
 * RepeatErasures: erases what lost.h has marked. The response is not remembered under a request id,
 * because it names subjects, and a repetition finds nothing more to erase.
 */
#include "base/clock.h"
#include "lost.h"
#include "service/core/audit_entry.h"
#include "service/core/times.h"

static int repeat_prepare(struct service_call *call)
{
	const int error = call_allow(call, call_text(call, "purpose"), NULL);

	return error ? error : lost_parse(call, call->state);
}

static int repeat_read(struct service_call *call, struct outcome *outcome)
{
	struct gallery_snapshot *snapshot;
	int error = gallery_snapshot_open(call->service->options.store, &snapshot);

	(void)outcome;
	if (error)
		return error;
	error = lost_load(call->state, snapshot);
	gallery_snapshot_close(snapshot);
	return error ? error : lost_play(call->state);
}

/* Returns an entry that names the caller and the lost entry. */
static Biomatch__V1__AuditEntry repeat_entry(const struct service_call *call,
					     const struct lost_event *event)
{
	Biomatch__V1__AuditEntry entry = BIOMATCH__V1__AUDIT_ENTRY__INIT;

	entry.endpoint = call->client.uri;
	entry.purpose = (char *)(uintptr_t)call->request.purpose;
	entry.inputs = &event->entry->receipt->hash;
	entry.n_inputs = 1;
	return entry;
}

static int repeat_leave_erasure(const struct service_call *call, struct db_txn *txn,
				const struct lost_event *event, const struct gallery_change *change)
{
	const struct service *service = call->service;
	Google__Protobuf__Timestamp final = GOOGLE__PROTOBUF__TIMESTAMP__INIT;
	Biomatch__V1__AuditEntry entry = repeat_entry(call, event);
	uint8_t name[KEYS_PSEUDONYM_LEN];
	int error = 0;

	if (*change->encounter.id) {
		error = audit_pseudonym(service->options.keys, change->gallery, change->subject,
					change->encounter.id, name);
		entry.encounter = (ProtobufCBinaryData){sizeof(name), name};
		entry.erased = 1;
	}
	wire_set_time(&final, change->now_ms + service->options.final_ms);
	entry.final_at = service->options.final_ms ? &final : NULL;
	return error ? error
		     : audit_entry_leave(service, txn, AUDIT_ERASURE, change->gallery,
					 change->subject, entry);
}

/* A change that is refused, or only tried, is undone alone. */
static int repeat_change(const struct service_call *call, struct db_txn *txn,
			 const struct lost_event *event, struct gallery_change *change)
{
	const Biomatch__V1__RepeatErasuresRequest *request = (const void *)call->request.message;
	struct gallery_outcome made;
	struct db_txn nested;
	int error = db_begin_nested(txn, &nested);

	if (error)
		return error;
	change->now_ms = clock_wall_ms();
	error = gallery_apply(call->service->options.store, &nested, change, &made);
	if (!error)
		error = repeat_leave_erasure(call, &nested, event, change);
	if (!error && !request->dry_run)
		error = db_commit(&nested);
	db_abort(&nested);
	return error;
}

/*
 * Erases an encounter, or with NULL the cases of a subject that has none. The subject may have been
 * enrolled anew since it was read; then it stays.
 */
static int repeat_erase(const struct service_call *call, struct db_txn *txn,
			struct lost_person *person, const struct lost_encounter *one,
			uint32_t *erased)
{
	const struct lost_event *event = one ? one->erased_by : person->erased_by;
	struct gallery_change change = {.kind = one ? GALLERY_DELETE_ENCOUNTER
						    : GALLERY_DELETE_SUBJECT,
					.gallery = person->gallery,
					.subject = person->id};
	struct gallery_encounter now;
	int error;

	strcpy(change.encounter.id, one ? one->facts->id : "");
	error = gallery_encounter_in(call->service->options.store, txn, person->gallery, person->id,
				     change.encounter.id, &now);
	if (one ? !error && now.enrolled_ms == one->facts->enrolled_ms : error == BM_ENOREFERENCE) {
		error = repeat_change(call, txn, event, &change);
		*erased += !error;
	}
	if (error == BM_EHELD || error == BM_ECORRUPT)
		person->tasks[error == BM_EHELD ? LOST_TASK(HELD) : LOST_TASK(DAMAGED)] = event;
	else if (error != BM_ENOGALLERY && error != BM_ENOREFERENCE && error != BM_ENOENCOUNTER)
		return error;
	return txn->error;
}

/* The audit log has an entry for each subject whose id is revealed. */
static int repeat_add_task(struct service_call *call, struct db_txn *txn,
			   struct lost_person *person, Biomatch__V1__RecoveryTaskKind kind,
			   Biomatch__V1__RepeatErasuresResponse *out)
{
	Biomatch__V1__RecoveryTask *task =
		call_message(call, &biomatch__v1__recovery_task__descriptor);

	if (!task)
		return BM_ENOMEM;
	out->tasks[out->n_tasks++] = task;
	task->kind = kind;
	task->entry = person->tasks[kind]->entry->receipt->sequence;
	task->gallery = person->gallery;
	task->pseudonym = (ProtobufCBinaryData){KEYS_PSEUDONYM_LEN, person->pseudonym};
	if (!person->id || !(call->purpose->operations & (1u << POLICY_READ | 1u << POLICY_HOLD)))
		return 0;
	task->subject_id = person->id;
	return audit_entry_leave(call->service, txn, call->rpc->path + 1, person->gallery,
				 person->id, repeat_entry(call, person->tasks[kind]));
}

static int repeat_for_person(struct service_call *call, struct db_txn *txn,
			     struct lost_person *person, Biomatch__V1__RepeatErasuresResponse *out)
{
	const struct lost *lost = call->state;
	uint32_t cases = 0, encounters = 0;
	int error = person->erased_by ? repeat_erase(call, txn, person, NULL, &cases) : 0;

	for (const struct lost_encounter *one = lost->encounters; !error && one; one = one->next) {
		if (one->home == person && one->erased_by)
			error = repeat_erase(call, txn, person, one, &encounters);
	}
	out->encounters += encounters;
	out->subjects += cases || encounters;
	for (unsigned kind = 0; !error && kind < LOST_TASK_KINDS; kind++) {
		if (person->tasks[kind])
			error = repeat_add_task(call, txn, person,
						(Biomatch__V1__RecoveryTaskKind)kind, out);
	}
	return error;
}

static int repeat_for_gallery(struct service_call *call, struct db_txn *txn,
			      const struct lost_event *event,
			      Biomatch__V1__RepeatErasuresResponse *out)
{
	const Biomatch__V1__RepeatErasuresRequest *request = (const void *)call->request.message;
	struct gallery_change change = {.kind = GALLERY_DROP,
					.gallery = event->entry->galleries[0]};
	Biomatch__V1__RecoveryTask *task;
	struct gallery_info gallery;
	int error = gallery_find_in(txn, change.gallery, &gallery);

	if (error || gallery.created_ms > event->latest_ms)
		return error == BM_ENOGALLERY ? 0 : error;
	/* A dry run has left the subjects in it. */
	error = request->dry_run ? 0 : repeat_change(call, txn, event, &change);
	out->galleries += !error;
	if (error != BM_ENOTEMPTY && error != BM_EHELD)
		return error;
	out->tasks[out->n_tasks++] = task =
		call_message(call, &biomatch__v1__recovery_task__descriptor);
	if (!task)
		return BM_ENOMEM;
	task->kind = error == BM_EHELD ? LOST_TASK(HELD) : LOST_TASK(UNCLEAR);
	task->entry = event->entry->receipt->sequence;
	task->gallery = event->entry->galleries[0];
	return 0;
}

static int repeat_apply(struct service_call *call, struct db_txn *txn, struct outcome *outcome)
{
	const Biomatch__V1__RepeatErasuresRequest *request = (const void *)call->request.message;
	Biomatch__V1__RepeatErasuresResponse *out =
		call_message(call, &biomatch__v1__repeat_erasures_response__descriptor);
	const struct lost *lost = call->state;
	int error = 0;

	if (!out)
		return BM_ENOMEM;
	out->tasks = call_alloc(call, (lost->n_people * LOST_TASK_KINDS + lost->n_events) *
					      sizeof(*out->tasks));
	if (!out->tasks)
		return BM_ENOMEM;
	for (struct lost_person *person = lost->people; !error && person; person = person->next)
		error = repeat_for_person(call, txn, person, out);
	for (size_t i = 0; !error && !lost->people && i < lost->n_events; i++)
		error = lost->events[i].is_lost
				? repeat_for_gallery(call, txn, &lost->events[i], out)
				: 0;
	outcome->response = &out->base;
	outcome->verdict = request->dry_run ? "DRY_RUN" : NULL;
	outcome->listed = out->n_tasks;
	return error;
}

const struct rpc repeat_erasures_rpc = {
	.path = "/biomatch.v1.RecoveryService/RepeatErasures",
	.operation = POLICY_ADMIN,
	.request = &biomatch__v1__repeat_erasures_request__descriptor,
	.audit = true,
	.shared = true,
	.state_size = sizeof(struct lost),
	.prepare = repeat_prepare,
	.read = repeat_read,
	.apply = repeat_apply,
};
