/*
 * Converts the segments of a store before version 12 from planes to blocks, one segment after the
 * other, while the daemon serves. The next segment reuses the pages of the last, so the file
 * hardly grows. Rows keep their numbers and values: other nodes notice nothing.
 *
 *   meta  "converting-", a set -> struct convert_record, until the set is converted
 */
#ifndef STORE_GALLERY_CONVERT_H
#define STORE_GALLERY_CONVERT_H

#include "store/gallery/records/handle.h"

/* Notes that the segments of a set have to be converted. Errors stick to the transaction. */
void convert_begin(struct db_txn *txn, const struct gallery_record *gallery);
/* Returns whether any set has such a note. */
bool convert_is_wanted(struct db_txn *txn);
/* Converts the set's next segment, or a part of it while decisions wait. *did is false if there is
 * none. */
int convert_step(struct gallery_store *store, struct db_txn *txn, struct gallery_record *gallery,
		 bool *did) BM_MUST_CHECK;

#endif
