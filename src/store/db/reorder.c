#include "reorder.h"

#include <errno.h>
#include <stdlib.h>

#include "env.h"
#include "guard.h"

/* More keys than this are out of order only if the tree itself is damaged. */
#define REORDER_MAX 1024

/*
 * Finds the position of the first key that is not above the one before it, and checks that both can
 * be deleted. The search ends at a damaged page, which is for its readers to report.
 */
static int reorder_find(struct db_txn *txn, MDB_dbi dbi, uint64_t max, uint64_t *position)
{
	struct tree_cursor cursor;
	struct bytes before = {0};
	int rc = env_open_tree(txn, dbi, &cursor);

	if (rc)
		return rc;
	rc = tree_seek(&cursor, before);
	for (*position = 0; !rc && tree_compare(&cursor.tree, before, cursor.node.key) < 0;) {
		before = cursor.node.key;
		rc = ++*position < max ? tree_next(&cursor) : MDB_NOTFOUND;
	}
	if (rc)
		return MDB_NOTFOUND;
	rc = guard_entry(txn, &cursor, GUARD_DELETE);
	if (!rc)
		rc = tree_previous(&cursor);
	return rc ? rc : guard_entry(txn, &cursor, GUARD_DELETE);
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

/* No search finds such a key, so LMDB's cursor has to walk there. */
static int reorder_at(struct db_txn *txn, MDB_dbi dbi, uint64_t position)
{
	MDB_cursor *cursor;
	MDB_val key;
	int rc = mdb_cursor_open(txn->handle, dbi, &cursor);

	if (rc)
		return rc;
	txn->db->edits++;
	for (uint64_t i = 0; !rc && i <= position; i++)
		rc = mdb_cursor_get(cursor, &key, NULL, MDB_NEXT);
	if (!rc)
		rc = reorder_pair(txn, cursor);
	mdb_cursor_close(cursor);
	return rc;
}

static uint64_t reorder_tree(struct db_txn *txn, MDB_dbi dbi, uint64_t max)
{
	uint64_t n = 0, position = 0;
	int rc = 0;

	if (txn->error || dbi == DB_NO_TABLE)
		return 0;
	while (!rc && !(rc = reorder_find(txn, dbi, max, &position)))
		rc = ++n > REORDER_MAX ? MDB_CORRUPTED : reorder_at(txn, dbi, position);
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
