#include "env.h"

#include <errno.h>
#include <stdio.h>

#include "base/log.h"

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

MDB_stat env_stat_table(struct db_txn *txn, MDB_dbi dbi)
{
	MDB_stat stat = {0};
	const int rc = txn->error || dbi == DB_NO_TABLE ? 0 : mdb_stat(txn->handle, dbi, &stat);

	if (rc)
		txn_fail(txn, rc, "count");
	return stat;
}

int env_put(struct db_txn *txn, MDB_dbi dbi, MDB_val *key, MDB_val *value, unsigned flags)
{
	const int rc = mdb_put(txn->handle, dbi, key, value, flags);

	return rc == MDB_KEYEXIST
		       ? mdb_put(txn->handle, dbi, key, value, flags & ~(unsigned)MDB_APPEND)
		       : rc;
}

int env_seek(MDB_cursor *cursor, MDB_cursor_op op, MDB_val *key, MDB_val *value)
{
	const MDB_val from = *key;
	const int rc = mdb_cursor_get(cursor, key, value, op == MDB_NEXT ? MDB_SET_RANGE : op);

	if (rc || op != MDB_NEXT ||
	    mdb_cmp(mdb_cursor_txn(cursor), mdb_cursor_dbi(cursor), key, &from))
		return rc;
	return mdb_cursor_get(cursor, key, value, MDB_NEXT);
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
	log_error("store_failed", "operation=%s error=%s", what, mdb_strerror(rc));
}
