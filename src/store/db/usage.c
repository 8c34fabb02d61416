#include "usage.h"

#include "env.h"

static uint64_t usage_of_tables(struct db_txn *txn, const MDB_dbi *tables, size_t n)
{
	uint64_t pages = 0;

	for (size_t i = 0; i < n; i++) {
		const MDB_stat stat = env_stat_table(txn, tables[i]);

		pages += stat.ms_branch_pages + stat.ms_leaf_pages + stat.ms_overflow_pages;
	}
	return pages * txn->db->page_size;
}

int db_usage(struct db *db, struct db_usage *out)
{
	struct db_stat stat;
	struct db_txn txn;
	uint64_t data;
	int error = db_begin_read(db, &txn);

	if (error)
		return error;
	data = usage_of_tables(&txn, db->tables, DB_TABLES) +
	       usage_of_tables(&txn, db->fronts, FRONTS) + usage_of_tables(&txn, &db->pieces, 1);
	error = txn.error;
	db_abort(&txn);
	if (!error)
		error = db_stat(db, &stat);
	if (!error)
		*out = (struct db_usage){stat.map_bytes, data,
					 stat.used_bytes > data ? stat.used_bytes - data : 0};
	return error;
}
