/*
 * A lost protection must not undo anything later. This looks for such things among the lost
 * entries, and in the node's own log, which has what happened since the restore.
 */
#include "base/clock.h"
#include "lost.h"
#include "policy/replay.h"
#include "service/enrolment/register/matter.h"
#include "service/matching/standing/history.h"
#include "store/audit/search.h"

#define OPERATIONS(...) ((const char *const[]){__VA_ARGS__, NULL})

/* A search of the audit log for changes since `from_ms`. */
struct weighing {
	const struct lost *lost;
	struct db_txn *txn;
	const struct lost_person *person; /* NULL for anybody */
	int64_t from_ms;
	uint64_t first;
	int (*take)(struct weighing *w, const Biomatch__V1__AuditEntry *entry);
	struct lost_protection *protection;
	int64_t *left_ms;
	struct lost_encounter *encounter;
	struct lost_holding *missing;

	struct arena arena;
	uint8_t hash[AUDIT_HASH_LEN]; /* of the entry at hand */
	bool is_withdrawn;
};

static int weigh_search(struct weighing *w, const char *const *operations,
			const struct lost_person *person,
			int (*take)(void *ctx, struct bytes entry))
{
	struct audit_filter filter = {.from_ms = w->from_ms,
				      .before_ms = INT64_MAX,
				      .operations = (char *const *)(uintptr_t)operations,
				      .n_pseudonyms = person != NULL};
	struct audit_search search = {.filter = &filter,
				      .take = take,
				      .ctx = w,
				      .next = w->first,
				      .max_looks = UINT64_MAX,
				      .until_ns = CLOCK_FOREVER};

	while (operations[filter.n_operations])
		filter.n_operations++;
	if (person)
		memcpy(filter.pseudonyms[0], person->pseudonym, KEYS_PSEUDONYM_LEN);
	return call_should_stop(w->lost->call) ? BM_ECANCELLED : audit_search(w->txn, &search);
}

static int weigh_take_withdrawal(void *ctx, struct bytes packed)
{
	struct weighing *w = ctx;

	w->is_withdrawn |= memmem(packed.data, packed.len, w->hash, sizeof(w->hash)) != NULL;
	return 0;
}

/* Passes an entry on if its change was made. */
static int weigh_take_entry(void *ctx, struct bytes packed)
{
	struct weighing *w = ctx;
	const Biomatch__V1__AuditEntry *entry;
	ProtobufCMessage *message = NULL;
	int error = audit_hash(packed, w->hash);

	w->is_withdrawn = false;
	if (!error)
		error = weigh_search(w, OPERATIONS("withdrawn"), NULL, weigh_take_withdrawal);
	if (!error)
		error = wire_unpack(&biomatch__v1__audit_entry__descriptor, &w->arena, packed,
				    &message);
	entry = (const void *)message;
	if (!error && !w->is_withdrawn && policy_replay_is_made(entry->outcome))
		error = w->take(w, entry);
	arena_reset(&w->arena);
	return error;
}

static bool weigh_is(const Biomatch__V1__AuditEntry *entry, const char *method)
{
	return !strcmp(audit_method(entry->operation), method);
}

/* A repeated change keeps the time at which it was first made. */
static bool weigh_is_older(const Biomatch__V1__ProtectionChange *a,
			   const Biomatch__V1__ProtectionChange *b)
{
	return a->made_ms != b->made_ms ? a->made_ms < b->made_ms : a->made_after < b->made_after;
}

static int weigh_take_of_record(void *ctx, struct bytes packed)
{
	const struct weighing *w = ctx;
	const ProtobufCBinaryData record = w->protection->replay.record;

	return memmem(packed.data, packed.len, record.data, record.len)
		       ? weigh_take_entry(ctx, packed)
		       : 0;
}

static int weigh_logged_change(struct weighing *w, const Biomatch__V1__AuditEntry *entry)
{
	Biomatch__V1__ProtectionChange *logged;
	const int error = entry->replay ? protections_unseal(w->lost->call->service, entry,
							     &w->arena, &logged)
					: BM_EAUDIT;

	if (!error && !weigh_is_older(logged, w->protection->change))
		w->protection->is_over = true;
	return error;
}

