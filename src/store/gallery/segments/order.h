/*
 * The order of a gallery's rows. A row is found in the first segment that ends at or above it, so:
 *
 *   - the rows of a segment ascend;
 *   - no other row is between the first and the last row of a segment.
 *
 * A row keeps its number when it moves to another generation of the key. So a new segment must
 * also leave room for the rows that have not moved yet.
 */
#ifndef STORE_GALLERY_ORDER_H
#define STORE_GALLERY_ORDER_H

#include "segment.h"

/*
 * Returns how many of the tail's first rows should be sealed now, max at most: a full run, or the
 * rows before a segment. Returns 0 while a segment is half moved and its rows are the first.
 */
uint32_t order_rows_due(struct db_txn *txn, const struct gallery_record *gallery, uint32_t max);
/* Returns BM_ECORRUPT if a new segment of these rows would break the order. */
int order_admit(struct db_txn *txn, const struct gallery_record *gallery,
		const struct row_facts *facts, uint32_t n) BM_MUST_CHECK;
bool order_segment_ascends(struct db_txn *txn, const struct gallery_record *gallery,
			   const struct segment *segment);
/*
 * Finds the next segment that breaks the order. *from is 0 at first, and is then kept above the
 * segments that were in order. Returns false at the end, or with the transaction's error set.
 */
bool order_find_misplaced(struct db_txn *txn, const struct gallery_record *gallery, uint64_t *from,
			  struct segment *out);

#endif
