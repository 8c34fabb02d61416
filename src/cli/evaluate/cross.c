/*
 * Crossed pairs: a capture against the first references of other people. One search with the
 * capture's template finds the few that may match, and the daemon then decides each of these.
 */
#include "lot.h"

/* Rows with one id, or with a picture in common, show one person. */
static bool cross_is_same_person(const struct turn *turn, const struct turn *other)
{
	if (turn->pair->person == other->pair->person || turn->reference == other->reference ||
	    turn_has_frame(turn, other->reference))
		return true;
	return !other->pair->is_impostor &&
	       (turn_has_frame(other, turn->reference) || turn_has_frame(other, turn->frames[0]));
}

static bool cross_is_stranger(const struct lot *lot, const struct turn *turn, size_t subject)
{
	for (size_t i = lot->subjects[subject]; i < lot->subjects[subject + 1]; i++) {
		if (cross_is_same_person(turn, &lot->turns[i]))
			return false;
	}
	return lot->turns[lot->subjects[subject]].on.is_enrolled;
}

/*
 * Subjects are in the order of their checksums, so the next ones are a random choice. A search gets
 * stricter with each reference, so a lax target has fewer strangers.
 */
static size_t cross_choose(const struct lot *lot, const struct turn *turn,
			   const struct turn *out[RULES_STRANGERS])
{
	double room = rules_count_room(lot_side(lot)->purpose->target_fmr);
	size_t n = 0;

	for (size_t step = 1; step < lot->n_subjects && n < RULES_STRANGERS && room >= 1; step++) {
		const size_t subject = (turn->on.subject + step) % lot->n_subjects;
		const unsigned references = lot->turns[lot->subjects[subject + 1] - 1].on.slot + 1;

		if (references > room || !cross_is_stranger(lot, turn, subject))
			continue;
		out[n++] = &lot->turns[lot->subjects[subject]];
		room -= references;
	}
	return n;
}

static void cross_note(const struct lot *lot, const struct turn *turn, const struct turn *other,
		       enum crossing kind)
{
	uint64_t *row = &lot_result(lot, turn)->crossed_rows[kind];

	if (*row)
		return;
	*row = other->pair->row;
	if (!lot->side)
		turn->pair->cells[PAIR_CROSSED + kind] = other->pair->cells[ROSTER_REFERENCE];
}

static void cross_count(const struct lot *lot, const struct turn *turn, const struct turn *other,
			bool matches, float score)
{
	const bool is_one = matches && side_sees_one_person(lot_side(lot), score);

	if (is_one &&
	    (!*turn->pair->cells[ROSTER_SUBJECT] || !*other->pair->cells[ROSTER_SUBJECT])) {
		cross_note(lot, turn, other, CROSSING_SUSPECT);
		lot->e->suspects[lot->side]++;
		return;
	}
	if (matches)
		cross_note(lot, turn, other, CROSSING_STRANGER);
	if (is_one)
		cross_note(lot, turn, other, CROSSING_MISLABELLED);
	lot_result(lot, turn)->strangers += matches;
	tally_crossed(lot, turn, other, matches, is_one);
}

void cross_turn(struct folder_worker *worker, const struct turn *turn)
{
	struct lot *lot = lot_of(worker);
	const struct turn *others[RULES_STRANGERS];
	bool matches[RULES_STRANGERS] = {0};
	float scores[RULES_STRANGERS] = {0};
	size_t n;

	/* An impostor may be anybody in the list, and the purpose matches no child with anybody. */
	if (!turn->on.capture.len || turn->pair->is_impostor ||
	    !strcmp(lot_result(lot, turn)->stop, "UNDER_AGE"))
		return;
	n = cross_choose(lot, turn, others);
	if (!n)
		return;
	questions_screen(worker, turn, others, n, matches);
	for (size_t i = 0; i < n; i++)
		matches[i] = matches[i] && questions_judge(worker, turn, others[i], &scores[i]);
	pthread_mutex_lock(&lot->folder.lock);
	for (size_t i = 0; i < n; i++)
		cross_count(lot, turn, others[i], matches[i], scores[i]);
	pthread_mutex_unlock(&lot->folder.lock);
}
