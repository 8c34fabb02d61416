/*
 * Heads in the store, so that a start or an idle hour does not cost a read of all templates. The
 * writer stores the heads that were computed in memory. They are a cache: heads that are missing,
 * damaged or of other axes are computed again. Errors stick to the transaction.
 *
 *   meta      "axes-", a set -> struct stored_axes, floats
 *   segments  set, last row, PLANE_HEADS, the block's last position -> struct stored_heads, heads
 */
#ifndef STORE_GALLERY_HEADS_STORE_H
#define STORE_GALLERY_HEADS_STORE_H

#include "heads.h"

/* Fills in the axes of new heads. Returns false if none are stored for their generation. */
bool heads_store_read_axes(struct db_txn *txn, const struct gallery_record *gallery,
			   struct heads *heads);
/* Returns a checksum that identifies the axes of these heads. */
uint64_t heads_store_axes_sum(const struct heads *heads);
/* Stores the axes, unless they are there. */
int heads_store_write_axes(struct db_txn *txn, const struct heads *heads) BM_MUST_CHECK;
/* Deletes the axes of a set. */
void heads_store_forget(struct db_txn *txn, uint32_t set);

bool heads_store_has(struct db_txn *txn, const struct gallery_record *gallery,
		     const struct segment *segment);
/* Copies the heads of a segment to a plane. Returns false unless all are there. */
bool heads_store_read(struct db_txn *txn, const struct heads *heads,
		      const struct gallery_record *gallery, const struct segment *segment,
		      uint8_t *plane);
/* Stores the heads of the segment's live rows, in place of any others. */
void heads_store_write(struct db_txn *txn, const struct heads *heads,
		       const struct gallery_record *gallery, const struct segment *segment,
		       const uint8_t *plane);
/* Erases the head of the row at a position, if it is stored. */
void heads_store_erase(struct db_txn *txn, const struct gallery_record *gallery,
		       const struct segment *segment, uint32_t at);

#endif
