/*
 * The second half of a search. The store finds subjects by the pack's score, which is never below
 * the corrected one. The sieve keeps those whose corrected score matches, too, and who pass the
 * rule for small galleries.
 */
#ifndef SERVICE_DECIDE_SIEVE_H
#define SERVICE_DECIDE_SIEVE_H

#include "neighbourhood.h"

/* Of one gallery. A zeroed one keeps everybody. */
struct sieve {
	struct neighbourhoods neighbourhoods;
	struct gallery_store *store;
	const struct gallery_info *gallery;
	const struct strictness *how;
	float dropped;       /* the best score of a subject who was not kept; 0 for none */
	struct search *near; /* gets the near misses, in the search's arena; may be NULL */
};

/* Names the gallery's sample in how. Borrows both. */
void sieve_open(struct sieve *sieve, const struct service_call *call,
		const struct gallery_info *gallery, struct strictness *how);
void sieve_close(struct sieve *sieve);

/* The max_candidates to search with, so that the wanted number is left as a rule. */
size_t sieve_room(const struct sieve *sieve, size_t wanted);
/*
 * Leaves the best `wanted` candidates that match in the result of a search, with their deductions.
 * If the list was too short to be sure of them, it searches again. Returns the search's error, too.
 */
int sieve_apply(struct sieve *sieve, struct gallery_snapshot *snapshot,
		struct gallery_search *search, size_t wanted) BM_MUST_CHECK;

#endif
