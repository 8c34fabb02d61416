/* Reads and writes the store's tables: single values, cursors and records with checksums. */
#include "env.h"

#include <assert.h>
#include <string.h>

/* Reads count as sequential if the gap between values is at most this many bytes. */
#define RUN_GAP    (8 << 10)
#define RUN_LEAST  (64 << 10)
#define AHEAD_MOST (128 << 10)
/* A longer value has pages of its own, which a walk through the keys does not touch. */
#define INLINE_MOST 2000

static MDB_val table_val(struct bytes b)
{
	return (MDB_val){b.len, (void *)(uintptr_t)b.data};
}

static struct bytes table_bytes(MDB_val v)
{
	return (struct bytes){v.mv_data, v.mv_size};
}

/* A quarter of a run's length is read ahead, so little is wasted when the run ends. */
void db_read_ahead(struct db_txn *txn, struct bytes value)
{
	const uintptr_t at = (uintptr_t)value.data, end = at + value.len;
	struct db *db = txn->db;
	size_t ahead;

	if (!db->frozen)
		return;
	if (at < db->run.start || at > db->run.end + RUN_GAP) {
		db->run.start = db->run.fetched = at - at % RUN_GAP;
		db->run.end = end;
	}
	db->run.end = end > db->run.end ? end : db->run.end;
	ahead = end - db->run.start < RUN_LEAST ? 0 : (end - db->run.start) / 4;
	ahead = ahead < AHEAD_MOST ? ahead : AHEAD_MOST;
	if (end + ahead / 2 <= db->run.fetched || (!ahead && value.len < RUN_GAP))
		return;
	/* One hint covers no more than the disk's own readahead. */
	for (uintptr_t from = at > db->run.fetched ? at : db->run.fetched; from < end + ahead;
	     from += AHEAD_MOST) {
		const size_t left = end + ahead - from;

		db_prefetch((struct bytes){value.data + (from - at),
					   left < AHEAD_MOST ? left : AHEAD_MOST});
	}
	db->run.fetched = end + ahead;
}

bool db_get(struct db_txn *txn, enum db_table table, struct bytes key, struct bytes *value)
{
	MDB_val k = table_val(key), v;
	int rc;

	if (txn->error || txn->db->tables[table] == DB_NO_TABLE)
		return false;
	rc = mdb_get(txn->handle, txn->db->tables[table], &k, &v);
	if (rc) {
		if (rc != MDB_NOTFOUND)
			txn_fail(txn, rc, "get");
		return false;
	}
	*value = table_bytes(v);
	db_read_ahead(txn, *value);
	return true;
}

void db_put(struct db_txn *txn, enum db_table table, struct bytes key, struct bytes value)
{
	MDB_val k = table_val(key), v = table_val(value);
	int rc;

	if (txn->error)
		return;
	rc = mdb_put(txn->handle, txn->db->tables[table], &k, &v, 0);
	if (rc)
		txn_fail(txn, rc, "put");
}

void db_put_ascending(struct db_txn *txn, enum db_table table, struct bytes key, struct bytes value)
{
	MDB_val k = table_val(key), v = table_val(value);
	int rc;

	if (txn->error)
		return;
	rc = mdb_put(txn->handle, txn->db->tables[table], &k, &v, MDB_APPEND);
	if (rc == MDB_KEYEXIST)
		db_put(txn, table, key, value);
	else if (rc)
		txn_fail(txn, rc, "append");
}

void *db_reserve(struct db_txn *txn, enum db_table table, struct bytes key, size_t len)
{
	MDB_val k = table_val(key), v = {len, NULL};
	int rc;

	if (txn->error)
		return NULL;
	/*
	 * Appending fills pages. A normal split of a page with three long changes leaves only two.
	 */
	rc = mdb_put(txn->handle, txn->db->tables[table], &k, &v,
		     MDB_RESERVE | (table == DB_CHANGES ? MDB_APPEND : 0));
	if (rc == MDB_KEYEXIST)
		rc = mdb_put(txn->handle, txn->db->tables[table], &k, &v, MDB_RESERVE);
	if (rc) {
		txn_fail(txn, rc, "reserve");
		return NULL;
	}
	return v.mv_data;
}

bool db_delete(struct db_txn *txn, enum db_table table, struct bytes key)
{
	MDB_val k = table_val(key);
	int rc;

	if (txn->error)
		return false;
	rc = mdb_del(txn->handle, txn->db->tables[table], &k, NULL);
	if (rc && rc != MDB_NOTFOUND)
		txn_fail(txn, rc, "delete");
	return !rc;
}

