/*
 * Attempts by the live face: the faces that have lately failed at each endpoint, and how often.
 *
 * A template stays in memory until its window ends or its last attempt is returned, and is then
 * wiped. The room is fixed. A new face without room replaces the one of its set with the fewest
 * attempts.
 *
 * Thread: any.  Errors: BM_ENOMEM.
 */
#ifndef SERVICE_STANDING_FACE_COUNTS_H
#define SERVICE_STANDING_FACE_COUNTS_H

#include "service/core/input.h"

struct face_counts;

struct face_attempt {
	uint64_t owner;   /* a checksum of endpoint and purpose */
	uint64_t request; /* from its digest; 0 if it is not known */
	struct model_view face;
	unsigned limit;
	uint64_t window_ms;
	bool is_last; /* it uses up all that are left */
};

int face_counts_open(struct face_counts **out) BM_MUST_CHECK;
void face_counts_close(struct face_counts *counts);

/*
 * Takes one of a face's attempts, and sets a ticket for it that is never 0. If none is left, sets
 * *wait_ms to the rest of the window instead. A repeat of the face's last request sets neither.
 * now_ns is monotonic.
 */
int face_counts_take(struct face_counts *counts, const struct face_attempt *attempt, int64_t now_ns,
		     uint64_t *ticket, uint32_t *wait_ms) BM_MUST_CHECK;
/* Returns how many attempts this face has taken. */
unsigned face_counts_of(struct face_counts *counts, const struct face_attempt *attempt,
			int64_t now_ns);
/* Returns how many attempts the face of a ticket has taken. */
unsigned face_counts_get(struct face_counts *counts, uint64_t ticket);
/* The attempt does not count. Those before it stay. */
void face_counts_return(struct face_counts *counts, uint64_t ticket);
/* The attempt stays, but only until face_counts_forgive. */
void face_counts_note_miss(struct face_counts *counts, uint64_t ticket);
/* Gives back the misses of this face. Its other attempts stay. */
void face_counts_forgive(struct face_counts *counts, const struct face_attempt *attempt);
void face_counts_clear(struct face_counts *counts, uint64_t owner);
/* Wipes the faces whose windows have ended. */
void face_counts_expire(struct face_counts *counts, int64_t now_ns);

#endif
