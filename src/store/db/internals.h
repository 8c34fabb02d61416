/*
 * LMDB has no call that returns its map, a table's root, or the pages that a transaction has
 * changed. This file reads them from LMDB's own structures, whose beginnings are the same in every
 * version since 0.9.24. internals_are_known tests that when a store is opened.
 *
 * Thread: that of the transaction. Nothing here allocates or takes a lock.
 */
#ifndef STORE_DB_INTERNALS_H
#define STORE_DB_INTERNALS_H

#include "tree.h"

/* Compares the structures of a read transaction with what LMDB's calls return. */
bool internals_are_known(MDB_txn *txn);
const uint8_t *internals_map(const MDB_env *env);
/* Returns the state of a transaction, without `writer` and `in_file`. */
struct forest internals_forest(MDB_txn *txn);
/* Returns a table's record. mdb_stat must have brought it up to date in this transaction. */
struct page_table internals_table(MDB_txn *txn, MDB_dbi dbi);
/* Returns a page that the state's writer has made, or NULL. */
const uint8_t *internals_own_page(const struct forest *forest, size_t number);
/* Counts the pages that a write transaction and its parents have in memory, or have freed. */
uint64_t internals_count_dirty(MDB_txn *txn);
uint64_t internals_count_freed(MDB_txn *txn);
/* Returns a count, and then the pages that this transaction and its committed children have freed.
 */
const size_t *internals_freed(MDB_txn *txn);
/* Zeroes the unused parts of a write transaction's branches and leaves. */
void internals_clear_dirty(MDB_txn *txn);

#endif
