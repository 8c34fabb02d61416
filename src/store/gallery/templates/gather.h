/*
 * New rows in memory, while many changes are followed at once: a segment's worth becomes a segment
 * without having been in the tail. What reads or removes rows flushes them first.
 */
#ifndef STORE_GALLERY_GATHER_H
#define STORE_GALLERY_GATHER_H

#include "store/gallery/records/handle.h"

/* Adds a row under the gallery's next number, to the tail where none are gathered. */
int gather_add(struct gallery_store *store, struct db_txn *txn, struct gallery_record *gallery,
	       struct row_facts *facts, const float *floats) BM_MUST_CHECK;
/* Writes to the tail what is in memory. */
int gather_flush(struct gallery_store *store, struct db_txn *txn) BM_MUST_CHECK;

#endif
