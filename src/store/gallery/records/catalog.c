#include "catalog.h"

#include "handle.h"
#include "record.h"
#include "sealing.h"
#include "store/db/damage.h"

static const char store_key_name[] = "store";

static struct bytes store_key(void)
{
	return bytes_of_text(store_key_name);
}

int catalog_read_store(struct db_txn *txn, struct store_record *out)
{
	struct bytes value;

	if (!db_get(txn, DB_META, store_key(), &value))
		return txn->error ? txn->error : BM_ENOREFERENCE;
	if (value.len == sizeof(*out))
		return damage_read(txn, "store", DB_META, store_key(), value, out) ? 0
										   : BM_ECORRUPT;
	if (db_record_check(value, sizeof(*out)))
		return BM_ECORRUPT;
	memcpy(out, value.data, sizeof(*out));
	return 0;
}

void catalog_write_store(struct db_txn *txn, struct store_record *record)
{
	db_put_record(txn, DB_META, store_key(), record, sizeof(*record));
}

int catalog_take_id(struct db_txn *txn, uint32_t *id)
{
	struct store_record record;
	int error = catalog_read_store(txn, &record);

	if (error)
		return error == BM_ENOREFERENCE ? BM_ECORRUPT : error;
	*id = record.next_gallery++;
	catalog_write_store(txn, &record);
	return txn->error;
}

int catalog_load(struct db_txn *txn, struct bytes name, struct bytes value,
		 struct gallery_record *out)
{
	uint8_t copy[sizeof(*out)];

	if (!gallery_record_load(name, value, out))
		return 0;
	damage_note(txn, &(struct damage){.kind = "gallery", .table = DB_GALLERIES, .key = name});
	if (value.len > sizeof(copy) ||
	    !damage_correct(memcpy(copy, value.data, value.len), value.len, value.len))
		return BM_ECORRUPT;
	return gallery_record_load(name, (struct bytes){copy, value.len}, out);
}

int catalog_find(struct db_txn *txn, const char *name, struct gallery_record *out)
{
	struct bytes value;

	if (!db_get(txn, DB_GALLERIES, bytes_of_text(name), &value))
		return txn->error ? txn->error : BM_ENOGALLERY;
	return catalog_load(txn, bytes_of_text(name), value, out);
}

/* The next name sorts at or behind the same one with its NUL. */
static void catalog_after(struct db_txn *txn, const char *name, struct db_each *out)
{
	db_each_open(txn, DB_GALLERIES, (struct bytes){(const uint8_t *)name, strlen(name) + 1}, 0,
		     out);
}

int catalog_next(struct db_txn *txn, const char *name, struct gallery_record *out)
{
	struct db_each each;
	int error = BM_ENOGALLERY;

	catalog_after(txn, name, &each);
	while (error && db_each_next(&each))
		error = catalog_load(txn, each.key, each.value, out) ? BM_ENOGALLERY : 0;
	db_each_close(&each);
	return txn->error ? txn->error : error;
}

void catalog_write(struct db_txn *txn, struct gallery_record *record)
{
	char name[GALLERY_NAME_MAX + 1];

	text_load(name, record->name, GALLERY_NAME_MAX);
	db_put_record(txn, DB_GALLERIES, bytes_of_text(name), record, sizeof(*record));
}

static const char ordered_prefix[] = "ordered-";

static struct record_key catalog_ordered_key(const struct gallery_record *gallery)
{
	struct record_key key = {.len = sizeof(ordered_prefix) - 1 + sizeof(gallery->id)};

	memcpy(key.data, ordered_prefix, sizeof(ordered_prefix) - 1);
	bytes_put_be32(key.data + sizeof(ordered_prefix) - 1, gallery->id);
	return key;
}

bool catalog_is_ordered(struct db_txn *txn, const struct gallery_record *gallery)
{
	const unsigned generation = row_generation(gallery->next_row);
	const struct record_key key = catalog_ordered_key(gallery);
	struct bytes noted;

	return !generation ||
	       (db_get(txn, DB_META, key_bytes(&key), &noted) && noted.len == sizeof(uint32_t) &&
		bytes_get_be32(noted.data) == generation);
}

void catalog_note_ordered(struct db_txn *txn, const struct gallery_record *gallery)
{
	const struct record_key key = catalog_ordered_key(gallery);
	uint8_t generation[sizeof(uint32_t)];

	bytes_put_be32(generation, row_generation(gallery->next_row));
	db_put(txn, DB_META, key_bytes(&key), (struct bytes){generation, sizeof(generation)});
}

void catalog_remove(struct db_txn *txn, const struct gallery_record *gallery)
{
	const struct record_key key = catalog_ordered_key(gallery);
	char name[GALLERY_NAME_MAX + 1];

	text_load(name, gallery->name, GALLERY_NAME_MAX);
	db_delete(txn, DB_GALLERIES, bytes_of_text(name));
	db_delete(txn, DB_META, key_bytes(&key));
	sealing_end(txn, gallery->id);
}

