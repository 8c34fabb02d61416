/*
 * Cuts a segment's planes into blocks, over as many transactions as the caller likes. The blocks
 * are written beside the planes, and nobody reads them until the last one is there. An erasure
 * deletes the blocks that have its row, so they are copied again.
 */
#ifndef STORE_GALLERY_RECUT_H
#define STORE_GALLERY_RECUT_H

#include "segment.h"

/*
 * Copies missing blocks until they have max_bytes. If none is missing any more, the blocks replace
 * the planes, and *is_done is true. Returns BM_ECORRUPT if the segment is damaged.
 */
int recut_step(struct db_txn *txn, const struct gallery_record *gallery,
	       const struct segment *segment, size_t max_bytes, bool *is_done) BM_MUST_CHECK;

/* The key of the note that a set still has planes (convert.h). */
static inline struct record_key convert_key(uint32_t set)
{
	return meta_key("converting-", set);
}

/* Removes the note of a set that was dropped. */
static inline void convert_forget(struct db_txn *txn, uint32_t set)
{
	const struct record_key key = convert_key(set);

	db_delete(txn, DB_META, key_bytes(&key));
}

#endif
