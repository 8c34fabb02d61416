/*
 * The journal names the galleries that this process has written last. It is a ring in memory, and
 * its entries are numbered from 0. Every write to DB_GALLERIES adds one before its commit, and an
 * undone transaction leaves its entries. gallery/changed.h reads the journal.
 *
 * Thread: any.  Errors: none.  Owns: nothing.
 */
#ifndef STORE_DB_JOURNAL_H
#define STORE_DB_JOURNAL_H

#include "db.h"

#define DB_JOURNAL_ENTRIES  4096
#define DB_JOURNAL_NAME_MAX 64

struct db_journal_entry {
	uint64_t state;    /* db_state of the transaction that wrote it */
	uint64_t repeated; /* the number of a later entry for the same gallery; or 0 */
	char gallery[DB_JOURNAL_NAME_MAX + 1];
};

/* For a write that concerns a gallery, but leaves its record as it is. */
void db_journal_add(struct db_txn *txn, struct bytes gallery);
/* Returns the number that the next entry will get. */
uint64_t db_journal_end(struct db *db);
/* Returns false if an entry below that end has been overwritten. */
bool db_journal_read(struct db *db, uint64_t number, struct db_journal_entry *out);
/* Returns false if the store is only read here, so that its journal misses every change. */
bool db_journal_is_kept(const struct db *db);

#endif
