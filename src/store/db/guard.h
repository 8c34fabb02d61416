/*
 * Checks the pages that a write is about to change or free. LMDB frees whichever pages a header
 * names, so one wrong bit there would destroy other people's records.
 *
 * Thread: the writer's; guard_judge_run any.
 * Errors: an errno, or MDB_CORRUPTED, which has been noted. LMDB's transaction is unchanged.
 */
#ifndef STORE_DB_GUARD_H
#define STORE_DB_GUARD_H

#include "db.h"
#include "tree.h"

enum guard_write { GUARD_PUT, GUARD_DELETE };

/*
 * Call these before LMDB stores or deletes a key. They may rewrite the header of the old value.
 * *is_last is true if the key is above all others. guard_delete may return MDB_NOTFOUND.
 */
int guard_put(struct db_txn *txn, MDB_dbi dbi, struct bytes key, bool *is_last) BM_MUST_CHECK;
int guard_delete(struct db_txn *txn, MDB_dbi dbi, struct bytes key) BM_MUST_CHECK;
/* The same for the entry that a cursor has found. */
int guard_entry(struct db_txn *txn, struct tree_cursor *cursor,
		enum guard_write write) BM_MUST_CHECK;
/* Call this when a write transaction begins. It checks the pages that LMDB changes by itself. */
int guard_begin(struct db_txn *txn) BM_MUST_CHECK;
/*
 * Call this before each commit. A transaction that has freed an unreadable page may have copied its
 * zeros, so it fails.
 */
int guard_commit(struct db_txn *txn) BM_MUST_CHECK;

enum guard_verdict {
	RUN_RIGHT,
	RUN_WRONG_HEADER, /* the pages are the value's, and its header can be rewritten */
	RUN_MISPLACED,    /* some of the pages are free, unreadable, or another's */
};
/* Judges a run of a committed state, whose value needs n pages. */
enum guard_verdict guard_judge_run(const struct forest *forest, size_t first, size_t n);
/* Rewrites the header of a run in the file, and the key that a piece begins with. */
int guard_rewrite_header(struct db *db, const char *table, struct bytes key, size_t first,
			 size_t n) BM_MUST_CHECK;

#endif