static int weigh_logged_call(struct weighing *w, const Biomatch__V1__AuditEntry *entry)
{
	struct lost_protection *protection = w->protection;
	const Biomatch__V1__StandingReferral *referral = protection->referral;

	if (entry->subject.len != KEYS_PSEUDONYM_LEN ||
	    memcmp(entry->subject.data, w->person->pseudonym, KEYS_PSEUDONYM_LEN) != 0)
		return 0;
	if (weigh_is(entry, "DeleteSubject") || weigh_is(entry, "DeleteEncounter"))
		protection->is_over |= !entry->replay || !entry->replay->subject_stays;
	else if (weigh_is(entry, "LiftReferral") || weigh_is(entry, "lifting"))
		protection->is_doubtful |= referral != NULL;
	else if (weigh_is(entry, "DecideCase") || weigh_is(entry, "ReviewCase"))
		protection->is_doubtful |= referral && (!referral->finding ||
							!strcmp(entry->case_id, referral->case_id));
	else if (!*w->left_ms)
		*w->left_ms = case_ms(entry->time);
	return 0;
}

/* Follows a protection's person through later lost entries, and returns who they become. */
static const struct lost_person *weigh_follow(const struct lost *lost,
					      const struct lost_event *event, size_t i)
{
	struct lost_protection *protection = event->protection;
	const struct lost_person *at = lost_person_of(event, i);

	for (const struct lost_event *later = event; ++later < lost->events + lost->n_events;) {
		const Biomatch__V1__LostEntry *entry = later->entry;

		protection->is_over |= later->is_lost && lost_erases_person(later, at);
		if (later->person != at ||
		    (entry->action != LOST_ACTION(MOVE) && entry->action != LOST_ACTION(PLACE)))
			continue;
		if (later->is_lost && !entry->encounter.len)
			at = later->named[0];
		else if (!protection->left_ms[i])
			protection->left_ms[i] = later->latest_ms;
	}
	return at;
}

/* Until a lost merge is made again, a referral does not cover the person's other id. */
static void weigh_encounters(const struct lost *lost, const struct lost_event *event, size_t i,
			     const struct lost_person *at)
{
	struct lost_protection *protection = event->protection;
	bool has_stayed = !protection->left_ms[i];

	for (const struct lost_encounter *one = lost->encounters; one; one = one->next) {
		if (one->erased_by)
			continue;
		if (one->home == lost_person_of(event, i))
			has_stayed |= one->facts->enrolled_ms <= protection->left_ms[i];
		else if (one->at == at && protection->referral)
			one->home->tasks[LOST_TASK(PROTECTION_LOST)] = event;
	}
	protection->is_doubtful |= !has_stayed;
}

static int weigh_person(struct weighing *w, const struct lost_event *event, size_t i)
{
	const struct lost_person *at = weigh_follow(w->lost, event, i);
	int error;

	w->person = lost_person_of(event, i);
	w->left_ms = &w->protection->left_ms[i];
	w->take = weigh_logged_call;
	error = weigh_search(w,
			     OPERATIONS("DeleteSubject", "DeleteEncounter", "LiftReferral",
					"lifting", "DecideCase", "ReviewCase", "MergeSubjects",
					"MoveEncounter", "UpdateEncounterGalleries"),
			     w->person, weigh_take_entry);
	if (!error && !w->protection->is_over)
		weigh_encounters(w->lost, event, i, at);
	return error;
}

/* Of several entries with the same change, the last one counts. */
static bool weigh_is_last(const struct lost *lost, const struct lost_event *event)
{
	const Biomatch__V1__ProtectionChange *change = event->protection->change;

	for (const struct lost_event *other = lost->events; other < lost->events + lost->n_events;
	     other++) {
		if (!other->protection || !other->protection->kind ||
		    !lost_same_name(other->entry->record, event->entry->record))
			continue;
		if (other > event ? !weigh_is_older(other->protection->change, change)
				  : weigh_is_older(change, other->protection->change))
			return false;
	}
	return true;
}

static bool weigh_is_needless(const struct lost_protection *protection)
{
	return protection->referral
		       ? case_ms(protection->referral->until) <= clock_earliest_ms()
		       : protection->kind->ends_by_itself && !protection->change->checksum;
}

