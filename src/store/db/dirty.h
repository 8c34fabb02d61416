/*
 * The size and the identity of a write transaction.
 *
 * Thread: that of the transaction.
 */
#ifndef STORE_DB_DIRTY_H
#define STORE_DB_DIRTY_H

#include "db.h"

/* Counts the pages that the transaction and its parents have changed. */
uint64_t db_dirty_pages(const struct db_txn *txn);
/*
 * Returns whether work that can continue in the next transaction should do so. A commit stores the
 * numbers of its freed pages as one value, which needs a run of pages if there are too many.
 */
bool db_has_freed_enough(struct db_txn *txn);
/*
 * Returns a number above 0 that changes when a write transaction begins, or a nested one is undone.
 * While it stays the same, no deleted entry comes back.
 */
uint64_t db_attempt(const struct db_txn *txn);

#endif
