/*
 * RepeatErasures: erases, protects and holds what lost.h has marked. The response is not remembered
 * under a request id, because it names subjects, and a repetition finds nothing more to do.
 */
#include "base/clock.h"
#include "lost.h"
#include "service/access/revocations/stored_lists.h"
#include "service/core/audit_entry.h"
#include "service/core/marks.h"
#include "service/core/times.h"
#include "service/enrolment/admission/admission.h"
#include "service/matching/standing/referrals.h"
#include "store/audit/fork.h"

static int repeat_prepare(struct service_call *call)
{
	const Biomatch__V1__RepeatErasuresRequest *request = CALL_REQUEST(call, RepeatErasures);
	int error = call_allow(call, call_text(call, "purpose"), NULL);

	/* If no administrator may delete, one of them still has to be able to open the gates. */
	if (!error && request->end != BIOMATCH__V1__REPLAY_END__REPLAY_END_DECLARED)
		error = recovery_allow(call, NULL);
	return error ? error : lost_parse(call, call->state);
}

static int repeat_read(struct service_call *call, struct outcome *outcome)
{
	const Biomatch__V1__RepeatErasuresRequest *request = CALL_REQUEST(call, RepeatErasures);
	struct gallery_snapshot *snapshot;
	struct lost *lost = call->state;
	int error;

	(void)outcome;
	error = gallery_snapshot_open(call->service->options.store, &snapshot);
	if (error)
		return error;
	/* Damage only shortens this count. It must not keep the gates closed. */
	if (request->end)
		lost->expired = gallery_count_expired_encounters(gallery_snapshot_txn(snapshot),
								 clock_earliest_ms());
	error = lost_load(lost, snapshot);
	if (!error)
		error = lost_play(lost);
	if (!error)
		error = lost_weigh(lost, gallery_snapshot_txn(snapshot));
	gallery_snapshot_close(snapshot);
	return error;
}

static int repeat_leave_entry(const struct service_call *call, struct db_txn *txn,
			      const struct lost_event *event, const struct gallery_change *change,
			      uint32_t encounters_left)
{
	const struct service *service = call->service;
	Google__Protobuf__Timestamp final = GOOGLE__PROTOBUF__TIMESTAMP__INIT;
	Biomatch__V1__AuditEntry entry = lost_entry_of(call, event);
	Biomatch__V1__AuditReplay replay = BIOMATCH__V1__AUDIT_REPLAY__INIT;
	const bool erases = event->entry->action != LOST_ACTION(DEACTIVATE);
	char *expired = (char *)(uintptr_t)bm_error_reason(BM_EEXPIRED);
	uint8_t name[KEYS_PSEUDONYM_LEN];
	int error = 0;

	entry.reasons = &expired;
	entry.n_reasons = event->entry->has_expired;
	if (*change->encounter.id) {
		error = audit_pseudonym(service->options.keys, change->gallery, change->subject,
					change->encounter.id, name);
		entry.encounter = (ProtobufCBinaryData){sizeof(name), name};
		entry.erased = erases;
	}
	replay.subject_stays = erases && (event->entry->subject_stays || encounters_left);
	entry.replay = replay.subject_stays ? &replay : NULL;
	wire_set_time(&final, change->now_ms + service->options.final_ms);
	entry.final_at = erases && service->options.final_ms ? &final : NULL;
	return error ? error
		     : audit_entry_leave(service, txn, erases ? AUDIT_ERASURE : AUDIT_DEACTIVATION,
					 change->gallery, change->subject, entry);
}

