/* Counts results, for all rows and for each group. */
#include <math.h>

#include "lot.h"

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

/* A group counts the strangers within it, because an impostor chooses a document that fits. */
void tally_crossed(const struct lot *lot, const struct turn *turn, const struct turn *stranger,
		   bool matches)
{
	for (size_t i = 0; i <= lot->e->n_columns; i++) {
		struct counts *counts = tally_counts(lot, turn, lot->side, i);

		if (counts != tally_counts(lot, stranger, lot->side, i))
			continue;
		tally_trial(counts, RATES_STRANGERS, turn->pair, matches);
		tally_trial(counts, RATES_REFERENCES, stranger->pair, matches);
	}
}

/* A traveller passes with the first try that matches. Otherwise the last try gives the reason. */
static int tally_traveller(const struct side *side, size_t at, const struct turn *tries, size_t n,
			   struct counts *counts)
{
	const struct result *result = &tries->pair->results[at];
	size_t used = 1;

	for (size_t i = 0; i < n; i++)
		counts->captures += tries[i].pair->results[at].was_sent;
	if (tries->pair->is_impostor) {
		counts->impostors++;
		counts->impostors_through += result_passes(result);
		return 0;
	}
	while (used < n && !result_passes(result))
		result = &tries[used++].pair->results[at];
	tally_trial(counts, RATES_GENUINE, tries->pair, result_passes(result));
	if (result_passes(result))
		return funnel_add(&counts->funnel, used == 1 ? FUNNEL_FIRST_TRY : FUNNEL_LATER_TRY,
				  1);
	counts->cases += side_opens_case(side, result->stop);
	return funnel_add(&counts->funnel, result->stop, 1);
}

static void tally_row(struct evaluation *e, const struct pair *pair)
{
	const struct result *result = pair->results;
	const double step =
		floor((double)(result->score - result->threshold) / MARGIN_STEP) + MARGIN_BELOW;

	e->played++;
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
	return (x->row > y->row) - (x->row < y->row);
}

static size_t tally_count_tries(const struct turn *turns, size_t left)
{
	const struct pair *first = turns->pair;
	size_t n = 1;

	while (first->transaction && n < left && turns[n].pair->person == first->person &&
	       turns[n].pair->transaction == first->transaction)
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
		for (size_t side = 0; side < e->n_sides; side++) {
			for (size_t i = 0; !error && i <= e->n_columns; i++)
				error = tally_traveller(&e->sides[side], side, tries, n,
							tally_counts(lot, tries, side, i));
		}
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
		for (const struct column *c = e->columns; c < e->columns + e->n_columns; c++) {
			for (size_t i = 0; i < c->n; i++)
				funnel_sort(&c->groups[i].of[side].funnel);
		}
	}
}
