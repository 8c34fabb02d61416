/*
 * The environment behind the door, and what the files of this module share.
 */
#ifndef STORE_DB_ENV_H
#define STORE_DB_ENV_H

#include <limits.h>
#include <lmdb.h>
#include <pthread.h>
#include <stdatomic.h>

#include "db.h"
#include "fault.h"
#include "front.h"
#include "journal.h"
#include "pieces.h"
#include "rest.h"
#include "scrub.h"

/* LMDB's own two tables, the store's, their fronts, and the pieces. */
#define ENV_TREES (MAIN_TABLE + 1 + DB_TABLES + FRONTS + 1)

/* Sets whose numbers differ by a multiple of this share their notes of changes. */
#define ENV_SETS 256

struct db {
	MDB_env *env; /* NULL in a snapshot */
	char *path;
	bool writes;
	MDB_dbi tables[DB_TABLES], fronts[FRONTS], pieces;
	size_t page_size;
	struct tree trees[ENV_TREES]; /* by MDB_dbi; only a snapshot has more than their names */
	struct forest
		committed; /* of a snapshot, or the state that the writer's transaction began at */
	atomic_size_t in_file; /* pages, as last measured */
	size_t free_checked;   /* the writer's: pages at the head of the free list (guard.c) */
	size_t holes_checked;  /* the writer's: holes that were looked for in the free list */
	uint64_t edits;        /* the writer's: grows before each write, which moves entries */
	uint64_t attempts;     /* the writer's: see db_attempt */
	/* The last states in which a set's segments were written, and its tail lost a row. */
	atomic_uint_fast64_t segments_changed[ENV_SETS], tail_changed[ENV_SETS];
	struct faults faults;
	atomic_bool is_unsafe; /* FAULT_UNSAFE was noted */
	int lock_fd, dir_fd;
	atomic_bool read_only;
	struct scrub *scrub; /* the writer's; NULL where deleted data stay in the file */
	size_t unclean;      /* the last transaction, where scrub_commit has failed; or 0 */
	bool scrubs_gently;
	atomic_bool scrub_wanted;
	atomic_size_t erased; /* the last transaction that asked for a scrub */

	/* The map moves when it grows, and only while nobody looks at it. */
	pthread_mutex_t lock;
	pthread_cond_t changed;
	unsigned users;
	bool growing;
	atomic_bool awaiting; /* the writer waits for readers to end */
	size_t outlasted;     /* the writer's: the last reader that it has waited for in vain */
	struct db_room room;  /* as last measured */
	struct {
		uint64_t end;
		uint64_t latest[DB_JOURNAL_ENTRIES]; /* entries, by the checksum of their gallery */
		struct db_journal_entry entries[DB_JOURNAL_ENTRIES];
	} journal; /* under the same lock */

	/* Snapshots only. A wreck has neither a live store nor a keeper. */
	bool is_snapshot;
	struct db *live;
	struct keeper *keeper;
	struct rest rest;
	atomic_uint_fast64_t walked;
	int (*watch)(void *ctx); /* watch.h */
	void *watch_ctx;
	/*
	 * The ranges of the file that were last read sequentially, by short and by long values. A
	 * check or a dump reads subjects and their pictures in turns.
	 */
	struct env_run {
		uintptr_t start, end, fetched;
	} runs[2];
};

/* A table that came with a later version than the store that is only read. */
#define DB_NO_TABLE UINT_MAX

/* The read transactions under way, of all programs. */
struct env_readers {
	unsigned n;
	size_t oldest; /* the number of the oldest one's state; SIZE_MAX for none */
};
/* errno's value on failure. */
int env_list_readers(MDB_env *env, struct env_readers *out) BM_MUST_CHECK;

static inline MDB_val env_val(struct bytes b)
{
	return (MDB_val){b.len, (void *)(uintptr_t)b.data};
}

static inline struct bytes env_bytes(MDB_val v)
{
	return (struct bytes){v.mv_data, v.mv_size};
}

/* db.c: these two enclose each use of the map, so that it cannot grow and move meanwhile. */
void db_enter(struct db *db);
void db_leave(struct db *db);
/* Call these after the map or the file has changed its size. */
void db_watch_map(struct db *db);
void db_measure_file(struct db *db);
int db_clear_dead_readers(struct db *db);

/* Returns the committed state that a transaction has begun at. A snapshot needs no handle. */
struct forest env_forest(const struct db *db, MDB_txn *handle);
/* Prepares a cursor for a table as it is now. After a write it has to be prepared again. */
int env_open_tree(struct db_txn *txn, MDB_dbi dbi, struct tree_cursor *cursor) BM_MUST_CHECK;
/* Returns zeros for DB_NO_TABLE, and after an error, which sticks to the transaction. */
MDB_stat env_stat_table(struct db_txn *txn, MDB_dbi dbi);
/* Returns whether the writer's search for a run of pages may take long, or fail. */
bool env_lacks_runs(struct db_txn *txn);
/* Like mdb_put, but MDB_APPEND is a hint: a key that is not the greatest is stored, too. */
int env_put(struct db_txn *txn, MDB_dbi dbi, MDB_val *key, MDB_val *value,
	    unsigned flags) BM_MUST_CHECK;
int env_delete(struct db_txn *txn, MDB_dbi dbi, MDB_val *key) BM_MUST_CHECK;
/* These three read as LMDB's calls do, but with the checked reader. They note damaged pages. */
int env_get(struct db_txn *txn, MDB_dbi dbi, const MDB_val *key, MDB_val *value) BM_MUST_CHECK;
/* Takes MDB_SET_RANGE, MDB_LAST, or MDB_NEXT for the entry after *key. It prepares the cursor. */
int env_seek(struct db_txn *txn, MDB_dbi dbi, struct tree_cursor *cursor, MDB_cursor_op op,
	     MDB_val *key, MDB_val *value) BM_MUST_CHECK;
/* Takes MDB_NEXT or MDB_PREV. */
int env_step(struct db_txn *txn, struct tree_cursor *cursor, MDB_cursor_op op, MDB_val *key,
	     MDB_val *value) BM_MUST_CHECK;

/* The error for an errno or an MDB code. */
int env_error(int rc) BM_MUST_CHECK;
/* Logs a failure and makes it the transaction's error, unless it has one. */
void txn_fail(struct db_txn *txn, int rc, const char *what);

/* db_prefetch without a log line, for a caller that may take no lock. Returns an errno. */
int resident_prefetch(struct bytes part);
void resident_add(struct db_fetch *fetch, struct bytes part);

#endif
