/*
 * Pictures that are kept of encounters, where a purpose says so.
 *
 *   images  gallery, pseudonym, encounter id -> struct image_record, sealed picture
 *
 * A picture is sealed to its key, so that none can be passed off as another's, and
 * it goes with its encounter.
 */
#include "image.h"

#include "base/clock.h"
#include "catalog.h"
#include "handle.h"
#include "record.h"
#include "sealing.h"
#include "subjects.h"

#define IMAGE_COUNTED_AT_ONCE 4096 /* between two looks at the clock */

struct record_key image_key(uint32_t gallery, const uint8_t *pseudonym,
			    const struct stored_encounter *encounter)
{
	struct record_key key = subject_key(gallery, pseudonym);
	char id[GALLERY_ENCOUNTER_MAX + 1];

	text_load(id, encounter->id, GALLERY_ENCOUNTER_MAX);
	memcpy(key.data + key.len, id, strlen(id));
	key.len += strlen(id);
	return key;
}

bool image_exists(struct db_txn *txn, uint32_t gallery, const uint8_t *pseudonym,
		  const struct stored_encounter *encounter)
{
	struct record_key key = image_key(gallery, pseudonym, encounter);

	return db_get(txn, DB_IMAGES, key_bytes(&key), NULL);
}

int image_seal(const struct keys *keys, unsigned generation, struct bytes key, struct bytes picture,
	       uint8_t *value)
{
	const struct image_record record = {.version = STORE_VERSION, .generation = generation};
	const int error =
		keys_seal_in(keys, generation, KEYS_IMAGE, key, picture, value + sizeof(record));

	memcpy(value, &record, sizeof(record));
	db_record_stamp(value, IMAGE_OVERHEAD + picture.len);
	return error;
}

int image_keep(const struct gallery_store *store, struct db_txn *txn, uint32_t gallery,
	       const uint8_t *pseudonym, const struct stored_encounter *encounter,
	       struct bytes picture)
{
	const struct record_key key = image_key(gallery, pseudonym, encounter);
	const unsigned generation = sealing_generation(store, txn);
	uint8_t *value;

	if (!image_fits(picture))
		return BM_EIMGSIZE;
	if (image_exists(txn, gallery, pseudonym, encounter))
		return BM_EEXISTS;
	value = db_reserve(txn, DB_IMAGES, key_bytes(&key), IMAGE_OVERHEAD + picture.len);
	return value ? image_seal(store->keys, generation, key_bytes(&key), picture, value)
		     : txn->error;
}

void image_drop(struct db_txn *txn, uint32_t gallery, const uint8_t *pseudonym,
		const struct stored_encounter *encounter)
{
	struct record_key key = image_key(gallery, pseudonym, encounter);

	if (db_delete(txn, DB_IMAGES, key_bytes(&key)))
		db_want_scrub(txn->db);
}

static int image_unseal(const struct keys *keys, struct bytes key, struct bytes value,
			struct arena *arena, struct bytes *out)
{
	struct image_record record;
	const struct bytes sealed = {value.data + sizeof(record), value.len - sizeof(record)};
	uint8_t *picture = arena_alloc(arena, sealed.len - KEYS_SEAL_OVERHEAD);
	int error;

	if (!picture)
		return BM_ENOMEM;
	memcpy(&record, value.data, sizeof(record));
	error = keys_unseal_in(keys, record.generation, KEYS_IMAGE, key, sealed, picture);
	*out = (struct bytes){picture, sealed.len - KEYS_SEAL_OVERHEAD};
	return error == BM_ETEMPLATE ? BM_ECORRUPT : error;
}

int image_read(const struct gallery_store *store, struct db_txn *txn, uint32_t gallery,
	       const uint8_t *pseudonym, const struct stored_encounter *encounter,
	       struct arena *arena, struct bytes *out)
{
	struct record_key key = image_key(gallery, pseudonym, encounter);
	struct bytes value;
	int error;

	if (!db_get(txn, DB_IMAGES, key_bytes(&key), &value))
		return txn->error ? txn->error : BM_ENOIMAGE;
	if (db_record_check(value, IMAGE_OVERHEAD))
		error = catalog_damaged(txn, "picture", DB_IMAGES, key_bytes(&key));
	else
		error = image_unseal(store->keys, key_bytes(&key), value, arena, out);
	db_release(txn, value);
	return error;
}

int image_reseal(const struct keys *keys, unsigned generation, struct bytes key, uint8_t *value,
		 size_t len)
{
	struct image_record record;
	int error;

	if (db_record_check((struct bytes){value, len}, sizeof(record)))
		return BM_ECORRUPT;
	memcpy(&record, value, sizeof(record));
	error = keys_reseal(keys, record.generation, generation, KEYS_IMAGE, key,
			    value + sizeof(record), len - sizeof(record));
	record.generation = generation;
	memcpy(value, &record, sizeof(record));
	return error;
}

int gallery_image(struct gallery_snapshot *snapshot, const struct gallery_info *gallery,
		  const char *subject, const char *encounter, struct arena *arena,
		  struct bytes *out)
{
	const struct stored_encounter *at = NULL;
	struct subject found;
	int error = subject_read_named(snapshot, gallery->id, subject, &found);

	if (!error && !found.n)
		error = BM_ENOREFERENCE;
	if (!error)
		at = encounter_find(&found, encounter);
	if (!error && !at)
		error = BM_ENOENCOUNTER;
	return error ? error
		     : image_read(snapshot->store, &snapshot->txn, gallery->id, found.pseudonym, at,
				  arena, out);
}

int gallery_count_images(struct gallery_snapshot *snapshot, const struct gallery_info *gallery,
			 int64_t until_ns, uint64_t *n)
{
	const struct record_key first = subject_key(gallery->id, (uint8_t[KEYS_PSEUDONYM_LEN]){0});
	struct db_each each;
	bool is_late = false;

	*n = 0;
	db_each_open(&snapshot->txn, DB_IMAGES, key_bytes(&first), sizeof(gallery->id), &each);
	while (!is_late && db_each_next_key(&each))
		is_late = ++*n % IMAGE_COUNTED_AT_ONCE == 0 && clock_monotonic_ns() > until_ns;
	db_each_close(&each);
	return snapshot->txn.error ?: is_late ? BM_EDEADLINE : 0;
}
