#include "store/gallery/surveyed.h"

#include "catalog.h"
#include "record.h"

static struct record_key surveyed_key(uint32_t set)
{
	return meta_key("surveyed-", set);
}

bool surveyed_read(struct db_txn *txn, uint32_t set, struct bytes *record)
{
	const struct record_key key = surveyed_key(set);

	return db_get(txn, DB_META, key_bytes(&key), record) &&
	       !db_record_check(*record, sizeof(uint64_t));
}

void surveyed_write(struct db_txn *txn, const struct gallery_info *gallery, void *record,
		    size_t len)
{
	const struct record_key key = surveyed_key(gallery->set);
	struct gallery_record now;

	if (!catalog_find(txn, gallery->name, &now) &&
	    (now.set == gallery->set || now.staged.set == gallery->set))
		db_put_record(txn, DB_META, key_bytes(&key), record, len);
}

void surveyed_forget(struct db_txn *txn, uint32_t set)
{
	const struct record_key key = surveyed_key(set);

	db_delete(txn, DB_META, key_bytes(&key));
}
