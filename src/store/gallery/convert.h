/*
 * Converts the segments of a store before version 12 from planes to blocks, one segment after the
 * other, while the daemon serves. The next segment reuses the pages of the last, so the file
 * hardly grows. Rows keep their numbers and values: other nodes notice nothing.
 *
 *   meta  "converting-", a set -> struct convert_record, until the set is converted
 */
#ifndef STORE_GALLERY_CONVERT_H
#define STORE_GALLERY_CONVERT_H

#include "handle.h"

/* Notes that the segments of a set have to be converted. Errors stick to the transaction. */
void convert_begin(struct db_txn *txn, const struct gallery_record *gallery);
/* Converts the set's next segment, or a part of it while decisions wait. *did is false if there is
 * none. */
int convert_step(struct gallery_store *store, struct db_txn *txn, struct gallery_record *gallery,
		 bool *did) BM_MUST_CHECK;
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