void db_cursor_open(struct db_txn *txn, enum db_table table, struct db_cursor *cursor)
{
	MDB_cursor *handle;
	int rc;

	*cursor = (struct db_cursor){.txn = txn};
	if (txn->error || txn->db->tables[table] == DB_NO_TABLE)
		return;
	rc = mdb_cursor_open(txn->handle, txn->db->tables[table], &handle);
	if (rc)
		txn_fail(txn, rc, "cursor");
	else
		cursor->handle = handle;
}

void db_cursor_close(struct db_cursor *cursor)
{
	if (cursor->handle)
		mdb_cursor_close(cursor->handle);
	cursor->handle = NULL;
}

static bool cursor_move(struct db_cursor *cursor, MDB_val k, MDB_cursor_op op, struct bytes *found,
			struct bytes *value)
{
	MDB_val v;
	int rc;

	if (!cursor->handle || cursor->txn->error)
		return false;
	rc = mdb_cursor_get(cursor->handle, &k, &v, op);
	if (rc) {
		if (rc != MDB_NOTFOUND)
			txn_fail(cursor->txn, rc, "cursor_get");
		return false;
	}
	*found = table_bytes(k);
	*value = table_bytes(v);
	if (value->len <= INLINE_MOST)
		db_read_ahead(cursor->txn, *value);
	return true;
}

bool db_cursor_seek(struct db_cursor *cursor, struct bytes key, struct bytes *found,
		    struct bytes *value)
{
	return cursor_move(cursor, table_val(key), MDB_SET_RANGE, found, value);
}

bool db_cursor_next(struct db_cursor *cursor, struct bytes *found, struct bytes *value)
{
	return cursor_move(cursor, (MDB_val){0, NULL}, MDB_NEXT, found, value);
}

bool db_cursor_last(struct db_cursor *cursor, struct bytes *found, struct bytes *value)
{
	return cursor_move(cursor, (MDB_val){0, NULL}, MDB_LAST, found, value);
}

void db_cursor_delete(struct db_cursor *cursor)
{
	int rc;

	if (!cursor->handle || cursor->txn->error)
		return;
	rc = mdb_cursor_del(cursor->handle, 0);
	if (rc)
		txn_fail(cursor->txn, rc, "cursor_delete");
}

void db_each_open(struct db_txn *txn, enum db_table table, struct bytes from, size_t prefix,
		  struct db_each *each)
{
	assert(prefix <= from.len && prefix <= sizeof(each->prefix));
	memcpy(each->prefix, from.data, prefix);
	each->prefix_len = prefix;
	db_cursor_open(txn, table, &each->cursor);
	each->is_ahead = true;
	each->more = cursor_move(&each->cursor, table_val(from), MDB_SET_RANGE, &each->key,
				 &each->value);
}

void db_each_open_all(struct db_txn *txn, enum db_table table, struct db_each *each)
{
	/* No key sorts before a zero. */
	db_each_open(txn, table, (struct bytes){(const uint8_t *)"", 1}, 0, each);
}

bool db_each_next(struct db_each *each)
{
	if (!each->is_ahead)
		each->more = db_cursor_next(&each->cursor, &each->key, &each->value);
	each->is_ahead = false;
	return each->more && each->key.len >= each->prefix_len &&
	       !memcmp(each->key.data, each->prefix, each->prefix_len);
}

void db_each_close(struct db_each *each)
{
	db_cursor_close(&each->cursor);
}

static uint64_t table_record_sum(const void *record, size_t len)
{
	return bytes_checksum((const uint8_t *)record + sizeof(uint64_t), len - sizeof(uint64_t));
}

void db_record_stamp(void *record, size_t len)
{
	uint64_t sum = table_record_sum(record, len);

	memcpy(record, &sum, sizeof(sum));
}

int db_record_check(struct bytes value, size_t min)
{
	uint64_t sum;

	if (value.len < min || value.len < sizeof(sum))
		return BM_ECORRUPT;
	memcpy(&sum, value.data, sizeof(sum));
	return sum == table_record_sum(value.data, value.len) ? 0 : BM_ECORRUPT;
}

void db_put_record(struct db_txn *txn, enum db_table table, struct bytes key, void *record,
		   size_t len)
{
	db_record_stamp(record, len);
	db_put(txn, table, key, (struct bytes){record, len});
}

uint64_t db_count(struct db_txn *txn, enum db_table table)
{
	MDB_stat stat;
	int rc;

	if (txn->error || txn->db->tables[table] == DB_NO_TABLE)
		return 0;
	rc = mdb_stat(txn->handle, txn->db->tables[table], &stat);
	if (rc)
		txn_fail(txn, rc, "count");
	return rc ? 0 : stat.ms_entries;
}
