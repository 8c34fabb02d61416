/*
 * From a segment back to the tail.
 */
#ifndef STORE_GALLERY_MOVE_H
#define STORE_GALLERY_MOVE_H

#include "store/gallery/records/handle.h"
#include "store/gallery/segments/segment.h"

/*
 * Rows moved in one transaction: some ten milliseconds of the writer's time, and a bound
 * on the pages that LMDB holds, as it keeps those of its largest transaction for good.
 */
#define STEP_ROWS 256
/* While decisions wait, a step takes about as long as one of their commits. */
#define STEP_ROWS_GENTLE 4
/* The tiny segments of tests take several steps, too. */
static inline size_t move_step_rows(const struct gallery_store *store)
{
	if (store->segment_rows < 64)
		return 1;
	return store->is_gentle ? STEP_ROWS_GENTLE : STEP_ROWS;
}
/* Moves rows to the tail, under the key that rows get there; they keep their numbers. */
int rows_move(struct gallery_store *store, struct db_txn *txn, struct gallery_record *gallery,
	      const uint64_t *rows, size_t n) BM_MUST_CHECK;
/*
 * Moves the first rows of a segment to the tail. Once all have moved, they are sealed again if
 * other segments lie between them and the rest of the tail.
 */
int segment_empty(struct gallery_store *store, struct db_txn *txn, struct gallery_record *gallery,
		  const struct segment *segment) BM_MUST_CHECK;

#endif
