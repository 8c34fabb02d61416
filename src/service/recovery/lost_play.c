/* Plays lost entries on the stored encounters, in memory. */
#include "lost.h"

/* Returns the next encounter that a person had at the time of an event; the first after NULL. */
static struct lost_encounter *lost_next_at(const struct lost *lost, const struct lost_event *event,
					   const struct lost_person *person,
					   struct lost_encounter *one)
{
	one = one ? one->next : lost->encounters;
	while (one &&
	       (one->at != person || one->erased_by || one->facts->enrolled_ms > event->latest_ms))
		one = one->next;
	return one;
}

/*
 * Finds the encounter that an event names; *out is NULL if the store lacks it. Its pseudonym
 * depends on the subject's id. So one that was moved to an unknown id cannot be followed any
 * further.
 */
static int lost_find(const struct lost *lost, const struct lost_event *event,
		     const struct lost_person *person, struct lost_encounter **out)
{
	uint8_t name[KEYS_PSEUDONYM_LEN];

	for (*out = NULL; (*out = lost_next_at(lost, event, person, *out));) {
		struct lost_encounter *one = *out;
		int error;

		if (!one->at_id) {
			one->home->tasks[LOST_TASK(UNCLEAR)] = event;
			one->at = event->entry->action == LOST_ACTION(ERASE) ? one->at : NULL;
			continue;
		}
		error = audit_pseudonym(lost->call->service->options.keys,
					event->entry->galleries[0], one->at_id, one->facts->id,
					name);
		if (error || !memcmp(name, event->entry->encounter.data, sizeof(name)))
			return error;
	}
	return 0;
}

static void lost_mark(const struct lost_event *event, struct lost_encounter *one)
{
	/* An old encounter may have come to its subject after that was erased. */
	const bool may_be_foreign =
		!event->entry->encounter.len && one->home->moved_ms >= event->earliest_ms;

	if (may_be_foreign || one->facts->enrolled_ms > event->earliest_ms)
		one->home->tasks[LOST_TASK(UNCLEAR)] = event;
	else
		one->erased_by = event;
}

static void lost_erase_person(const struct lost *lost, const struct lost_event *event,
			      struct lost_person *person)
{
	const bool has_old_case =
		person->first_case_ms && person->first_case_ms <= event->latest_ms;
	bool keeps_cases = !person->n_encounters && person->newest_ms > event->earliest_ms;

	lost_holds_end(event, person);
	for (struct lost_encounter *one = NULL; (one = lost_next_at(lost, event, person, one));)
		lost_mark(event, one);
	/* Cases end with the last encounter. */
	for (const struct lost_encounter *one = lost->encounters; one; one = one->next)
		keeps_cases |= one->home == person && one->at == person && !one->erased_by;
	if (person->moved_ms >= event->earliest_ms || (has_old_case && keeps_cases))
		person->tasks[LOST_TASK(UNCLEAR)] = event;
	else if (has_old_case && !person->n_encounters)
		person->erased_by = event;
}

static int lost_erase_encounter(const struct lost *lost, const struct lost_event *event,
				struct lost_person *person)
{
	struct lost_encounter *one;
	const int error = lost_find(lost, event, person, &one);

	if (!error && one)
		lost_mark(event, one);
	else if (person->moved_ms >= event->earliest_ms)
		person->tasks[LOST_TASK(UNCLEAR)] = event;
	return error;
}

static int lost_erase(const struct lost *lost, const struct lost_event *event)
{
	for (struct lost_person *person = lost->people; person; person = person->next) {
		if (event->person ? person != event->person
				  : strcmp(person->gallery, event->entry->galleries[0]) != 0)
			continue;
		if (event->entry->encounter.len)
			return lost_erase_encounter(lost, event, person);
		lost_erase_person(lost, event, person);
	}
	return 0;
}

/*
 * If the store lacks what was moved, it may have the move already. Then an earlier erasure of the
 * target did not mean the encounters that are there now.
 */
static void lost_doubt_target(const struct lost *lost, struct lost_person *target)
{
	for (struct lost_encounter *one = lost->encounters; one; one = one->next) {
		if (one->home == target && one->erased_by &&
		    !one->erased_by->entry->encounter.len) {
			target->tasks[LOST_TASK(UNCLEAR)] = one->erased_by;
			one->erased_by = NULL;
		}
	}
}

