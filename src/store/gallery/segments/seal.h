/*
 * How segments are made: from the tail, and from others that have become sparse. Rows keep their
 * numbers, so these are the same on every node, whenever it does this.
 */
#ifndef STORE_GALLERY_SEAL_H
#define STORE_GALLERY_SEAL_H

#include "segment.h"

/* A segment while it is made. */
struct seal {
	struct row_facts *facts;
	float *floats;
	uint32_t n, room;
};
int seal_init(struct seal *seal, uint32_t rows, size_t dim) BM_MUST_CHECK;
/* Wipes what it has. */
void seal_deinit(struct seal *seal, size_t dim);
/* Moves the first rows of the tail here, behind those that it has. */
int seal_take_tail(struct db_txn *txn, const struct gallery_record *gallery, struct seal *seal,
		   uint32_t rows) BM_MUST_CHECK;
/*
 * Writes the rows as a segment. What was in the store under their numbers is gone by now. Returns
 * BM_ECORRUPT if the segment would overlap other rows (order.h).
 */
int seal_write(struct db_txn *txn, struct gallery_record *gallery,
	       const struct seal *seal) BM_MUST_CHECK;

/* Writes the first rows of the tail as a segment. */
int segment_seal(struct db_txn *txn, struct gallery_record *gallery, uint32_t rows) BM_MUST_CHECK;
/* Returns the live rows of a segment to the tail, unchanged, and removes the segment. */
int segment_unseal(struct db_txn *txn, struct gallery_record *gallery,
		   const struct segment *segment) BM_MUST_CHECK;
/* Makes one segment of the live rows of neighbours, SEGMENT_ROWS at most; none where none lives. */
int segments_join(struct db_txn *txn, struct gallery_record *gallery,
		  const struct segment *segments, size_t n) BM_MUST_CHECK;

#endif
