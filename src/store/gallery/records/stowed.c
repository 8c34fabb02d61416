#include "store/gallery/stowed.h"

#include "catalog.h"
#include "change.h"
#include "image.h"
#include "sealing.h"
#include "store/db/stow.h"
#include "subjects.h"

static struct record_key stowed_key(const struct stowed_image *image)
{
	struct stored_encounter encounter = {0};

	text_store(encounter.id, image->encounter, GALLERY_ENCOUNTER_MAX);
	return image_key(image->gallery->id, image->pseudonym, &encounter);
}

int gallery_stow_image(const struct gallery_store *store, struct db_txn *txn, struct bytes picture,
		       struct arena *arena, struct stowed_image *image)
{
	const struct record_key key = stowed_key(image);
	const size_t len = IMAGE_OVERHEAD + picture.len;
	uint8_t *value;
	int error;

	if (!image_fits(picture))
		return BM_EIMGSIZE;
	value = arena_alloc(arena, len + DB_TICKET_LEN);
	if (!value)
		return BM_ENOMEM;
	error = image_seal(store->keys, sealing_generation(store, txn), key_bytes(&key), picture,
			   value);
	if (!error)
		image->ticket = db_stow(txn, DB_IMAGES, (struct bytes){value, len}, value + len);
	return error ? error : txn->error;
}

static int stowed_log(const struct gallery_store *store, struct db_txn *txn,
		      const struct stowed_image *image, const struct stored_encounter *encounter,
		      int64_t now_ms)
{
	struct gallery_change change = {
		.kind = GALLERY_KEEP_IMAGE, .gallery = image->gallery->name, .now_ms = now_ms};
	struct gallery_record gallery;
	const struct logged logged = {.change = &change,
				      .gallery = &gallery,
				      .pseudonym = image->pseudonym,
				      .encounter = image->encounter};
	struct arena arena = {0};
	int error = catalog_find(txn, change.gallery, &gallery);

	if (!error)
		error = image_read(store, txn, gallery.id, image->pseudonym, encounter, &arena,
				   &change.image);
	if (!error)
		error = change_log(store, txn, &logged);
	arena_deinit(&arena);
	return error;
}

int gallery_attach_image(const struct gallery_store *store, struct db_txn *txn,
			 const struct stowed_image *image, int64_t now_ms)
{
	const struct record_key key = stowed_key(image);
	const struct stored_encounter *encounter;
	struct subject subject;
	const int error = subject_read(txn, image->gallery->id, image->pseudonym, &subject);

	if (error)
		return error;
	encounter = encounter_find(&subject, image->encounter);
	if (!encounter)
		return BM_ENOENCOUNTER;
	if (db_get(txn, DB_IMAGES, key_bytes(&key), NULL))
		return BM_EEXISTS;
	db_put_ascending(txn, DB_IMAGES, key_bytes(&key), image->ticket);
	/* Nobody can follow a load that the log does not keep. */
	if (txn->error || store->passes_changes)
		return txn->error;
	return stowed_log(store, txn, image, encounter, now_ms);
}
