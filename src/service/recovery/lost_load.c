/* Reads what the store and its audit log have about the people of lost entries. */
#include "base/clock.h"
#include "lost.h"
#include "store/audit/search.h"

static void lost_raise(int64_t *ms, int64_t to)
{
	if (*ms < to)
		*ms = to;
}

static int lost_load_event(struct db_txn *txn, struct lost_event *event)
{
	const Biomatch__V1__LostEntry *entry = event->entry;
	bool is_logged;
	const int error = recovery_log_has(txn, entry->receipt, &is_logged);

	if (error || is_logged)
		return error;
	event->is_lost = !entry->is_kept;
	for (size_t i = 0; entry->is_kept && event->person && i < entry->n_named_subjects; i++) {
		lost_raise(&event->person->moved_ms, event->latest_ms);
		lost_raise(&event->named[i]->moved_ms, event->latest_ms);
	}
	return 0;
}

static int lost_take_move(void *ctx, struct bytes entry)
{
	struct lost_person *person = ctx;
	struct audit_facts facts;
	const int error = audit_read_facts(entry, &facts);

	lost_raise(&person->moved_ms, facts.time_ms);
	return error;
}

static int lost_load_moves(const struct lost *lost, struct db_txn *txn, struct lost_person *person)
{
	static const char *const moves[] = {"MergeSubjects", "MoveEncounter",
					    "UpdateEncounterGalleries"};
	static const char *const done = "DONE";
	const Biomatch__V1__RepeatErasuresRequest *request =
		CALL_REQUEST(lost->call, RepeatErasures);
	struct audit_filter filter = {.from_ms = lost->events[0].earliest_ms,
				      .before_ms = INT64_MAX,
				      .operations = (char *const *)(uintptr_t)moves,
				      .n_operations = sizeof(moves) / sizeof(*moves),
				      .outcomes = (char *const *)(uintptr_t)&done,
				      .n_outcomes = 1,
				      .n_pseudonyms = 1};
	struct audit_search search = {.filter = &filter,
				      .take = lost_take_move,
				      .ctx = person,
				      .next = request->restore_entry,
				      .max_looks = UINT64_MAX,
				      .until_ns = CLOCK_FOREVER};

	memcpy(filter.pseudonyms[0], person->pseudonym, KEYS_PSEUDONYM_LEN);
	return call_should_stop(lost->call) ? BM_ECANCELLED : audit_search(txn, &search);
}

static int lost_load_cases(const struct lost *lost, struct db_txn *txn, struct lost_person *person)
{
	char item[GALLERY_ITEM_MAX + 1] = RECOVERY_FIRST_ITEM;
	uint8_t owner[REQUESTS_OWNER_LEN];
	struct recovery_item found;
	struct arena arena = {0};
	int error = gallery_owner(lost->call->service->options.store, txn, person->gallery,
				  person->id, owner);

	while (!error && recovery_next_item(txn, owner, item)) {
		error = recovery_read_item(lost->call, txn, item, &arena, &found);
		lost_raise(&person->newest_ms, found.made_ms);
		if (found.made_ms &&
		    (!person->first_case_ms || found.made_ms < person->first_case_ms))
			person->first_case_ms = found.made_ms;
		arena_reset(&arena);
	}
	return error ? error : txn->error;
}

static int lost_load_holds(const struct lost *lost, struct gallery_snapshot *snapshot,
			   const struct gallery_info *gallery, struct lost_person *person)
{
	struct gallery_hold holds[GALLERY_MAX_HOLDS];
	size_t n;
	int error = gallery_holds(snapshot, gallery, person->id, holds, &n);

	for (size_t i = 0; !error && i < n; i++)
		error = lost_holds_load(lost, person, &holds[i]);
	bytes_wipe(holds, sizeof(holds));
	return error;
}

static int lost_load_encounters(struct lost *lost, struct gallery_snapshot *snapshot,
				const struct gallery_info *gallery, struct lost_person *person)
{
	struct gallery_subject subject;
	const int error =
		gallery_subject(snapshot, gallery, person->id, &lost->call->arena, &subject);

	for (; !error && person->n_encounters < subject.n; person->n_encounters++) {
		struct lost_encounter *one = call_alloc(lost->call, sizeof(*one));

		if (!one)
			return BM_ENOMEM;
		*one = (struct lost_encounter){.next = lost->encounters,
					       .facts = &subject.encounters[person->n_encounters],
					       .home = person,
					       .at = person,
					       .at_id = person->id};
		lost->encounters = one;
		lost_raise(&person->newest_ms, one->facts->enrolled_ms);
	}
	return error;
}

static int lost_load_person(struct lost *lost, struct gallery_snapshot *snapshot,
			    struct lost_person *person)
{
	struct db_txn *txn = gallery_snapshot_txn(snapshot);
	struct gallery_info gallery;
	int error = gallery_find(snapshot, person->gallery, &gallery);

	if (!error)
		error = lost_load_cases(lost, txn, person);
	if (!error)
		error = lost_load_holds(lost, snapshot, &gallery, person);
	if (!error)
		error = lost_load_encounters(lost, snapshot, &gallery, person);
	person->is_damaged = error == BM_ECORRUPT;
	return person->is_damaged || error == BM_ENOGALLERY || error == BM_ENOREFERENCE ? txn->error
											: error;
}

int lost_load(struct lost *lost, struct gallery_snapshot *snapshot)
{
	struct db_txn *txn = gallery_snapshot_txn(snapshot);
	int error = 0;

	for (size_t i = 0; !error && i < lost->n_events; i++)
		error = lost_load_event(txn, &lost->events[i]);
	for (struct lost_person *person = lost->people; !error && person; person = person->next) {
		error = lost_load_moves(lost, txn, person);
		if (!error && person->id)
			error = lost_load_person(lost, snapshot, person);
	}
	return error;
}
