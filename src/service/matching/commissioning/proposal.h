/*
 * An endpoint's recent scores, and the threshold that follows from them. All values are log odds.
 *
 * For a target of 1 %, the threshold is the median less three robust deviations, but at least 4
 * less. Another target scales this distance by the ratio of the two normal quantiles. The distance
 * is wider than a normal distribution would need, because an hour shows only one light.
 *
 * Scores more than 4 below the median are left out first. Attacks that have matched hardly move a
 * median, but they would widen the spread.
 *
 * Thread: any.  Errors: none.  Owns: nothing.
 */
#ifndef SERVICE_COMMISSIONING_PROPOSAL_H
#define SERVICE_COMMISSIONING_PROPOSAL_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define SCORE_RING_LEN 50
/* A proposal needs this many people. */
#define PROPOSAL_PEOPLE 30

/* One score for each ticket, oldest first. A ring begins as zeros. */
struct score_ring {
	size_t n;
	uint32_t tickets[SCORE_RING_LEN];
	float odds[SCORE_RING_LEN];
};

/* Returns the place of a ticket, or the ring's n if it has none. */
size_t score_ring_find(const struct score_ring *ring, uint32_t ticket);
/* Appends a score. It replaces that of the same ticket, or else the oldest of a full ring. */
void score_ring_add(struct score_ring *ring, uint32_t ticket, float odds);
/* Adds the last n scores of another ring, or all if it has fewer. Repeating this adds nobody. */
void score_ring_merge(struct score_ring *ring, const struct score_ring *from, size_t n);
/* Returns whether the latest scores clearly differ from the earlier ones, as under another light.
 */
bool score_ring_has_shifted(const struct score_ring *before, const struct score_ring *since);

/* These two convert between a score from 0 to 1 and its log odds. */
float proposal_odds(float score);
float proposal_score(float odds);

/* Sorts the values, and returns their median. n must not be 0. */
float proposal_median(float *odds, size_t n);
/*
 * Sorts the values, and returns their threshold for a target share. n must not be 0. Only a low
 * median takes the threshold below `usual`, the pack's default; a wide spread does not.
 */
float proposal_threshold(float *odds, size_t n, double bpcer, float usual);

#endif
