/* Stores and deletes entries with LMDB, after the guard has checked their pages. */
#include "env.h"
#include "guard.h"

/* LMDB's largest page, and what it adds to the key and value of an entry at most. */
#define ENV_PAGE_MAX 32768
#define ENV_OVERHEAD 11
/* Half of a page that is split by count has at least 16 entries of 12 bytes. */
#define ENV_SPLIT_FREES 192
/* A page is split by size if the new entry needs more than this share of it. */
#define ENV_SPLIT_SHARE 16

/* The key and the value may be in the page that the first step changes, so both are copied. */
static int env_put_padded(MDB_txn *txn, MDB_dbi dbi, const MDB_val *key, MDB_val *value,
			  unsigned flags, size_t padded)
{
	uint8_t copy[ENV_PAGE_MAX / ENV_SPLIT_SHARE];
	MDB_val own_key = {key->mv_size, memcpy(copy, key->mv_data, key->mv_size)};
	MDB_val own_value = {value->mv_size, copy + key->mv_size};
	int rc;

	if (!(flags & MDB_RESERVE) && value->mv_size)
		memcpy(own_value.mv_data, value->mv_data, value->mv_size);
	rc = mdb_put(txn, dbi, &own_key, &(MDB_val){padded, NULL}, MDB_RESERVE);
	if (!rc)
		rc = mdb_put(txn, dbi, &own_key, flags & MDB_RESERVE ? value : &own_value, flags);
	bytes_wipe(copy, sizeof(copy));
	return rc;
}

/*
 * LMDB before 0.9.30 splits a page of 32 or more entries by their count, unless the new entry is
 * long or the last. With pages above 4 KiB, a half of short entries may then free too little room,
 * and the transaction fails with MDB_PAGE_FULL (ITS#9806). So an entry of medium length is first
 * stored as a long one, and then shortened, which splits nothing.
 */
static int env_insert(struct db_txn *txn, MDB_dbi dbi, MDB_val *key, MDB_val *value, unsigned flags)
{
	const size_t len = key->mv_size + value->mv_size;
	MDB_stat stat;
	MDB_val old;
	const int rc = mdb_stat(txn->handle, dbi, &stat);

	if (rc)
		return rc;
	if (stat.ms_psize <= 4096 || stat.ms_psize > ENV_PAGE_MAX ||
	    len + ENV_OVERHEAD <= ENV_SPLIT_FREES || len >= stat.ms_psize / ENV_SPLIT_SHARE ||
	    (!mdb_get(txn->handle, dbi, key, &old) && old.mv_size == value->mv_size))
		return mdb_put(txn->handle, dbi, key, value, flags);
	return env_put_padded(txn->handle, dbi, key, value, flags,
			      stat.ms_psize / ENV_SPLIT_SHARE - key->mv_size);
}

int env_put(struct db_txn *txn, MDB_dbi dbi, MDB_val *key, MDB_val *value, unsigned flags)
{
	bool is_last = false;
	const int rc = guard_put(txn, dbi, env_bytes(*key), &is_last);

	txn->db->edits++;
	if (rc)
		return rc;
	return flags & MDB_APPEND && is_last
		       ? mdb_put(txn->handle, dbi, key, value, flags)
		       : env_insert(txn, dbi, key, value, flags & ~(unsigned)MDB_APPEND);
}

int env_delete(struct db_txn *txn, MDB_dbi dbi, MDB_val *key)
{
	const int rc = guard_delete(txn, dbi, env_bytes(*key));

	txn->db->edits++;
	return rc ? rc : mdb_del(txn->handle, dbi, key, NULL);
}
