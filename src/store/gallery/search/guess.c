#include "guess.h"

#include <math.h>
#include <stdlib.h>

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
float guesses_make(struct guesses *guesses, const struct hits *hits, double done, uint64_t last_row)
{
	const double share = fmin(done, 1), expected = (double)hits->max * share;
	const size_t rank = (size_t)ceil(expected + GUESS_SIGMAS * sqrt(expected * (1 - share)));

	if (rank >= hits->n || !guesses_have_room(guesses))
		return hits_bar(hits);
	guesses->list[guesses->n++] = (struct guess){last_row, hits->list[rank].score};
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