static int weigh_protection(const struct lost *lost, struct db_txn *txn,
			    const struct lost_event *event)
{
	struct lost_protection *protection = event->protection;
	struct weighing w = {lost, txn, .take = weigh_logged_change, .protection = protection};
	int64_t pruned_ms;
	uint64_t pruned;
	int error;

	protection->is_over =
		!event->is_lost || (protection->kind &&
				    (weigh_is_needless(protection) || !weigh_is_last(lost, event)));
	if (protection->is_over || !protection->kind)
		return 0;
	w.from_ms = protection->change->made_ms;
	error = audit_pruned(txn, &pruned, &pruned_ms);
	protection->is_doubtful = pruned_ms > w.from_ms;
	if (!error)
		error = weigh_search(&w, OPERATIONS(AUDIT_PROTECTION), event->person,
				     weigh_take_of_record);
	for (size_t i = 0; !error && protection->change->checksum && i < protection->kind->n_people;
	     i++)
		error = weigh_person(&w, event, i);
	return error;
}

/*
 * An update since the restore cancels the lost deactivation. If it may not have been meant to, the
 * operator gets a task.
 */
static int weigh_logged_update(struct weighing *w, const Biomatch__V1__AuditEntry *entry)
{
	struct lost_encounter *one = w->encounter;
	uint8_t name[KEYS_PSEUDONYM_LEN];
	const int error = audit_pseudonym(w->lost->call->service->options.keys, one->home->gallery,
					  one->home->id, one->facts->id, name);

	if (error || !one->deactivated_by ||
	    !lost_same_name(entry->encounter, (ProtobufCBinaryData){sizeof(name), name}))
		return error;
	if (weigh_is(entry, "UpdateEncounter") ||
	    (!w->first && case_ms(entry->time) <= one->deactivated_by->latest_ms))
		one->home->tasks[LOST_TASK(PROTECTION_LOST)] = one->deactivated_by;
	one->deactivated_by = NULL;
	return 0;
}

static int weigh_deactivation(const struct lost *lost, struct db_txn *txn,
			      struct lost_encounter *one)
{
	const Biomatch__V1__RepeatErasuresRequest *request =
		CALL_REQUEST(lost->call, RepeatErasures);
	struct weighing w = {lost,
			     txn,
			     .from_ms = one->deactivated_by->earliest_ms,
			     .first = request->restore_entry,
			     .take = weigh_logged_update,
			     .encounter = one};

	return weigh_search(
		&w, OPERATIONS(AUDIT_DEACTIVATION, "UpdateEncounterStatus", "UpdateEncounter"),
		one->home, weigh_take_entry);
}

/* A hold that a replay has placed before and that is gone was released, or has moved on. */
static int weigh_logged_hold(struct weighing *w, const Biomatch__V1__AuditEntry *entry)
{
	struct lost_holding *missing = w->missing;
	char matter[GALLERY_MATTER_MAX + 1];

	if (missing->is_over || !entry->n_inputs || entry->inputs[0].len != AUDIT_HASH_LEN)
		return 0;
	if (weigh_is(entry, "hold")) {
		missing->is_over = lost_same_name(entry->inputs[entry->n_inputs - 1],
						  missing->event->entry->receipt->hash);
		return 0;
	}
	matter_of_hash(entry->inputs[0].data, matter);
	return matter_compare(matter, missing->hold->facts.matter, &missing->is_over);
}

static int weigh_holds(const struct lost *lost, struct db_txn *txn,
		       const struct lost_person *person)
{
	int error = 0;

	for (struct lost_holding *one = person->missing_holds; !error && one; one = one->next) {
		struct weighing w = {lost, txn, .from_ms = one->event->latest_ms + 1,
				     .take = weigh_logged_hold, .missing = one};

		error = weigh_search(&w, OPERATIONS("ReleaseLegalHold", "hold"), person,
				     weigh_take_entry);
	}
	return error;
}

int lost_weigh(struct lost *lost, struct db_txn *txn)
{
	int error = 0;

	for (size_t i = 0; !error && i < lost->n_events; i++) {
		if (lost->events[i].protection)
			error = weigh_protection(lost, txn, &lost->events[i]);
	}
	for (struct lost_encounter *one = lost->encounters; !error && one; one = one->next) {
		if (one->deactivated_by && !one->facts->inactive)
			error = weigh_deactivation(lost, txn, one);
	}
	for (struct lost_person *person = lost->people; !error && person; person = person->next)
		error = weigh_holds(lost, txn, person);
	return error;
}
