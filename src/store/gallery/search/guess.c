#include "guess.h"

#include <math.h>
#include <stdlib.h>
#include <sys/param.h>

#include "store/gallery/segments/row.h"

/* A guess allows for this many standard deviations. */
#define GUESS_SIGMAS 2

static bool guesses_have_room(struct guesses *guesses)
{
	const size_t room = 2 * guesses->room + 16;
	struct guess *list;

	if (guesses->n < guesses->room)
		return true;
	list = realloc(guesses->list, room * sizeof(*list));
	if (!list)
		return false;
	guesses->list = list;
	guesses->room = room;
	return true;
}

/* If rows are in a random order, the number of final hits among those so far is binomial. */
float guesses_make(struct guesses *guesses, const struct gallery_pass *pass,
		   const struct segment_head *head, const struct hits *hits)
{
	const uint64_t end = MIN(pass->rows.before, row_under(pass->gallery->next_row, 0));
	const uint64_t reached = MIN(row_under(head->last_row, 0) + 1, end);
	double share, expected;
	size_t rank;

	/* While a gallery moves to another key, row numbers do not show how far the scan is. */
	if (pass->generations[0] != pass->generations[1])
		return hits_bar(hits);
	guesses->rows = guesses->rows ?: MAX(end - row_under(head->first_row, 0), 1);
	share = 1 - (double)(end - reached) / (double)guesses->rows;
	expected = (double)hits->max * share;
	rank = (size_t)ceil(expected + GUESS_SIGMAS * sqrt(expected * (1 - share)));
	if (rank >= hits->n || !guesses_have_room(guesses))
		return hits_bar(hits);
	guesses->list[guesses->n++] = (struct guess){head->last_row, hits->list[rank].score};
	return hits->list[rank].score;
}

bool guesses_take_wrong(struct guesses *guesses, const struct hits *hits, uint64_t *last_row)
{
	while (guesses->n) {
		const struct guess *guess = &guesses->list[--guesses->n];

		*last_row = guess->last_row;
		if (guess->bar > hits_bar(hits))
			return true;
	}
	return false;
}

void guesses_deinit(struct guesses *guesses)
{
	free(guesses->list);
}
