/*
 * Crossed pairs: a capture against the first references of other people. One search with the
 * capture's template finds the few that may match, and the daemon then decides each of these.
 */
#include <math.h>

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
	double room = log1p(-RULES_SCREEN_FPIR) / log1p(-lot_side(lot)->purpose->target_fmr);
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

/* Without ids, a score beyond the pack's strictest threshold is more likely one person than two. */
static bool cross_is_suspect(const struct pack *pack, const struct pair *a, const struct pair *b,
			     float score)
{
	return (!*a->cells[ROSTER_SUBJECT] || !*b->cells[ROSTER_SUBJECT]) &&
	       score >= pack->calibration[pack->calibration_len - 1].score;
}

static void cross_count(const struct lot *lot, const struct turn *turn, const struct turn *other,
			bool matches, float score)
{
	const bool is_suspect =
		matches && cross_is_suspect(lot_side(lot)->pack, turn->pair, other->pair, score);
	struct result *result = lot_result(lot, turn);
	uint64_t *row = is_suspect ? &result->suspect_row : &result->stranger_row;

	if (matches && !*row) {
		*row = other->pair->row;
		if (!lot->side)
			turn->pair->cells[is_suspect ? PAIR_SUSPECT : PAIR_STRANGER] =
				other->pair->cells[ROSTER_REFERENCE];
	}
	lot->e->suspects[lot->side] += is_suspect;
	if (is_suspect)
		return;
	result->strangers += matches;
	tally_crossed(lot, turn, other, matches);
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
