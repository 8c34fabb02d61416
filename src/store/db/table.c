/* Reads and writes the store's tables, one value at a time. */
#include "env.h"

#include <assert.h>
#include <string.h>
#include <sys/param.h>

uint64_t db_state(const struct db_txn *txn)
{
	return txn->handle ? mdb_txn_id(txn->handle) : 0;
}

static atomic_uint_fast64_t *table_changed(struct db *db, enum db_table table, uint32_t set)
{
	return &(table == DB_TAIL ? db->tail_changed : db->segments_changed)[set % ENV_SETS];
}

/* The note comes before the commit, so no reader sees a change without it. */
static void table_note_change(struct db_txn *txn, enum db_table table, struct bytes key)
{
	if (key.len >= sizeof(uint32_t))
		*table_changed(txn->db, table, bytes_get_be32(key.data)) = db_state(txn);
}

bool db_is_unchanged(const struct db_txn *txn, enum db_table table, uint32_t set, uint64_t state)
{
	const uint64_t own = db_state(txn);

	assert(table == DB_SEGMENTS || table == DB_TAIL);
	/* Only the writer's process has the notes. */
	if (!txn->db->writes || !own)
		return false;
	return own == state || *table_changed(txn->db, table, set) <= MIN(own, state);
}

static bool table_find(struct db_txn *txn, enum db_table table, struct bytes key,
		       struct front_slot *slot, MDB_val *value)
{
	int rc;

	if (txn->error || txn->db->tables[table] == DB_NO_TABLE)
		return false;
	rc = front_find(txn, table, key, slot, value);
	if (rc && rc != MDB_NOTFOUND)
		txn_fail(txn, rc, "get");
	return !rc;
}

bool db_get(struct db_txn *txn, enum db_table table, struct bytes key, struct bytes *value)
{
	struct pieces_stub stub;
	struct front_slot slot;
	MDB_val found;

	if (!table_find(txn, table, key, &slot, &found))
		return false;
	if (!value)
		return true;
	*value = env_bytes(found);
	if (pieces_find_stub(*value, &stub))
		*value = pieces_join(txn, &stub);
	else
		db_read_ahead(txn, *value);
	return !txn->error;
}

/* Returns whether the key is there. If its value has pieces, they are deleted. */
static bool table_vacate(struct db_txn *txn, enum db_table table, struct bytes key,
			 struct front_slot *slot)
{
	struct pieces_stub stub;
	MDB_val old;

	if (!table_find(txn, table, key, slot, &old))
		return false;
	if (pieces_find_stub(env_bytes(old), &stub))
		pieces_delete(txn, &stub);
	return !txn->error;
}

static void *table_put_whole(struct db_txn *txn, enum db_table table, struct bytes key,
			     MDB_val value, unsigned flags)
{
	struct front_slot slot;
	int rc;

	if (txn->error)
		return NULL;
	rc = front_place(txn, table, key, value.mv_size, &slot);
	if (!rc)
		rc = env_put(txn, slot.dbi, &slot.key, &value, flags);
	if (rc)
		txn_fail(txn, rc, flags & MDB_RESERVE ? "reserve" : "put");
	return txn->error ? NULL : value.mv_data;
}

/* With MDB_RESERVE, returns the room for the value. Returns NULL on error. */
static void *table_put(struct db_txn *txn, enum db_table table, struct bytes key, MDB_val value,
		       unsigned flags)
{
	struct pieces_stub stub;
	struct front_slot slot;

	pieces_flush(txn);
	if (table == DB_GALLERIES)
		db_journal_add(txn, key);
	if (table == DB_SEGMENTS)
		table_note_change(txn, table, key);
	if (env_stat_table(txn, txn->db->pieces).ms_entries)
		(void)table_vacate(txn, table, key, &slot);
	if (txn->error || !pieces_are_due(txn, table, value.mv_size))
		return table_put_whole(txn, table, key, value, flags);
	if (flags & MDB_RESERVE)
		value.mv_data = pieces_reserve(txn, value.mv_size, &stub);
	else
		stub = pieces_put(txn, env_bytes(value));
	(void)table_put_whole(txn, table, key, (MDB_val){sizeof(stub), &stub}, flags & MDB_APPEND);
	return txn->error ? NULL : value.mv_data;
}

void db_put(struct db_txn *txn, enum db_table table, struct bytes key, struct bytes value)
{
	(void)table_put(txn, table, key, env_val(value), 0);
}

void db_put_ascending(struct db_txn *txn, enum db_table table, struct bytes key, struct bytes value)
{
	(void)table_put(txn, table, key, env_val(value), MDB_APPEND);
}

/* Appending fills pages. A normal split of a page with three long changes leaves only two. */
void *db_reserve(struct db_txn *txn, enum db_table table, struct bytes key, size_t len)
{
	return table_put(txn, table, key, (MDB_val){len, NULL},
			 MDB_RESERVE | (table == DB_CHANGES ? MDB_APPEND : 0));
}

bool db_delete(struct db_txn *txn, enum db_table table, struct bytes key)
{
	struct front_slot slot;
	int rc;

	pieces_flush(txn);
	if (!table_vacate(txn, table, key, &slot))
		return false;
	if (table == DB_GALLERIES)
		db_journal_add(txn, key);
	if (table == DB_SEGMENTS || table == DB_TAIL)
		table_note_change(txn, table, key);
	rc = env_delete(txn, slot.dbi, &slot.key);
	if (rc)
		txn_fail(txn, rc, "delete");
	return !rc;
}

void db_put_record(struct db_txn *txn, enum db_table table, struct bytes key, void *record,
		   size_t len)
{
	db_record_stamp(record, len);
	db_put(txn, table, key, (struct bytes){record, len});
}

uint64_t db_count(struct db_txn *txn, enum db_table table)
{
	uint64_t n = env_stat_table(txn, txn->db->tables[table]).ms_entries;
	MDB_val key = {0}, value;
	int rc = front_is_used(txn, table) ? 0 : MDB_NOTFOUND;

	while (!rc && !(rc = front_seek(txn, table, MDB_NEXT, &key, &value)))
		n++;
	if (rc != MDB_NOTFOUND)
		txn_fail(txn, rc, "count");
	return txn->error ? 0 : n;
}
