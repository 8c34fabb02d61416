#include "reorder.h"

#include <errno.h>
#include <stdlib.h>

#include "env.h"

/* More keys than this are out of order only if the tree itself is damaged. */
#define REORDER_MAX 1024

/* Leaves the cursor on the first key that is not above the one before it. */
static int reorder_find(MDB_cursor *cursor, uint64_t max)
{
	MDB_val before, key;
	int rc = mdb_cursor_get(cursor, &before, NULL, MDB_FIRST);

	for (uint64_t i = 1; !rc && i < max; i++) {
		rc = mdb_cursor_get(cursor, &key, NULL, MDB_NEXT);
		if (rc ||
		    mdb_cmp(mdb_cursor_txn(cursor), mdb_cursor_dbi(cursor), &before, &key) >= 0)
			return rc;
		before = key;
	}
	return rc ? rc : MDB_NOTFOUND;
}

/* Deletes the cursor's entry. The copies of its key and value are one allocation. */
static int reorder_take(MDB_cursor *cursor, MDB_cursor_op op, MDB_val out[2])
{
	MDB_val key, value;
	uint8_t *copy;
	const int rc = mdb_cursor_get(cursor, &key, &value, op);

	if (rc)
		return rc;
	copy = malloc(key.mv_size + value.mv_size + 1);
	if (!copy)
		return ENOMEM;
	memcpy(copy, key.mv_data, key.mv_size);
	out[0].mv_size = key.mv_size;
	out[0].mv_data = copy;
	out[1] = (MDB_val){value.mv_size, memcpy(copy + key.mv_size, value.mv_data, value.mv_size)};
	return mdb_cursor_del(cursor, 0);
}

/* Either of the two keys may be the damaged one, so both are inserted anew. */
static int reorder_pair(struct db_txn *txn, MDB_cursor *cursor)
{
	MDB_val taken[2][2] = {0};
	int rc = reorder_take(cursor, MDB_PREV, taken[0]);

	if (!rc)
		rc = reorder_take(cursor, MDB_NEXT, taken[1]);
	for (size_t i = 0; i < 2; i++) {
		void *copy = taken[i][0].mv_data;

		if (!rc)
			rc = env_put(txn, mdb_cursor_dbi(cursor), &taken[i][0], &taken[i][1],
				     MDB_NOOVERWRITE);
		free(copy);
	}
	return rc == MDB_NOTFOUND || rc == MDB_KEYEXIST ? MDB_CORRUPTED : rc;
}

static uint64_t reorder_tree(struct db_txn *txn, MDB_dbi dbi, uint64_t max)
{
	MDB_cursor *cursor = NULL;
	uint64_t n = 0;
	int rc;

	if (txn->error || dbi == DB_NO_TABLE)
		return 0;
	rc = mdb_cursor_open(txn->handle, dbi, &cursor);
	while (!rc && !(rc = reorder_find(cursor, max)))
		rc = ++n > REORDER_MAX ? MDB_CORRUPTED : reorder_pair(txn, cursor);
	if (cursor)
		mdb_cursor_close(cursor);
	if (rc != MDB_NOTFOUND)
		txn_fail(txn, rc, "reorder");
	return n;
}

uint64_t db_reorder(struct db_txn *txn, enum db_table table, uint64_t max)
{
	uint64_t n = reorder_tree(txn, txn->db->tables[table], max);

	for (size_t i = 0; i < FRONTS; i++)
		n += reorder_tree(txn, txn->db->fronts[i], max);
	return n;
}
