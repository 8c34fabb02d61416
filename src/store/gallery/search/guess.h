/*
 * A search without a threshold learns its bar late, and codes exclude few rows until then. So a
 * scan guesses the final bar from the rows so far. In the end it repeats each segment for which the
 * guess was too high. A wrong guess therefore costs time, and never a subject
 * (src/match/PROOFS.md).
 *
 * Thread: that of the scan.
 */
#ifndef STORE_GALLERY_GUESS_H
#define STORE_GALLERY_GUESS_H

#include "scan.h"
#include "store/gallery/segments/segment.h"

/* A zeroed one is empty. */
struct guesses {
	struct guess {
		uint64_t last_row; /* of the segment */
		float bar;
	} * list;
	size_t n, room;
	uint64_t rows; /* from the first segment to the end of the pass */
};

/* Returns the bar for a segment, and remembers it. Without a guess, it is the certain one. */
float guesses_make(struct guesses *guesses, const struct gallery_pass *pass,
		   const struct segment_head *head, const struct hits *hits);
/* Takes out a segment whose bar was above the certain one. Returns false if none is left. */
bool guesses_take_wrong(struct guesses *guesses, const struct hits *hits, uint64_t *last_row);
void guesses_deinit(struct guesses *guesses);

#endif
