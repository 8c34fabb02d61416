#include "front.h"

#include <string.h>

#include "env.h"

/* The room for entries in a page, and what LMDB adds to each at most. */
#define FRONT_ROOM     4080
#define FRONT_OVERHEAD 11
/* Longer entries would empty the front too often to save anything. */
#define FRONT_ENTRY_MAX (FRONT_ROOM / 3)

const char *const front_names[FRONTS] = {
	[FRONT_AUDIT] = "front_audit",
	[FRONT_CHANGES] = "front_changes",
	[FRONT_TAIL] = "front_tail",
	[FRONT_INDEXES] = "front_indexes",
};

/* Returns FRONTS for a table that has no front. */
static enum front front_of(unsigned table)
{
	switch (table) {
	case DB_AUDIT:
		return FRONT_AUDIT;
	case DB_CHANGES:
		return FRONT_CHANGES;
	case DB_TAIL:
		return FRONT_TAIL;
	case DB_REQUESTS:
	case DB_REQUEST_AGE:
	case DB_REQUEST_OWNERS:
	case DB_CHANGE_OWNERS:
	case DB_EXPIRY:
		return FRONT_INDEXES;
	default:
		return FRONTS;
	}
}

void db_use_fronts(struct db_txn *txn)
{
	txn->open_fronts = (1u << FRONTS) - 1;
}

static MDB_dbi front_dbi(const struct db_txn *txn, unsigned table)
{
	return front_of(table) < FRONTS ? txn->db->fronts[front_of(table)] : DB_NO_TABLE;
}

bool front_is_used(struct db_txn *txn, enum db_table table)
{
	return env_stat_table(txn, front_dbi(txn, table)).ms_entries;
}

static void front_slot_inside(const struct db_txn *txn, enum db_table table, struct bytes key,
			      struct front_slot *slot)
{
	slot->dbi = front_dbi(txn, table);
	slot->buffer[0] = (uint8_t)table;
	slot->key = (MDB_val){1 + key.len, slot->buffer};
	if (key.len)
		memcpy(slot->buffer + 1, key.data, key.len);
}

static void front_slot_behind(const struct db_txn *txn, enum db_table table, struct bytes key,
			      struct front_slot *slot)
{
	slot->dbi = txn->db->tables[table];
	slot->key = env_val(key);
}

int front_find(struct db_txn *txn, enum db_table table, struct bytes key, struct front_slot *slot,
	       MDB_val *value)
{
	int rc;

	front_slot_behind(txn, table, key, slot);
	rc = env_get(txn, slot->dbi, &slot->key, value);
	if (rc != MDB_NOTFOUND || key.len >= DB_KEY_MAX || !front_is_used(txn, table))
		return rc;
	front_slot_inside(txn, table, key, slot);
	return env_get(txn, slot->dbi, &slot->key, value);
}

/* Takes the table's number off a front's key. Returns DB_TABLES for a key that has no more. */
static unsigned front_split_key(MDB_val *key)
{
	uint8_t *bytes = key->mv_data;

	if (key->mv_size < 2)
		return DB_TABLES;
	*key = (MDB_val){key->mv_size - 1, bytes + 1};
	return bytes[0];
}

/*
 * Measures a front. That also checks its page, before front_empty lets LMDB's own cursor read it.
 */
static int front_measure(struct db_txn *txn, MDB_dbi dbi, size_t *used)
{
	struct tree_cursor cursor;
	MDB_val key = {0}, value;
	int rc = env_seek(txn, dbi, &cursor, MDB_SET_RANGE, &key, &value);

	for (*used = 0; !rc; rc = env_step(txn, &cursor, MDB_NEXT, &key, &value))
		*used += FRONT_OVERHEAD + key.mv_size + value.mv_size;
	return rc == MDB_NOTFOUND ? 0 : rc;
}

static int front_empty(struct db_txn *txn, MDB_cursor *cursor)
{
	MDB_val key, value;
	int rc = 0;

	while (!rc && !(rc = mdb_cursor_get(cursor, &key, &value, MDB_FIRST))) {
		const unsigned table = front_split_key(&key);

		if (table >= DB_TABLES || front_dbi(txn, table) != mdb_cursor_dbi(cursor))
			return MDB_CORRUPTED;
		rc = env_put(txn, txn->db->tables[table], &key, &value, MDB_APPEND);
		if (!rc)
			rc = mdb_cursor_del(cursor, 0);
	}
	return rc == MDB_NOTFOUND ? 0 : rc;
}

/* Keeps *admits if the front has room for `size` more bytes. Otherwise it empties the front. */
static int front_admit(struct db_txn *txn, enum db_table table, size_t size, bool *admits)
{
	MDB_cursor *cursor;
	size_t used;
	int rc = front_measure(txn, front_dbi(txn, table), &used);

	*admits = *admits && size <= FRONT_ENTRY_MAX && used + size <= FRONT_ROOM;
	if (rc || *admits)
		return rc;
	rc = mdb_cursor_open(txn->handle, front_dbi(txn, table), &cursor);
	if (rc)
		return rc;
	rc = front_empty(txn, cursor);
	mdb_cursor_close(cursor);
	return rc;
}

int front_place(struct db_txn *txn, enum db_table table, struct bytes key, size_t len,
		struct front_slot *slot)
{
	const unsigned bit = 1u << front_of(table);
	struct db_txn *top = txn->top;
	MDB_val value;
	bool admits;
	int rc;

	front_slot_behind(txn, table, key, slot);
	admits = top->open_fronts & bit && key.len < DB_KEY_MAX;
	/* A table of one page costs no more than a front. */
	if (!front_is_used(txn, table) && (!admits || env_stat_table(txn, slot->dbi).ms_depth < 2))
		return 0;
	rc = env_get(txn, slot->dbi, &slot->key, &value);
	if (rc != MDB_NOTFOUND)
		return rc;
	rc = front_admit(txn, table, FRONT_OVERHEAD + 1 + key.len + len, &admits);
	/* Once this transaction has copied the paths, its further entries use them, too. */
	if (admits)
		front_slot_inside(txn, table, key, slot);
	else
		top->open_fronts &= ~bit;
	return rc;
}

/* Moves to the last entry before those of the next table. */
static int front_seek_last(struct db_txn *txn, enum db_table table, MDB_val *key, MDB_val *value)
{
	const MDB_dbi dbi = front_dbi(txn, table);
	uint8_t next = (uint8_t)(table + 1);
	struct tree_cursor cursor;
	const int rc = env_seek(txn, dbi, &cursor, MDB_SET_RANGE, &(MDB_val){1, &next}, value);

	if (rc == MDB_NOTFOUND)
		return env_seek(txn, dbi, &cursor, MDB_LAST, key, value);
	return rc ? rc : env_step(txn, &cursor, MDB_PREV, key, value);
}

int front_seek(struct db_txn *txn, enum db_table table, MDB_cursor_op op, MDB_val *key,
	       MDB_val *value)
{
	struct tree_cursor cursor;
	struct front_slot slot;
	int rc;

	if (key->mv_size > DB_KEY_MAX)
		return MDB_BAD_VALSIZE;
	front_slot_inside(txn, table, env_bytes(*key), &slot);
	rc = op == MDB_LAST ? front_seek_last(txn, table, &slot.key, value)
			    : env_seek(txn, slot.dbi, &cursor, op, &slot.key, value);
	if (rc)
		return rc;
	*key = slot.key;
	return front_split_key(key) == table ? 0 : MDB_NOTFOUND;
}
