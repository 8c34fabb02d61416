/* Reads and writes the store's tables: single values, and records with checksums. */
#include "env.h"

#include <string.h>
#include <time.h>

#include "base/priority.h"
#include "watch.h"

/* Reads count as sequential if the gap between values is at most this many bytes. */
#define RUN_GAP    (8 << 10)
#define RUN_LEAST  (64 << 10)
#define AHEAD_MOST (128 << 10)

void db_watch(struct db *snapshot, int (*watch)(void *ctx), void *ctx)
{
	snapshot->watch = watch;
	snapshot->watch_ctx = ctx;
}

static void table_rest(struct db_txn *txn)
{
	struct db *snapshot = txn->db;
	struct timespec rest = {0};
	MDB_envinfo live;

	if (snapshot->live && !mdb_env_info(snapshot->live->env, &live))
		rest.tv_nsec =
			rest_due_ns(&snapshot->rest, live.me_last_txnid, clock_monotonic_ns());
	if (rest.tv_nsec)
		(void)nanosleep(&rest, NULL);
	if (snapshot->watch && !txn->error)
		txn->error = snapshot->watch(snapshot->watch_ctx);
}

/* A quarter of a run's length is read ahead, so little is wasted when the run ends. */
void db_read_ahead(struct db_txn *txn, struct bytes value)
{
	const uintptr_t at = (uintptr_t)value.data, end = at + value.len;
	struct db *db = txn->db;
	struct env_run *run = &db->runs[value.len > db->page_size / 2];
	size_t ahead;

	if (!db->is_snapshot)
		return;
	if (priority_work(value.len))
		table_rest(txn);
	if (at < run->start || at > run->end + RUN_GAP) {
		run->start = run->fetched = at - at % RUN_GAP;
		run->end = end;
	}
	run->end = end > run->end ? end : run->end;
	ahead = end - run->start < RUN_LEAST ? 0 : (end - run->start) / 4;
	ahead = ahead < AHEAD_MOST ? ahead : AHEAD_MOST;
	if (end + ahead / 2 <= run->fetched || (!ahead && value.len < RUN_GAP))
		return;
	/* One hint covers no more than the disk's own readahead. */
	for (uintptr_t from = at > run->fetched ? at : run->fetched; from < end + ahead;
	     from += AHEAD_MOST) {
		const size_t left = end + ahead - from;

		db_prefetch((struct bytes){value.data + (from - at),
					   left < AHEAD_MOST ? left : AHEAD_MOST});
	}
	run->fetched = end + ahead;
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
	rc = env_delete(txn, slot.dbi, &slot.key);
	if (rc)
		txn_fail(txn, rc, "delete");
	return !rc;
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
	uint64_t n = env_stat_table(txn, txn->db->tables[table]).ms_entries;
	MDB_val key = {0}, value;
	int rc = front_is_used(txn, table) ? 0 : MDB_NOTFOUND;

	while (!rc && !(rc = front_seek(txn, table, MDB_NEXT, &key, &value)))
		n++;
	if (rc != MDB_NOTFOUND)
		txn_fail(txn, rc, "count");
	return txn->error ? 0 : n;
}
