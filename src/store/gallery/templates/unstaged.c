/*
 * Encounters that have no template of a staged model yet.
 */
#include "drop_note.h"
#include "staged.h"
#include "store/gallery/records/catalog.h"
#include "store/gallery/records/handle.h"
#include "store/gallery/records/image.h"
#include "store/gallery/records/record.h"
#include "store/gallery/records/subjects.h"

bool gallery_wants_staged(struct gallery_snapshot *snapshot, const struct gallery_info *gallery,
			  const char *subject, const char *encounter)
{
	const struct stored_encounter *at;
	struct gallery_record record;
	struct subject found;

	if (catalog_find(&snapshot->txn, gallery->name, &record) ||
	    subject_read_named(snapshot, gallery->id, subject, &found))
		return false;
	record = staged_view(&record);
	at = encounter_find(&found, encounter);
	return at && record.set && !encounter_row(&record, at) &&
	       !image_exists(&snapshot->txn, gallery->id, found.pseudonym, at);
}

/* Pictures that one look passes over: some milliseconds. */
#define IMAGE_LOOK_AT 1000

/* Whose picture is at the place, where it still has to be staged; BM_EEXISTS where not. */
static int image_unstaged(struct gallery_snapshot *snapshot,
			  const struct gallery_place_in_images *place, struct arena *arena,
			  struct gallery_unstaged *out)
{
	const uint32_t gallery = bytes_get_be32(place->key);
	const uint8_t *pseudonym = place->key + sizeof(gallery);
	const size_t head = sizeof(gallery) + KEYS_PSEUDONYM_LEN;
	struct gallery_record record;
	struct stored_encounter *encounter;
	struct subject subject;
	int error = drop_is_pending(&snapshot->txn, gallery)
			    ? BM_EEXISTS
			    : catalog_name(&snapshot->txn, gallery, out->gallery);

	if (!error)
		error = catalog_find(&snapshot->txn, out->gallery, &record);
	if (!error)
		error = subject_read(&snapshot->txn, gallery, pseudonym, &subject);
	if (error)
		return error;
	memcpy(out->encounter, place->key + head, place->len - head);
	out->encounter[place->len - head] = '\0';
	encounter = encounter_find(&subject, out->encounter);
	if (!encounter)
		return BM_ECORRUPT;
	out->row = encounter_row(&record, encounter);
	record = staged_view(&record);
	if (!record.set || encounter_row(&record, encounter))
		return BM_EEXISTS;
	error = subject_name(snapshot->store, &snapshot->txn, gallery, pseudonym, out->subject);
	return error ? error
		     : image_read(snapshot->store, &snapshot->txn, gallery, pseudonym, encounter,
				  arena, &out->picture);
}

uint64_t gallery_count_unstaged(struct db_txn *txn)
{
	char name[GALLERY_NAME_MAX + 1] = "";
	struct gallery_record gallery;
	uint64_t n = 0;

	while (!catalog_next(txn, name, &gallery)) {
		n += gallery.staged.set ? gallery.encounters - gallery.staged.encounters : 0;
		text_load(name, gallery.name, GALLERY_NAME_MAX);
	}
	return n;
}

int gallery_next_unstaged(struct gallery_snapshot *snapshot, struct gallery_place_in_images *place,
			  struct arena *arena, struct gallery_unstaged *out)
{
	struct db_each images;
	unsigned looked = 0;
	int error = BM_EEXISTS;

	/* Else each walk would look up the subject of every picture for nothing. */
	if (!gallery_count_unstaged(&snapshot->txn))
		return BM_ENOIMAGE;
	if (place->len)
		db_each_open(&snapshot->txn, DB_IMAGES, (struct bytes){place->key, place->len}, 0,
			     &images);
	else
		db_each_open_all(&snapshot->txn, DB_IMAGES, &images);
	while (error == BM_EEXISTS && looked < IMAGE_LOOK_AT && db_each_next_key(&images)) {
		if (images.key.len == place->len &&
		    !memcmp(images.key.data, place->key, place->len))
			continue;
		if (images.key.len <= sizeof(uint32_t) + KEYS_PSEUDONYM_LEN ||
		    images.key.len > sizeof(place->key))
			continue;
		memcpy(place->key, images.key.data, images.key.len);
		place->len = images.key.len;
		looked++;
		error = image_unstaged(snapshot, place, arena, out);
		/* A damaged record is counted where it is read. */
		if (error == BM_ECORRUPT || error == BM_ENOREFERENCE)
			error = BM_EEXISTS;
	}
	db_each_close(&images);
	if (error == BM_EEXISTS)
		error = looked < IMAGE_LOOK_AT ? BM_ENOIMAGE : BM_EBUSY;
	return snapshot->txn.error ? snapshot->txn.error : error;
}