/* A change that is refused is undone alone. */
static int repeat_change(const struct service_call *call, struct db_txn *txn,
			 const struct lost_event *event, struct gallery_change *change)
{
	struct gallery_outcome made = {0};
	struct db_txn nested;
	int error = db_begin_nested(txn, &nested);

	if (error)
		return error;
	change->now_ms = clock_wall_ms();
	error = gallery_apply(call->service->options.store, &nested, change, &made);
	if (!error)
		error = repeat_leave_entry(call, &nested, event, change, made.encounters);
	if (!error)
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

static int repeat_deactivation(const struct service_call *call, struct db_txn *txn,
			       const struct lost_encounter *one, uint32_t *repeated)
{
	const char *gallery = one->home->gallery, *subject = one->home->id;
	struct gallery_encounter now;
	int error = gallery_encounter_in(call->service->options.store, txn, gallery, subject,
					 one->facts->id, &now);

	if (!error && !now.inactive && now.enrolled_ms == one->facts->enrolled_ms) {
		struct gallery_change change = admission_deactivation(gallery, subject, now);

		error = repeat_change(call, txn, one->deactivated_by, &change);
		*repeated += !error;
	}
	if (error == BM_ECORRUPT)
		one->home->tasks[LOST_TASK(DAMAGED)] = one->deactivated_by;
	else if (error != BM_ENOGALLERY && error != BM_ENOREFERENCE && error != BM_ENOENCOUNTER)
		return error;
	return txn->error;
}

static int repeat_count_referrals(struct service_call *call, struct db_txn *txn,
				  const struct lost_person *person, size_t *n)
{
	struct referrals_walk walk = referrals_of(call, txn, person->gallery, person->id);

	for (*n = 0; referrals_next(&walk);)
		++*n;
	return walk.error;
}

/* If the subject's other encounter was lost, erasing this one ends the referrals, too. */
static int repeat_erase_part(struct service_call *call, struct db_txn *txn,
			     const struct lost_encounter *one, uint32_t *erased)
{
	size_t before, after;
	int error = repeat_count_referrals(call, txn, one->home, &before);

	if (!error)
		error = repeat_erase(call, txn, one->home, one, erased);
	if (!error)
		error = repeat_count_referrals(call, txn, one->home, &after);
	if (!error && after < before)
		one->home->tasks[LOST_TASK(PROTECTION_LOST)] = one->erased_by;
	return error;
}

static const char *repeat_name_protection(const struct lost_event *event)
{
	if (event->protection)
		return event->protection->kind ? event->protection->kind->name
					       : "unreadable protection";
	return event->entry->action == LOST_ACTION(DEACTIVATE) ? AUDIT_DEACTIVATION : "referral";
}

/* The audit log has an entry for each subject whose id is revealed. person may be NULL. */
static int repeat_add_task(struct service_call *call, struct db_txn *txn,
			   const struct lost_event *event, struct lost_person *person,
			   Biomatch__V1__RecoveryTaskKind kind,
			   Biomatch__V1__RepeatErasuresResponse *out)
{
	Biomatch__V1__RecoveryTask *task =
		call_message(call, &biomatch__v1__recovery_task__descriptor);

	if (!task)
		return BM_ENOMEM;
	out->tasks[out->n_tasks++] = task;
	task->kind = kind;
	task->entry = event->entry->receipt->sequence;
	if (kind == LOST_TASK(PROTECTION_LOST))
		task->protection = (char *)(uintptr_t)repeat_name_protection(event);
	if (event->entry->n_galleries)
		task->gallery = person ? person->gallery : event->entry->galleries[0];
	if (!person)
		return 0;
	task->pseudonym = (ProtobufCBinaryData){KEYS_PSEUDONYM_LEN, person->pseudonym};
	if (!person->id || !(call->purpose->operations & (1u << POLICY_READ | 1u << POLICY_HOLD)))
		return 0;
	task->subject_id = person->id;
	return audit_entry_leave(call->service, txn, call->rpc->path + 1, person->gallery,
				 person->id, lost_entry_of(call, event));
}

static bool repeat_erases_encounter(const struct lost *lost, const struct lost_person *person)
{
	for (const struct lost_encounter *one = lost->encounters; one; one = one->next) {
		if (one->home == person && one->erased_by)
			return true;
	}
	return false;
}

static int repeat_erasures_of(struct service_call *call, struct db_txn *txn,
			      struct lost_person *person, Biomatch__V1__RepeatErasuresResponse *out)
{
	const struct lost *lost = call->state;
	const bool lifts = repeat_erases_encounter(lost, person);
	uint32_t cases = 0, encounters = 0;
	int error = person->erased_by ? repeat_erase(call, txn, person, NULL, &cases) : 0;

	if (!error && lifts)
		error = lost_holds_lift(lost, txn, person);
	for (const struct lost_encounter *one = lost->encounters; !error && one; one = one->next) {
		const uint32_t before = encounters;

		if (one->home != person)
			continue;
		if (one->erased_by)
			error = one->erased_by->entry->subject_stays
					? repeat_erase_part(call, txn, one, &encounters)
					: repeat_erase(call, txn, person, one, &encounters);
		if (!error && one->deactivated_by && encounters == before)
			error = repeat_deactivation(call, txn, one, &out->protections);
	}
	out->encounters += encounters;
	out->subjects += cases || encounters;
	return error || !lifts ? error : lost_holds_put_back(lost, txn, person);
}

static int repeat_part_of(struct service_call *call, struct db_txn *txn, struct lost_person *person,
			  Biomatch__V1__RepeatErasuresResponse *out)
{
	const Biomatch__V1__RepeatErasuresRequest *request = CALL_REQUEST(call, RepeatErasures);

	if (!request->part)
		return repeat_erasures_of(call, txn, person, out);
	/* The part of the erasures reports what the play has found. */
	memset(person->tasks, 0, sizeof(person->tasks));
	return request->part == LOST_PART(RELEASES)
		       ? lost_holds_release(call->state, txn, person, &out->releases)
		       : lost_holds_place(call->state, txn, person, &out->holds);
}

/* A dry run undoes a person's changes together, because an erasure may need a lifted hold. */
static int repeat_for_person(struct service_call *call, struct db_txn *txn,
			     struct lost_person *person, Biomatch__V1__RepeatErasuresResponse *out)
{
	const Biomatch__V1__RepeatErasuresRequest *request = CALL_REQUEST(call, RepeatErasures);
	struct db_txn trial;
	int error = request->dry_run ? db_begin_nested(txn, &trial) : 0;

	if (error)
		return error;
	error = repeat_part_of(call, request->dry_run ? &trial : txn, person, out);
	if (request->dry_run)
		db_abort(&trial);
	for (unsigned kind = 0; !error && kind < LOST_TASK_KINDS; kind++) {
		if (person->tasks[kind])
			error = repeat_add_task(call, txn, person->tasks[kind], person,
						(Biomatch__V1__RecoveryTaskKind)kind, out);
	}
	return error;
}

static int repeat_for_protection(struct service_call *call, struct db_txn *txn,
				 const struct lost_event *event,
				 Biomatch__V1__RepeatErasuresResponse *out)
{
	const int error = lost_protect(call->state, txn, event, &out->protections);

	if (error || !event->protection->is_doubtful)
		return error;
	return repeat_add_task(call, txn, event, event->person, LOST_TASK(PROTECTION_LOST), out);
}

static int repeat_for_gallery(struct service_call *call, struct db_txn *txn,
			      const struct lost_event *event,
			      Biomatch__V1__RepeatErasuresResponse *out)
{
	const Biomatch__V1__RepeatErasuresRequest *request = CALL_REQUEST(call, RepeatErasures);
	struct gallery_change change = {.kind = GALLERY_DROP,
					.gallery = event->entry->galleries[0]};
	struct gallery_info gallery;
	int error = gallery_find_in(txn, change.gallery, &gallery);

	if (error || gallery.created_ms > event->latest_ms)
		return error == BM_ENOGALLERY ? 0 : error;
	/* A dry run has left the subjects in it. */
	error = request->dry_run ? 0 : repeat_change(call, txn, event, &change);
	out->galleries += !error;
	if (error != BM_ENOTEMPTY && error != BM_EHELD)
		return error;
	return repeat_add_task(call, txn, event, NULL,
			       error == BM_EHELD ? LOST_TASK(HELD) : LOST_TASK(UNCLEAR), out);
}

/* The store may never have had the subject, and an import would enrol it all the same. */
static int repeat_mark(const struct service_call *call, struct db_txn *txn,
		       const struct lost_event *event)
{
	const Biomatch__V1__LostEntry *entry = event->entry;
	struct marks_loss loss = {MARKS_LOSS_OF(entry), .at_ms = event->latest_ms,
				  .subject_stays = entry->subject_stays};

	if (entry->action == LOST_ACTION(ERASE))
		loss.cause = entry->has_expired ? MARKS_EXPIRED : MARKS_DELETED;
	else if (entry->action == LOST_ACTION(MOVE) || entry->n_left_galleries)
		loss.cause = MARKS_MOVED;
	return event->is_lost ? marks_note(call->service, txn, &loss) : 0;
}

static int repeat_apply(struct service_call *call, struct db_txn *txn, struct outcome *outcome)
{
	const Biomatch__V1__RepeatErasuresRequest *request = CALL_REQUEST(call, RepeatErasures);
	Biomatch__V1__RepeatErasuresResponse *out =
		call_message(call, &biomatch__v1__repeat_erasures_response__descriptor);
	const struct lost *lost = call->state;
	int error = 0;

	if (!out)
		return BM_ENOMEM;
	outcome->response = &out->base;
	out->expired = lost->expired;
	if (request->end && !request->dry_run) {
		audit_set_replay_due(txn, audit_decide_replay(audit_replay_due(txn), false));
		outcome->verdict = request->end == BIOMATCH__V1__REPLAY_END__REPLAY_END_COMPLETE
					   ? "COMPLETE"
					   : "DECLARED_CLOSED";
		return txn->error;
	}
	out->tasks = call_alloc(call, (lost->n_people * LOST_TASK_KINDS + lost->n_events + 1) *
					      sizeof(*out->tasks));
	if (!out->tasks)
		return BM_ENOMEM;
	for (struct lost_person *person = lost->people; !error && person; person = person->next)
		error = repeat_for_person(call, txn, person, out);
	for (size_t i = 0; !error && !request->part && i < lost->n_events; i++) {
		const struct lost_event *event = &lost->events[i];

		if (event->protection && !event->protection->is_over)
			error = repeat_for_protection(call, txn, event, out);
		else if (!event->protection && event->is_lost && !lost->people)
			error = repeat_for_gallery(call, txn, event, out);
		if (!error && !request->dry_run)
			error = repeat_mark(call, txn, event);
	}
	outcome->verdict = request->dry_run ? "DRY_RUN" : NULL;
	outcome->listed = out->n_tasks;
	return error;
}

/*
 * Puts repeated revocation lists into force before the answer. After a failure, the next tick tries
 * again.
 */
static void repeat_settle(struct service_call *call)
{
	(void)!stored_lists_load(call->service);
}

const struct rpc repeat_erasures_rpc = {
	RPC_OF(RecoveryService, RepeatErasures),
	.operation = POLICY_ADMIN,
	.audit = true,
	.shared = true,
	.state_size = sizeof(struct lost),
	.prepare = repeat_prepare,
	.read = repeat_read,
	.apply = repeat_apply,
	.settle = repeat_settle,
};