void catalog_to_info(const struct gallery_record *record, struct gallery_info *info)
{
	*info = (struct gallery_info){
		.id = record->id,
		.dim = record->dim,
		.created_ms = record->created_ms,
		.subjects = record->subjects,
		.encounters = record->encounters,
		.held = record->held,
		.segments = record->segments,
		.tail_rows = record->tail_rows,
		.next_row = record->next_row,
		.rows_sum =
			record->rows_sum + bytes_checksum(record->digest, sizeof(record->digest)),
		.set = record->set,
		.is_staged = record->is_staged,
		.key_generation = row_generation(record->next_row),
		.id_rule = record->id_rule,
	};
	memcpy(info->digest, record->digest, sizeof(info->digest));
	text_load(info->name, record->name, GALLERY_NAME_MAX);
	text_load(info->model, record->model, GALLERY_MODEL_MAX);
}

struct gallery_record catalog_record(const struct gallery_info *info)
{
	struct gallery_record record = {
		.id = info->id,
		.dim = info->dim,
		.next_row = info->next_row,
		.encounters = info->encounters,
		.segments = info->segments,
		.tail_rows = info->tail_rows,
		.set = info->set,
		.is_staged = info->is_staged,
	};

	memcpy(record.digest, info->digest, sizeof(record.digest));
	memcpy(record.name, info->name, strnlen(info->name, sizeof(record.name)));
	return record;
}

const struct pack *catalog_pack(const struct gallery_store *store,
				const uint8_t digest[PACK_SHA256_LEN])
{
	if (!memcmp(store->pack->digest, digest, PACK_SHA256_LEN))
		return store->pack;
	return store->staged && !memcmp(store->staged->digest, digest, PACK_SHA256_LEN)
		       ? store->staged
		       : NULL;
}

int catalog_fits(const struct gallery_store *store, const struct gallery_record *record, size_t dim)
{
	return dim == record->dim && catalog_pack(store, record->digest) ? 0 : BM_EMODEL;
}

static bool catalog_find_number(struct db_txn *txn, uint32_t number, struct gallery_record *out)
{
	struct db_each each;
	bool found = false;

	db_each_open_all(txn, DB_GALLERIES, &each);
	while (number && !found && db_each_next(&each))
		found = !catalog_load(txn, each.key, each.value, out) &&
			(out->id == number || out->set == number || out->staged.set == number);
	db_each_close(&each);
	return found;
}

int catalog_name(struct db_txn *txn, uint32_t id, char out[GALLERY_NAME_MAX + 1])
{
	struct gallery_record record;

	if (!catalog_find_number(txn, id, &record))
		return txn->error ? txn->error : BM_ECORRUPT;
	text_load(out, record.name, GALLERY_NAME_MAX);
	return 0;
}

bool catalog_find_set(struct db_txn *txn, uint32_t set, struct gallery_record *out)
{
	if (!catalog_find_number(txn, set, out))
		return false;
	if (out->staged.set == set) {
		out->set = set;
		out->dim = out->staged.dim;
	}
	return out->set == set;
}

void catalog_note_damage(struct db_txn *txn, uint32_t number, const struct damage *damage)
{
	char name[GALLERY_NAME_MAX + 1];
	struct damage named = *damage;

	if (!catalog_name(txn, number, name))
		named.gallery = name;
	damage_note(txn, &named);
}

int catalog_damaged(struct db_txn *txn, const char *kind, enum db_table table, struct bytes key)
{
	catalog_note_damage(txn, key.len < sizeof(uint32_t) ? 0 : bytes_get_be32(key.data),
			    &(struct damage){.kind = kind, .table = table, .key = key});
	return BM_ECORRUPT;
}

int gallery_find(struct gallery_snapshot *snapshot, const char *name, struct gallery_info *out)
{
	return gallery_find_in(&snapshot->txn, name, out);
}

int gallery_find_in(struct db_txn *txn, const char *name, struct gallery_info *out)
{
	struct gallery_record record;
	int error = catalog_find(txn, name, &record);

	if (!error)
		catalog_to_info(&record, out);
	return error;
}

int gallery_list(struct gallery_snapshot *snapshot, const char *after, struct gallery_info *out,
		 size_t max, size_t *n)
{
	struct gallery_record record;
	struct db_each each;

	*n = 0;
	catalog_after(&snapshot->txn, after, &each);
	while (*n < max && db_each_next(&each)) {
		if (!catalog_load(&snapshot->txn, each.key, each.value, &record))
			catalog_to_info(&record, &out[(*n)++]);
	}
	db_each_close(&each);
	return snapshot->txn.error;
}