static int lost_move(const struct lost *lost, const struct lost_event *event)
{
	struct lost_person *from = event->person, *to = event->named[0];
	const bool is_merge = !event->entry->encounter.len;
	struct lost_encounter *one = lost_next_at(lost, event, from, NULL);
	int error = is_merge ? 0 : lost_find(lost, event, from, &one);

	if (!one)
		lost_doubt_target(lost, to);
	for (; !error && one; one = is_merge ? lost_next_at(lost, event, from, one) : NULL) {
		one->at = to;
		one->at_id = to->id;
		one->moved_by = event;
	}
	if (to->moved_ms < from->moved_ms)
		to->moved_ms = from->moved_ms;
	if (!error)
		error = lost_holds_pass_on(lost, event, from, to);
	if (is_merge)
		lost_holds_end(event, from);
	return error;
}

static bool lost_has_left(const Biomatch__V1__LostEntry *entry, const char *gallery)
{
	for (size_t i = 0; i < entry->n_left_galleries; i++) {
		if (!strcmp(entry->left_galleries[i], gallery))
			return true;
	}
	return false;
}

/* An encounter that left a gallery is erased there, unless the store has no copy that stayed. */
static int lost_place(const struct lost *lost, const struct lost_event *event)
{
	const Biomatch__V1__LostEntry *entry = event->entry;
	struct lost_encounter *copies[CALL_MAX_GALLERIES] = {0};
	struct lost_person *target = NULL;
	bool has_stayed = false;
	int error = 0;

	for (size_t i = 0; !error && i < entry->n_galleries; i++) {
		error = lost_find(lost, event, event->named[i], &copies[i]);
		if (!lost_has_left(entry, entry->galleries[i])) {
			target = event->named[i];
			has_stayed |= copies[i] != NULL;
			if (!error && i && !copies[i])
				error = lost_holds_pass_on(lost, event, event->person, target);
		}
	}
	for (size_t i = 0; !error && i < entry->n_galleries; i++) {
		if (!copies[i])
			continue;
		/* Entries of 1.0.0 do not say which galleries were left. */
		if (entry->erased && !entry->n_left_galleries) {
			copies[i]->home->tasks[LOST_TASK(UNCLEAR)] = event;
			copies[i]->at = NULL;
		} else if (lost_has_left(entry, entry->galleries[i])) {
			if (i || has_stayed) {
				lost_mark(event, copies[i]);
			} else {
				copies[i]->at = target;
				copies[i]->moved_by = event;
			}
		}
	}
	return error;
}

/* Returns whether a later entry erases the encounter of an event, or activates it. */
static bool lost_is_overtaken(const struct lost *lost, const struct lost_event *event)
{
	for (const struct lost_event *later = event; ++later < lost->events + lost->n_events;) {
		const Biomatch__V1__LostEntry *entry = later->entry;

		if (lost_erases_person(later, event->person) ||
		    (lost_same_name(entry->encounter, event->entry->encounter) &&
		     (entry->action == LOST_ACTION(ERASE) ||
		      entry->action == LOST_ACTION(ACTIVATE))))
			return true;
	}
	return false;
}

/* The store may lack the encounter, because its enrolment was lost or it has been moved since. */
static int lost_set_status(const struct lost *lost, const struct lost_event *event)
{
	const bool deactivates = event->entry->action == LOST_ACTION(DEACTIVATE);
	struct lost_encounter *one;
	const int error = lost_find(lost, event, event->person, &one);

	if (error)
		return error;
	if (one && (!deactivates || one->facts->enrolled_ms <= event->earliest_ms))
		one->deactivated_by = deactivates ? event : NULL;
	else if (deactivates && !lost_is_overtaken(lost, event))
		event->person->tasks[LOST_TASK(PROTECTION_LOST)] = event;
	return 0;
}

static int lost_play_event(const struct lost *lost, const struct lost_event *event)
{
	if (event->protection)
		return 0;
	if (!event->person)
		return lost_erase(lost, event);
	if (event->person->is_damaged)
		event->person->tasks[LOST_TASK(DAMAGED)] = event;
	switch (event->entry->action) {
	case LOST_ACTION(MOVE):
		return lost_move(lost, event);
	case LOST_ACTION(PLACE):
		return lost_place(lost, event);
	case LOST_ACTION(HOLD):
	case LOST_ACTION(RELEASE):
		return lost_holds_play(lost, event);
	case LOST_ACTION(DEACTIVATE):
	case LOST_ACTION(ACTIVATE):
		return lost_set_status(lost, event);
	default:
		return lost_erase(lost, event);
	}
}

int lost_play(struct lost *lost)
{
	int error = 0;

	for (size_t i = 0; !error && i < lost->n_events; i++)
		error = lost->events[i].is_lost ? lost_play_event(lost, &lost->events[i]) : 0;
	for (struct lost_person *person = lost->people; !error && person; person = person->next)
		error = lost_holds_conclude(lost, person);
	return error;
}
