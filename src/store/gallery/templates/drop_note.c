#include "drop_note.h"
#include "store/gallery/segments/heads_store.h"
#include "store/gallery/segments/recut.h"
#include "store/gallery/surveyed.h"

void drop_set(struct db_txn *txn, uint32_t set)
{
	const struct record_key key = meta_key(DROP_SET, set);

	db_put(txn, DB_META, key_bytes(&key), (struct bytes){0});
	convert_forget(txn, set);
	heads_store_forget(txn, set);
	surveyed_forget(txn, set);
}

bool drop_is_pending(struct db_txn *txn, uint32_t gallery)
{
	const struct record_key key = meta_key(DROP_GALLERY, gallery);
	struct bytes value;

	return db_get(txn, DB_META, key_bytes(&key), &value);
}
