/*
 * A commit copies the whole path to each leaf that it changes, four or five pages in a large table.
 * A change adds entries to eight tables. So new entries first collect in a front: an LMDB table of
 * a single page. When that is full, they move to their tables together, and share those paths.
 *
 *   front  enum db_table in one byte, key -> value
 *
 * A key is in its table or in the front, never in both. So a deletion is never put off, and
 * db.h presents the two as one table.
 *
 * Thread: that of the transaction.  Errors: an errno or an MDB code.
 */
#ifndef STORE_DB_FRONT_H
#define STORE_DB_FRONT_H

#include <lmdb.h>

#include "db.h"

/* The small entries of the indexes share a front. */
enum front { FRONT_AUDIT, FRONT_CHANGES, FRONT_TAIL, FRONT_INDEXES, FRONTS };
extern const char *const front_names[FRONTS];

/* The LMDB table and key under which an entry is stored. */
struct front_slot {
	MDB_dbi dbi;
	MDB_val key;
	uint8_t buffer[1 + DB_KEY_MAX];
};

/* Returns false if no entry of the table can be in a front now. */
bool front_is_used(struct db_txn *txn, enum db_table table);
/* Finds an entry in the table or its front; MDB_NOTFOUND if it is in neither. */
int front_find(struct db_txn *txn, enum db_table table, struct bytes key, struct front_slot *slot,
	       MDB_val *value) BM_MUST_CHECK;
/* Chooses the slot for a value of len bytes. It empties the front if that has no room. */
int front_place(struct db_txn *txn, enum db_table table, struct bytes key, size_t len,
		struct front_slot *slot) BM_MUST_CHECK;
/*
 * Finds an entry of the table in a front that is used: the first at or after *key with
 * MDB_SET_RANGE, the first after it with MDB_NEXT, or the last with MDB_LAST.
 */
int front_seek(struct db_txn *txn, enum db_table table, MDB_cursor_op op, MDB_val *key,
	       MDB_val *value) BM_MUST_CHECK;

#endif
