/* Counts results, for all rows and for each group. */
#include <math.h>

#include "lot.h"
#include "policy/step/step.h"

/* Returns the counts that a row belongs to: one for each column, and then those of all rows. */
static struct counts *tally_counts(const struct lot *lot, const struct turn *turn, size_t side,
				   size_t at)
{
	return at < lot->e->n_columns ? &turn->groups[at]->of[side] : &lot->e->all[side];
}

/* Only the purpose's own target is measured, so a match counts as reaching every target. */
static void tally_trial(struct counts *counts, enum rates_kind kind, const struct pair *pair,
			bool matches)
{
	rates_count(&counts->rates, kind, pair->person, matches ? RATES_POINTS : 0, matches, 1);
}

static void tally_pair(const struct lot *lot, struct counts *counts, const struct turn *turn,
		       const struct turn *stranger, bool matches)
{
	counts->crossed++;
	counts->visits += lot->subjects[turn->on.subject + 1] - lot->subjects[turn->on.subject];
	tally_trial(counts, RATES_STRANGERS, turn->pair, matches);
	tally_trial(counts, RATES_REFERENCES, stranger->pair, matches);
}

/* A group counts the strangers within it, because an impostor chooses a document that fits. */
void tally_crossed(const struct lot *lot, const struct turn *turn, const struct turn *stranger,
		   bool matches, bool is_mislabelled)
{
	for (size_t i = 0; i <= lot->e->n_columns; i++) {
		struct counts *counts = tally_counts(lot, turn, lot->side, i);

		if (counts == tally_counts(lot, stranger, lot->side, i))
			tally_pair(lot, counts, turn, stranger, matches);
	}
	if (!is_mislabelled)
		tally_pair(lot, &lot->e->sound[lot->side], turn, stranger, matches);
}

/* What one side has done with the rows of a transaction. */
struct traveller {
	const struct pair *first;
	const struct result *last; /* that the gate asks for */
	size_t tries, captures;
	bool ever_matches;
};

static int tally_traveller(const struct traveller *t, struct counts *counts)
{
	const bool passes = t->last->step == NEXT_STEP(GO_ON);

	counts->tries += t->tries;
	counts->captures += t->captures;
	if (t->first->is_impostor) {
		counts->impostors++;
		counts->impostors_through += passes;
		counts->impostors_later += !passes && t->ever_matches;
		return 0;
	}
	tally_trial(counts, RATES_GENUINE, t->first, passes);
	if (passes)
		return funnel_add(&counts->funnel,
				  t->tries == 1 ? FUNNEL_FIRST_TRY : FUNNEL_LATER_TRY, 1);
	counts->cases += t->last->has_case;
	counts->out_of_tries += t->last->step == NEXT_STEP(CAPTURE_AGAIN);
	return funnel_add(&counts->funnel, t->last->stop, 1);
}

static bool tally_is_mislabelled(const struct side *side, const struct pair *pair,
				 const struct result *result)
{
	return pair->is_impostor
		       ? result_passes(result) && side_sees_one_person(side, result->score)
		       : result->crossed_rows[CROSSING_MISLABELLED] != 0;
}

static int tally_side(const struct lot *lot, size_t at, const struct turn *tries, size_t n)
{
	struct evaluation *e = lot->e;
	const struct side *side = &e->sides[at];
	struct traveller t = {.first = tries->pair, .tries = tries_follow(side, at, tries, n)};
	size_t mislabelled = 0;
	int error;

	t.last = &tries[t.tries - 1].pair->results[at];
	for (size_t i = 0; i < n; i++) {
		struct result *result = &tries[i].pair->results[at];

		memmove(result->traveller, result_name(t.last), strlen(result_name(t.last)) + 1);
		result->is_mislabelled = tally_is_mislabelled(side, tries[i].pair, result);
		mislabelled += result->is_mislabelled;
		t.captures += result->sent;
		t.ever_matches |= result_passes(result);
	}
	e->mislabelled[at] += mislabelled;
	error = mislabelled ? 0 : tally_traveller(&t, &e->sound[at]);
	for (size_t i = 0; !error && i <= e->n_columns; i++)
		error = tally_traveller(&t, tally_counts(lot, tries, at, i));
	return error;
}

