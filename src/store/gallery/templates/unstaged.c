/*
 * Encounters that have no template of a staged model yet.
 */
#include "drop_note.h"
#include "staged.h"
#include "store/gallery/records/catalog.h"
#include "store/gallery/records/handle.h"
#include "store/gallery/records/image.h"
#include "store/gallery/records/names.h"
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
			    : gallery_names_find(snapshot->store, &snapshot->txn, gallery,
						 out->gallery);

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
	struct gallery_record gallery;
	struct db_each each;
	uint64_t n = 0;

	for (db_each_open_all(txn, DB_GALLERIES, &each); db_each_next(&each);) {
		if (!catalog_load(txn, each.key, each.value, &gallery) && gallery.staged.set)
			n += gallery.encounters - gallery.staged.encounters;
	}
	db_each_close(&each);
	return n;
}

int gallery_next_unstaged(struct gallery_snapshot *snapshot, struct gallery_place_in_images *place,
			  struct arena *arena, struct gallery_unstaged *out)
{
	struct db_each images;
	unsigned looked = 0;
	int error = BM_EEXISTS;

	/* Else each walk would look up the subject of every picture for nothing. */
	if (!place->len && !gallery_count_unstaged(&snapshot->txn))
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
		error = looked == IMAGE_LOOK_AT && gallery_count_unstaged(&snapshot->txn)
				? BM_EBUSY
				: BM_ENOIMAGE;
	return snapshot->txn.error ? snapshot->txn.error : error;
}

/* One page looks at this many subjects. */
#define UNSTAGED_LOOK_AT 50000

static int unstaged_check_picture(struct gallery_snapshot *snapshot, uint32_t gallery,
				  const struct subject *subject,
				  const struct stored_encounter *encounter,
				  struct gallery_leftover *out)
{
	struct bytes picture;
	struct arena arena;
	int error;

	arena_init(&arena, 2 * GALLERY_IMAGE_MAX);
	error = image_read(snapshot->store, &snapshot->txn, gallery, subject->pseudonym, encounter,
			   &arena, &picture);
	arena_deinit(&arena);
	out->encounter.has_image = error != BM_ENOIMAGE;
	out->is_damaged = error == BM_ECORRUPT;
	return error == BM_ENOIMAGE || error == BM_ECORRUPT ? snapshot->txn.error : error;
}

static bool unstaged_is_covered(const struct gallery_record *view, const struct subject *subject,
				int64_t now_ms)
{
	for (uint16_t i = 0; i < subject->n; i++) {
		const struct stored_encounter *one = &subject->encounters[i];

		if (encounter_row(view, one) && one->expires_ms > now_ms &&
		    !enrolment_is_inactive(one->enrolment))
			return true;
	}
	return false;
}

static int unstaged_add_subject(struct gallery_snapshot *snapshot,
				const struct gallery_record *view, int64_t now_ms,
				struct gallery_leftovers *page)
{
	struct subject subject;
	int error = subject_recover(&snapshot->txn, view->id, page->from, &subject);

	for (uint16_t i = 0; !error && i < subject.n; i++) {
		const struct stored_encounter *one = &subject.encounters[i];
		struct gallery_leftover *to = &page->list[page->n];

		if (encounter_row(view, one))
			continue;
		encounter_load(view, one, &to->encounter);
		to->is_covered = unstaged_is_covered(view, &subject, now_ms);
		to->is_held = subject.is_held;
		error = subject_name(snapshot->store, &snapshot->txn, view->id, subject.pseudonym,
				     to->subject);
		if (!error)
			error = unstaged_check_picture(snapshot, view->id, &subject, one, to);
		page->n += !error;
	}
	/* A damaged record is counted where it is read. */
	return error == BM_ECORRUPT || error == BM_ENOREFERENCE ? snapshot->txn.error : error;
}

int gallery_list_leftovers(struct gallery_snapshot *snapshot, const struct gallery_info *staged,
			   int64_t now_ms, struct gallery_leftovers *page)
{
	const struct gallery_record view = catalog_record(staged);
	const struct record_key from = subject_key(staged->id, page->from);
	struct db_each each;
	int error = 0;

	page->n = 0;
	page->has_more = false;
	db_each_open(&snapshot->txn, DB_SUBJECTS, key_bytes(&from), sizeof(staged->id), &each);
	for (unsigned looked = 0; !error && !page->has_more && db_each_next_key(&each); looked++) {
		if (each.key.len != from.len)
			continue;
		memcpy(page->from, each.key.data + sizeof(staged->id), sizeof(page->from));
		page->has_more = looked >= UNSTAGED_LOOK_AT ||
				 page->n + GALLERY_MAX_ENCOUNTERS > GALLERY_LEFTOVERS;
		if (!page->has_more)
			error = unstaged_add_subject(snapshot, &view, now_ms, page);
	}
	db_each_close(&each);
	return error ?: snapshot->txn.error;
}
