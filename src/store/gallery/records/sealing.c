#include "sealing.h"

bool sealing_read(struct db_txn *txn, const char *kind, uint32_t number, struct sealing_note *out)
{
	const struct record_key key = meta_key(kind, number);
	struct bytes value;

	if (!db_get(txn, DB_META, key_bytes(&key), &value))
		return false;
	*out = (struct sealing_note){.last_change = UINT64_MAX};
	if (!db_record_check(value, sizeof(*out)))
		memcpy(out, value.data, sizeof(*out));
	if (out->key_len > sizeof(out->key))
		out->key_len = 0;
	return true;
}

void sealing_write(struct db_txn *txn, const char *kind, uint32_t number, struct sealing_note *note)
{
	const struct record_key key = meta_key(kind, number);

	db_put_record(txn, DB_META, key_bytes(&key), note, sizeof(*note));
}

static bool sealing_has_pictures(struct db_txn *txn, uint32_t gallery)
{
	const struct record_key first = row_key(gallery, 0);
	struct db_each each;
	bool has;

	db_each_open(txn, DB_IMAGES, key_bytes(&first), sizeof(gallery), &each);
	has = db_each_next_key(&each);
	db_each_close(&each);
	return has;
}

void sealing_begin(struct db_txn *txn, const struct gallery_record *gallery, bool is_late)
{
	const unsigned generation = row_generation(gallery->next_row);
	struct sealing_note own = {.is_late = is_late}, shared = {0};
	struct changes_place head;

	if (sealing_has_pictures(txn, gallery->id))
		own.references = gallery->encounters;
	sealing_write(txn, SEALING_GALLERY, gallery->id, &own);
	if (sealing_uses(txn, generation))
		return;
	shared.last_change = changes_head(txn, &head) ? UINT64_MAX : head.sequence;
	sealing_write(txn, SEALING_STORE, generation, &shared);
}

void sealing_end(struct db_txn *txn, uint32_t gallery)
{
	const struct record_key key = meta_key(SEALING_GALLERY, gallery);

	db_delete(txn, DB_META, key_bytes(&key));
}

bool sealing_uses(struct db_txn *txn, unsigned generation)
{
	const struct record_key key = meta_key(SEALING_STORE, generation);

	return db_get(txn, DB_META, key_bytes(&key), NULL);
}

unsigned sealing_generation(const struct gallery_store *store, struct db_txn *txn)
{
	unsigned generation = keys_generations(store->keys) - 1;

	while (generation && !sealing_uses(txn, generation))
		generation--;
	return generation;
}
