/*
 * The tally: a sum over the names of all items. Two stores at the same place in the change log have
 * the same one, unless a version before 11 has made one of them lose or keep an item by mistake.
 * Errors stick to the transaction.
 *
 *   meta  "items" -> struct tally_record
 */
#ifndef STORE_GALLERY_TALLY_H
#define STORE_GALLERY_TALLY_H

#include "handle.h"

/* Counts an item before it is written or removed. */
void tally_count(struct db_txn *txn, struct bytes name, bool is_written);
/* Compares it with the tally that a followed change has; 0 if that change has none. */
void tally_compare(struct db_txn *txn, uint64_t theirs);
/* Makes it for a store that has none. */
void tally_build(struct db_txn *txn);
/* Whether it agrees with the items. */
bool tally_is_right(struct db_txn *txn);

#endif
