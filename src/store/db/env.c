#include "env.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "base/log.h"
#include "internals.h"

/* A free list that fills this many pages has about 16,000 entries. */
#define ENV_SHORT_FREE_LIST 32
/* With fewer pages left at the end of the map, a run may not fit there. */
#define ENV_LAST_PAGES 1024

static const char *const table_names[DB_TABLES] = {
	[DB_META] = "meta",
	[DB_GALLERIES] = "galleries",
	[DB_SUBJECTS] = "subjects",
	[DB_TAIL] = "tail",
	[DB_SEGMENTS] = "segments",
	[DB_REQUESTS] = "requests",
	[DB_REQUEST_AGE] = "request_age",
	[DB_AUDIT] = "audit",
	[DB_CHANGES] = "changes",
	[DB_CHANGE_OWNERS] = "change_owners",
	[DB_EXPIRY] = "expiry",
	[DB_HOLDS] = "holds",
	[DB_REQUEST_OWNERS] = "request_owners",
	[DB_IMAGES] = "images",
	[DB_ITEMS] = "items",
	[DB_ITEM_OWNERS] = "item_owners",
	[DB_RATES] = "rates",
	[DB_AUDIT_INDEX] = "audit_index",
};

const char *db_table_name(enum db_table table)
{
	return table_names[table];
}

/* A line for each slot: process, thread, and the transaction or "-"; one of titles before. */
static int env_count_reader(const char *line, void *ctx)
{
	struct env_readers *readers = ctx;
	size_t txn;

	if (sscanf(line, "%*d %*x %zu", &txn) == 1) {
		readers->n++;
		readers->oldest = txn < readers->oldest ? txn : readers->oldest;
	}
	return 0;
}

/* LMDB gives them only as text. */
int env_list_readers(MDB_env *env, struct env_readers *out)
{
	*out = (struct env_readers){.oldest = SIZE_MAX};
	return mdb_reader_list(env, env_count_reader, out) < 0 ? EIO : 0;
}

uint64_t db_reader_lag(struct db_txn *txn)
{
	const size_t last = mdb_txn_id(txn->handle) - 1;
	struct env_readers readers;

	return !env_list_readers(txn->db->env, &readers) && readers.oldest < last
		       ? last - readers.oldest
		       : 0;
}

struct forest env_forest(const struct db *db, MDB_txn *handle)
{
	struct forest forest;

	if (db->is_snapshot)
		return db->committed;
	forest = internals_forest(handle);
	forest.in_file = atomic_load_explicit(&db->in_file, memory_order_relaxed);
	return forest;
}

/* mdb_stat fails if the transaction cannot be used, and otherwise loads the table's record. */
static int env_find_tree(struct db_txn *txn, MDB_dbi dbi, struct tree *out)
{
	MDB_stat stat;
	int rc;

	*out = txn->db->trees[dbi];
	if (txn->db->is_snapshot)
		return 0;
	fault_enter(TREE_MAIN);
	rc = mdb_stat(txn->handle, dbi, &stat);
	if (!rc)
		out->table = internals_table(txn->handle, dbi);
	return rc;
}

int env_open_tree(struct db_txn *txn, MDB_dbi dbi, struct tree_cursor *cursor)
{
	const int rc = dbi == DB_NO_TABLE ? MDB_NOTFOUND : env_find_tree(txn, dbi, &cursor->tree);

	cursor->depth = 0;
	if (rc)
		return rc;
	fault_enter(cursor->tree.name);
	cursor->forest = env_forest(txn->db, txn->handle);
	cursor->edits = txn->writes ? txn->db->edits : 0;
	cursor->forest.writer = txn->writes ? txn->handle : NULL;
	return 0;
}

MDB_stat env_stat_table(struct db_txn *txn, MDB_dbi dbi)
{
	struct tree tree = {0};
	const int rc = txn->error || dbi == DB_NO_TABLE ? 0 : env_find_tree(txn, dbi, &tree);

	if (rc)
		txn_fail(txn, rc, "count");
	return (MDB_stat){.ms_psize = (unsigned)txn->db->page_size,
			  .ms_depth = tree.table.depth,
			  .ms_branch_pages = tree.table.branches,
			  .ms_leaf_pages = tree.table.leaves,
			  .ms_overflow_pages = tree.table.run_pages,
			  .ms_entries = tree.table.entries};
}

bool env_lacks_runs(struct db_txn *txn)
{
	const MDB_stat list = env_stat_table(txn, FREE_TABLE);
	MDB_envinfo info;

	if (list.ms_leaf_pages + list.ms_overflow_pages > ENV_SHORT_FREE_LIST)
		return true;
	return !txn->error && !mdb_env_info(txn->db->env, &info) &&
	       internals_forest(txn->handle).end + ENV_LAST_PAGES >
		       info.me_mapsize / txn->db->page_size;
}

static int env_found(struct db_txn *txn, const struct tree_cursor *cursor, int rc, MDB_val *key,
		     MDB_val *value)
{
	if (rc)
		return fault_of_cursor(txn->db, cursor, rc);
	*key = env_val(cursor->node.key);
	*value = env_val(cursor->node.value);
	return 0;
}

int env_get(struct db_txn *txn, MDB_dbi dbi, const MDB_val *key, MDB_val *value)
{
	struct tree_cursor cursor;
	MDB_val found;
	const int rc = key->mv_size ? env_open_tree(txn, dbi, &cursor) : MDB_BAD_VALSIZE;

	return rc ? rc
		  : env_found(txn, &cursor, tree_find(&cursor, env_bytes(*key)), &found, value);
}

int env_seek(struct db_txn *txn, MDB_dbi dbi, struct tree_cursor *cursor, MDB_cursor_op op,
	     MDB_val *key, MDB_val *value)
{
	const struct bytes from = env_bytes(*key);
	int rc = env_open_tree(txn, dbi, cursor);

	if (rc)
		return rc;
	rc = op == MDB_LAST ? tree_last(cursor) : tree_seek(cursor, from);
	/* A damaged key may be out of order, and must not lead a walk in circles. */
	while (!rc && (op == MDB_NEXT || cursor->forest.is_lax) &&
	       tree_compare(&cursor->tree, cursor->node.key, from) < (op == MDB_NEXT))
		rc = tree_next(cursor);
	return env_found(txn, cursor, rc, key, value);
}

int env_step(struct db_txn *txn, struct tree_cursor *cursor, MDB_cursor_op op, MDB_val *key,
	     MDB_val *value)
{
	fault_enter(cursor->tree.name);
	return env_found(txn, cursor, op == MDB_NEXT ? tree_next(cursor) : tree_previous(cursor),
			 key, value);
}

int env_error(int rc)
{
	switch (rc) {
	case 0:
		return 0;
	case ENOMEM:
		return BM_ENOMEM;
	case MDB_MAP_FULL:
	case MDB_TXN_FULL:
		return BM_EMAPFULL;
	case ENOSPC:
	case EDQUOT:
		return BM_EFULL;
	case MDB_READERS_FULL:
		return BM_EBUSY;
	case MDB_CORRUPTED:
	case MDB_PAGE_NOTFOUND:
	case MDB_PANIC:
	case MDB_INVALID:
		return BM_ECORRUPT;
	case MDB_VERSION_MISMATCH:
		return BM_ESTOREVER;
	default:
		return BM_EIO;
	}
}

void txn_fail(struct db_txn *txn, int rc, const char *what)
{
	if (txn->error)
		return;
	txn->error = env_error(rc);
	fault_of_result(txn->db, rc);
	log_error("store_failed", "operation=%s error=%s", what, mdb_strerror(rc));
}
