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
#include "front.h"
#include "pieces.h"
#include "rest.h"
#include "scrub.h"

struct db {
	MDB_env *env;
	MDB_dbi tables[DB_TABLES], fronts[FRONTS], pieces;
	size_t page_size;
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

	/* Snapshots only: the live store, and the one transaction that all readers share. */
	struct db *live;
	struct keeper *keeper;
	MDB_txn *frozen;
	struct rest rest;
	int (*watch)(void *ctx); /* watch.h */
	void *watch_ctx;
	struct {
		uintptr_t start, end, fetched;
	} run; /* the range of the file that was last read sequentially */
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

/* Returns zeros for DB_NO_TABLE, and after an error, which sticks to the transaction. */
MDB_stat env_stat_table(struct db_txn *txn, MDB_dbi dbi);
/* Returns whether so many pages are free that the search for a run of them may take long. */
bool env_has_long_free_list(struct db_txn *txn);
/* Like mdb_put, but MDB_APPEND is a hint: a key that is not the greatest is stored, too. */
int env_put(struct db_txn *txn, MDB_dbi dbi, MDB_val *key, MDB_val *value,
	    unsigned flags) BM_MUST_CHECK;
int env_delete(struct db_txn *txn, MDB_dbi dbi, MDB_val *key) BM_MUST_CHECK;
/* Like mdb_cursor_get, but MDB_NEXT finds the entry after *key, wherever the cursor is. */
int env_seek(MDB_cursor *cursor, MDB_cursor_op op, MDB_val *key, MDB_val *value) BM_MUST_CHECK;

/* The error for an errno or an MDB code. */
int env_error(int rc) BM_MUST_CHECK;
/* Logs a failure and makes it the transaction's error, unless it has one. */
void txn_fail(struct db_txn *txn, int rc, const char *what);

/* db_prefetch without a log line, for a caller that may take no lock. Returns an errno. */
int resident_prefetch(struct bytes part);
void resident_add(struct db_fetch *fetch, struct bytes part);

#endif
