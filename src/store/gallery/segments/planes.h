/*
 * The layout of segments before version 12: the facts of all rows in one value, their codes in
 * another, and their floats in parts of 64 rows. Such segments are read and erased from until they
 * are converted (convert.h). No new ones are written. Errors stick to the transaction.
 */
#ifndef STORE_GALLERY_PLANES_H
#define STORE_GALLERY_PLANES_H

#include "segment.h"

#define PLANES_PART_ROWS  64
#define PLANES_VALUE_BITS 32

/* Shorter values were filled up to 4,096 bytes, so that they have pages of their own. */
static inline size_t planes_len(size_t len)
{
	return len < 4096 ? 4096 : len;
}

/* They return the bytes of a row in the map, or NULL. */
const uint8_t *planes_facts(struct segment_reader *reader, uint32_t at);
const uint8_t *planes_floats(struct segment_reader *reader, uint32_t at);
/* Returns the sign bits, which the nibbles follow, or NULL. */
const uint8_t *planes_codes(struct db_txn *txn, const struct gallery_record *gallery,
			    const struct segment *segment);
/* Also deletes the blocks that the row was already copied to (recut.h). */
void planes_erase(struct db_txn *txn, const struct gallery_record *gallery,
		  const struct segment *segment, uint32_t at);
void planes_drop(struct db_txn *txn, const struct gallery_record *gallery,
		 const struct segment *segment);

#endif
