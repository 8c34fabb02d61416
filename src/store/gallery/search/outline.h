/*
 * The outline of a set: what every search would otherwise read from the store. It has a copy of
 * each segment's head, and four-bit codes of the tail's rows. It shows one state of the store and
 * never changes, so searches share it without a lock. outlines_keep replaces it after a change.
 *
 * A search may see an older or a newer state. The functions here then use only what holds in the
 * search's own state, and read the store for the rest. They accept NULL for an outline.
 *
 * Thread: any, but only one calls outlines_keep.
 */
#ifndef STORE_GALLERY_OUTLINE_H
#define STORE_GALLERY_OUTLINE_H

#include <stdatomic.h>

#include "store/gallery/records/handle.h"
#include "store/gallery/segments/segment.h"

/* Returns a set's outline until outline_close. If there is none, it asks for one. */
struct outline *outline_open(struct gallery_store *store, const struct gallery_record *gallery);
void outline_close(struct outline *outline);

/* Works like segment_at_or_after. */
bool outline_find_segment(const struct outline *outline, struct db_txn *txn,
			  const struct gallery_record *gallery, uint64_t row, struct segment *out);

/* Rows of the tail, in order and under one generation. The outline owns their codes. */
struct outline_tail {
	size_t n;
	const uint64_t *numbers;
	const uint8_t *nibbles;
	uint64_t live[SEGMENT_ROWS / 64]; /* the rows that the search sees, and asks for */
};

/*
 * Finds the codes of the tail's rows in `part`, from the row *next on. *next is then the row from
 * which the tail has to be read from the store.
 */
int outline_find_tail(const struct outline *outline, struct db_txn *txn,
		      const struct gallery_record *gallery, const struct gallery_rows *part,
		      uint64_t *next, struct outline_tail *out) BM_MUST_CHECK;

/* Makes the outlines that were asked for or are out of date, and drops those that are idle. */
void outlines_keep(struct gallery_store *store, const atomic_bool *stop);
void outlines_forget_all(struct gallery_store *store);

#endif
