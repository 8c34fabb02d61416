/*
 * Legal holds in the lost time. Each person has the holds that stand at the entry being played. At
 * the end, a stored subject needs its own, and those of the subjects to whom its encounters went.
 * A stored hold ends only if a lost entry has released it.
 */
#include "base/clock.h"
#include "lost.h"
#include "service/core/audit_entry.h"
#include "service/core/awaited.h"
#include "service/enrolment/register/matter.h"

/* Appends a hold to a list that lacks it, so the oldest stays the first. */
static int lost_list_hold(const struct lost *lost, struct lost_holding **list,
			  struct lost_hold *hold, const struct lost_event *event)
{
	for (; *list; list = &(*list)->next) {
		if ((*list)->hold == hold)
			return 0;
	}
	*list = call_alloc(lost->call, sizeof(**list));
	if (!*list)
		return BM_ENOMEM;
	**list = (struct lost_holding){.hold = hold, .event = event};
	return 0;
}

int lost_holds_load(const struct lost *lost, struct lost_person *person,
		    const struct gallery_hold *stored)
{
	struct lost_hold *hold = call_alloc(lost->call, sizeof(*hold));

	if (!hold)
		return BM_ENOMEM;
	hold->facts = *stored;
	return lost_list_hold(lost, &person->stored_holds, hold, NULL)
		       ?: lost_list_hold(lost, &person->holds, hold, NULL);
}

int lost_holds_play(const struct lost *lost, const struct lost_event *event)
{
	const bool releases = event->entry->action == LOST_ACTION(RELEASE);
	struct lost_hold *named = call_alloc(lost->call, sizeof(*named));

	if (!named)
		return BM_ENOMEM;
	*named = (struct lost_hold){.facts.placed_ms = event->earliest_ms, .placed_by = event};
	matter_of_hash(event->entry->matter.data, named->facts.matter);
	for (struct lost_holding **at = &event->person->holds; *at;) {
		struct lost_hold *hold = (*at)->hold;
		bool is_meant;
		const int error =
			matter_compare(hold->facts.matter, named->facts.matter, &is_meant);

		if (error)
			return error;
		/* A hold that somebody has placed since is a new decision. */
		is_meant = is_meant && hold->facts.placed_ms <= event->latest_ms;
		hold->is_in_entries |= is_meant;
		if (is_meant && releases) {
			hold->released_by = event;
			*at = (*at)->next;
		} else {
			at = &(*at)->next;
		}
	}
	return releases ? 0 : lost_list_hold(lost, &event->person->holds, named, event);
}

int lost_holds_pass_on(const struct lost *lost, const struct lost_event *event,
		       const struct lost_person *from, struct lost_person *to)
{
	int error = 0;

	for (const struct lost_holding *one = from->holds; !error && one; one = one->next) {
		if (one->hold->facts.placed_ms <= event->latest_ms)
			error = lost_list_hold(lost, &to->holds, one->hold, event);
	}
	return error;
}

void lost_holds_end(const struct lost_event *event, struct lost_person *person)
{
	for (struct lost_holding **at = &person->holds; *at;) {
		if ((*at)->hold->facts.placed_ms <= event->latest_ms)
			*at = (*at)->next;
		else
			at = &(*at)->next;
	}
}

/* *out is NULL if the list has no hold for this matter. */
static int lost_find_matter(const struct lost_holding *list, const struct lost_hold *hold,
			    struct lost_hold **out)
{
	for (*out = NULL; list; list = list->next) {
		bool is_same;
		const int error =
			matter_compare(list->hold->facts.matter, hold->facts.matter, &is_same);

		if (error || is_same) {
			*out = list->hold;
			return error;
		}
	}
	return 0;
}

/* `moved_by` has brought an encounter of `home` to the person `at`, if that is another one. */
static int lost_need_holds(const struct lost *lost, struct lost_person *home,
			   const struct lost_person *at, const struct lost_event *moved_by)
{
	int error = 0;

	for (const struct lost_holding *one = at->holds; !error && one; one = one->next) {
		const struct lost_event *cause = one->hold->placed_by ?: one->event ?: moved_by;
		struct lost_hold *same;

		error = lost_find_matter(home->stored_holds, one->hold, &same);
		if (!error && same)
			same->stays = true;
		if (error || same || !cause)
			continue;
		error = lost_find_matter(home->missing_holds, one->hold, &same);
		if (!error && !same)
			error = lost_list_hold(lost, &home->missing_holds, one->hold, cause);
	}
	return error;
}

int lost_holds_conclude(const struct lost *lost, struct lost_person *person)
{
	bool is_stored = false;
	int error = 0;

	for (struct lost_encounter *one = lost->encounters; !error && one; one = one->next) {
		if (one->erased_by || (one->at != person && one->home != person))
			continue;
		is_stored = true;
		error = lost_need_holds(lost, one->home, person, one->moved_by);
	}
	/* Their enrolment was lost, too. */
	return error || is_stored ? error : lost_need_holds(lost, person, person, NULL);
}

