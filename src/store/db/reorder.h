/*
 * A damaged key may be out of order in its page. It cannot be found or deleted then, and it
 * misleads the search for its neighbours.
 *
 * Thread: the writer.  Errors: stick to the transaction.  Owns: nothing.
 */
#ifndef STORE_DB_REORDER_H
#define STORE_DB_REORDER_H

#include "db.h"

/*
 * Moves such keys to their places, among the first max entries of a table and of each front.
 * Returns their number.
 */
uint64_t db_reorder(struct db_txn *txn, enum db_table table, uint64_t max);

#endif