static void tally_agree(struct agreement *a, const struct pair *pair, bool other_passes)
{
	uint64_t(*people)[2] = pair->is_impostor ? a->impostors : a->travellers;

	people[other_passes][result_ends_through(pair->results)]++;
}

/* The former system let a traveller through if it passed any try. An unknown word may mean that. */
static void tally_former(struct evaluation *e, const struct turn *tries, size_t n)
{
	struct pair *said[WORD_YES + 1] = {0}, *now = NULL;

	for (size_t i = n; i-- > 0;) {
		said[tries[i].pair->former] = tries[i].pair;
		if (tries[i].pair->results->step == NEXT_STEP(GO_ON))
			now = tries[i].pair;
	}
	if (!said[WORD_YES] && (said[WORD_UNKNOWN] || !said[WORD_NO]))
		return;
	tally_agree(&e->former, tries->pair, said[WORD_YES]);
	if (now)
		now->former_differs = !said[WORD_YES];
	else if (said[WORD_YES])
		said[WORD_YES]->former_differs = true;
}

static void tally_row(struct evaluation *e, const struct pair *pair)
{
	const struct result *result = pair->results;
	const double step =
		floor((double)(result->score - result->threshold) / MARGIN_STEP) + MARGIN_BELOW;

	e->played++;
	e->answered += result->decision != 0;
	e->unnamed += !*pair->cells[ROSTER_SUBJECT];
	e->undated += pair->reference_days < 0;
	e->ageless += pair->age < 0;
	e->unsent_frames += pair->n_frames > e->sides->purpose->max_frames;
	e->unplaced += !side_find_camera(e->sides, pair->cells[ROSTER_SITE]);
	if (result->band && !pair->is_impostor)
		e->margins[(size_t)fmin(fmax(step, 0), MARGIN_STEPS - 1)]++;
}

static int tally_order(const void *a, const void *b)
{
	const struct pair *x = ((const struct turn *)a)->pair, *y = ((const struct turn *)b)->pair;

	if (x->person != y->person)
		return x->person < y->person ? -1 : 1;
	if (x->transaction != y->transaction)
		return x->transaction < y->transaction ? -1 : 1;
	if (x->is_impostor != y->is_impostor)
		return x->is_impostor ? 1 : -1;
	return (x->row > y->row) - (x->row < y->row);
}

static size_t tally_count_tries(const struct turn *turns, size_t left)
{
	const struct pair *first = turns->pair;
	size_t n = 1;

	while (first->transaction && n < left && turns[n].pair->person == first->person &&
	       turns[n].pair->transaction == first->transaction &&
	       turns[n].pair->is_impostor == first->is_impostor)
		n++;
	return n;
}

int tally_lot(struct lot *lot)
{
	struct evaluation *e = lot->e;
	int error = lot_drop_skipped(lot);

	qsort(lot->turns, lot->n, sizeof(*lot->turns), tally_order);
	for (size_t at = 0, n; !error && at < lot->n; at += n) {
		const struct turn *tries = &lot->turns[at];

		n = tally_count_tries(tries, lot->n - at);
		for (size_t side = 0; !error && side < e->n_sides; side++)
			error = tally_side(lot, side, tries, n);
		tally_former(e, tries, n);
		if (e->n_sides > 1)
			tally_agree(&e->second, tries->pair,
				    result_ends_through(&tries->pair->results[1]));
	}
	for (size_t i = 0; !error && i < lot->n; i++) {
		tally_row(e, lot->turns[i].pair);
		error = pair_sort_by_row(e->done, lot->turns[i].pair);
	}
	return error;
}

void tally_finish(struct evaluation *e)
{
	for (size_t side = 0; side < e->n_sides; side++) {
		funnel_sort(&e->all[side].funnel);
		funnel_sort(&e->sound[side].funnel);
		for (const struct column *c = e->columns; c < e->columns + e->n_columns; c++) {
			for (size_t i = 0; i < c->n; i++)
				funnel_sort(&c->groups[i].of[side].funnel);
		}
	}
}