/* The entry is repeated in turn after another restore, so its first input is the matter's hash. */
static int lost_leave_hold_entry(const struct lost *lost, struct db_txn *txn,
				 const struct gallery_change *change,
				 const struct lost_event *event)
{
	Biomatch__V1__AuditEntry entry = lost_entry_of(lost->call, event);
	ProtobufCBinaryData inputs[] = {event->entry->matter, event->entry->receipt->hash};
	uint8_t hash[AUDIT_HASH_LEN];

	if (inputs[0].len != sizeof(hash)) {
		const int error = audit_hash(bytes_of_text(change->matter), hash);

		if (error)
			return error;
		inputs[0] = (ProtobufCBinaryData){sizeof(hash), hash};
	}
	entry.inputs = inputs;
	entry.n_inputs = sizeof(inputs) / sizeof(*inputs);
	if (change->kind == GALLERY_HOLD)
		return audit_entry_leave(lost->call->service, txn, "hold", change->gallery,
					 change->subject, entry);
	return audit_entry_leave(lost->call->service, txn, "release", change->gallery,
				 change->subject, entry);
}

/* A change that is refused is undone alone. Without an event, it leaves no audit entry. */
static int lost_change_hold(const struct lost *lost, struct db_txn *txn,
			    enum gallery_change_kind kind, const struct lost_person *person,
			    const struct lost_hold *hold, const struct lost_event *event)
{
	const struct gallery_change change = {
		.kind = kind,
		.gallery = person->gallery,
		.subject = person->id,
		.matter = hold->facts.matter,
		.encounter.enrolled_ms = kind == GALLERY_HOLD ? hold->facts.placed_ms : 0,
		.now_ms = clock_wall_ms()};
	struct gallery_outcome made;
	struct db_txn nested;
	int error = person->id ? db_begin_nested(txn, &nested) : BM_ENOREFERENCE;

	if (error)
		return error;
	error = gallery_apply(lost->call->service->options.store, &nested, &change, &made);
	if (!error && event)
		error = lost_leave_hold_entry(lost, &nested, &change, event);
	if (!error)
		error = db_commit(&nested);
	db_abort(&nested);
	return error;
}

static bool lost_is_gone(int error)
{
	return error == BM_ENOGALLERY || error == BM_ENOREFERENCE || error == BM_ENOHOLD;
}

/*
 * The caller writes the lost entries, and needs no right to release holds. Without this limit, an
 * administrator could at any time erase a held person with an invented entry.
 */
static bool lost_may_release(const struct lost *lost, struct db_txn *txn)
{
	return awaited_warning(lost->call->service, txn);
}

int lost_holds_release(const struct lost *lost, struct db_txn *txn, struct lost_person *person,
		       uint32_t *released)
{
	for (const struct lost_holding *one = person->stored_holds; one; one = one->next) {
		const struct lost_hold *hold = one->hold;
		int error;

		if (!hold->released_by || hold->stays)
			continue;
		error = lost_may_release(lost, txn)
				? lost_change_hold(lost, txn, GALLERY_RELEASE, person, hold,
						   hold->released_by)
				: BM_EHELD;
		*released += !error;
		if (error == BM_EHELD || error == BM_ECORRUPT)
			person->tasks[LOST_TASK(RELEASE_LOST)] = hold->released_by;
		else if (error && !lost_is_gone(error))
			return error;
	}
	return txn->error;
}

int lost_holds_lift(const struct lost *lost, struct db_txn *txn, const struct lost_person *person)
{
	for (const struct lost_holding *one = person->stored_holds; one; one = one->next) {
		const int error = one->hold->is_in_entries && lost_may_release(lost, txn)
					  ? lost_change_hold(lost, txn, GALLERY_RELEASE, person,
							     one->hold, NULL)
					  : BM_ENOHOLD;

		one->hold->is_lifted = !error;
		if (error && error != BM_ECORRUPT && !lost_is_gone(error))
			return error;
	}
	return txn->error;
}

int lost_holds_put_back(const struct lost *lost, struct db_txn *txn,
			const struct lost_person *person)
{
	for (const struct lost_holding *one = person->stored_holds; one; one = one->next) {
		const int error = one->hold->is_lifted ? lost_change_hold(lost, txn, GALLERY_HOLD,
									  person, one->hold, NULL)
						       : 0;

		if (error && !lost_is_gone(error))
			return error;
	}
	return txn->error;
}

int lost_holds_place(const struct lost *lost, struct db_txn *txn, struct lost_person *person,
		     uint32_t *placed)
{
	for (const struct lost_holding *one = person->missing_holds; one; one = one->next) {
		const int error = one->is_over ? BM_EEXISTS
					       : lost_change_hold(lost, txn, GALLERY_HOLD, person,
								  one->hold, one->event);

		*placed += !error;
		if (error == BM_ECORRUPT)
			person->tasks[LOST_TASK(DAMAGED)] = one->event;
		else if (error == BM_ELIMIT || lost_is_gone(error))
			person->tasks[LOST_TASK(HOLD_LOST)] = one->event;
		else if (error && error != BM_EEXISTS)
			return error;
	}
	return txn->error;
}
