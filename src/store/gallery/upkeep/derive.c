/* Derives the lost record of a gallery from its subjects and the change log, for a dump. */
#include <stdio.h>
#include <stdlib.h>

#include "store/gallery/mend.h"
#include "store/gallery/records/catalog.h"
#include "store/gallery/records/change.h"
#include "store/gallery/records/subjects.h"
#include "store/gallery/segments/salvage.h"
#include "store/gallery/templates/drop_note.h"

/*
 * The number of subjects whose templates are looked for, and of sets that are tried after the
 * gallery's first.
 */
#define DERIVE_SUBJECTS 64
#define DERIVE_SETS     1024

/* Finds the next number that has subjects, but no record. */
static bool derive_next_id(struct db_txn *txn, uint32_t *id)
{
	char name[GALLERY_NAME_MAX + 1];
	struct db_each each;
	bool found;

	do {
		const struct record_key key = row_key(*id + 1, 0);

		db_each_open(txn, DB_SUBJECTS, key_bytes(&key), 0, &each);
		found = db_each_next_key(&each) && each.key.len >= sizeof(*id) &&
			bytes_get_be32(each.key.data) > *id;
		if (found)
			*id = bytes_get_be32(each.key.data);
		db_each_close(&each);
	} while (found && (!catalog_name(txn, *id, name) || drop_is_pending(txn, *id)));
	return found;
}

static void derive_model(struct gallery_record *gallery, const char *model, const uint8_t *digest,
			 uint32_t dim)
{
	text_store(gallery->model, model, GALLERY_MODEL_MAX);
	memcpy(gallery->digest, digest, sizeof(gallery->digest));
	gallery->dim = dim;
}

static bool derive_from_change(const struct keys *keys, const struct changes_entry *entry,
			       uint8_t *body, struct gallery_record *gallery)
{
	const size_t len = entry->sealed.len - KEYS_SEAL_OVERHEAD;
	struct parsed parsed;
	const bool fits = len <= CHANGES_BODY_MAX && !changes_unseal(keys, entry, body) &&
			  !change_read((struct bytes){body, len}, &parsed) &&
			  parsed.replica.gallery == gallery->id && *parsed.name &&
			  dim_is_valid(parsed.replica.dim) && parsed.change.kind != GALLERY_STAGE;

	if (fits) {
		text_store(gallery->name, parsed.name, GALLERY_NAME_MAX);
		derive_model(gallery, parsed.replica.model, parsed.replica.digest,
			     parsed.replica.dim);
	}
	bytes_wipe(&parsed, sizeof(parsed));
	return fits;
}

/* Sets the name and the first model, if a change of the gallery is left. */
static int derive_from_log(struct gallery_snapshot *snapshot, struct gallery_record *gallery)
{
	uint8_t *body = malloc(CHANGES_BODY_MAX);
	struct db_txn *txn = &snapshot->txn;
	struct changes_entry entry;
	struct db_each each;
	bool found = false;

	if (!body)
		return BM_ENOMEM;
	for (db_each_open_all(txn, DB_CHANGES, &each); !found && db_each_next_key(&each);) {
		found = each.key.len == sizeof(uint64_t) &&
			!changes_get(txn, bytes_get_be64(each.key.data), &entry) &&
			derive_from_change(snapshot->store->keys, &entry, body, gallery);
		db_forget(txn);
	}
	db_each_close(&each);
	bytes_discard(body, CHANGES_BODY_MAX);
	return txn->error;
}

static bool derive_set_fits(struct db_txn *txn, const struct gallery_record *gallery)
{
	struct subject subject;
	struct db_each each;
	bool fits = false;
	struct row row;

	subject_each(txn, gallery->id, &each);
	for (int i = 0; !fits && i < DERIVE_SUBJECTS && db_each_next_key(&each); i++) {
		uint64_t number;

		if (each.key.len != REQUESTS_OWNER_LEN ||
		    subject_read(txn, gallery->id, each.key.data + 4, &subject) || !subject.n)
			continue;
		number = encounter_row(gallery, subject.encounters);
		fits = !salvage_find(txn, gallery, &number, &row) &&
		       !memcmp(row.facts.subject, subject.pseudonym, KEYS_PSEUDONYM_LEN);
		if (txn->error == BM_ECORRUPT)
			txn->error = 0;
	}
	db_each_close(&each);
	return fits;
}

/* If the first set is gone, a later model has replaced it. That is the configured one. */
static void derive_set(struct gallery_snapshot *snapshot, struct gallery_record *gallery)
{
	const struct gallery_store *store = snapshot->store;
	const struct pack *pack = store->staged ? store->staged : store->pack;
	struct gallery_record trial = *gallery;

	for (int i = 0; i <= DERIVE_SETS; i++, trial.set++) {
		if (derive_set_fits(&snapshot->txn, &trial)) {
			*gallery = trial;
			return;
		}
		derive_model(&trial, pack->model, pack->digest, pack->dim);
	}
}

int gallery_derive(struct gallery_snapshot *snapshot, struct gallery_info *info)
{
	const struct pack *pack = snapshot->store->pack;
	struct gallery_record gallery = {.id = info->id};
	int error;

	if (!snapshot->store->salvages || !derive_next_id(&snapshot->txn, &gallery.id))
		return snapshot->txn.error ? snapshot->txn.error : BM_ENOGALLERY;
	gallery.set = gallery.id;
	snprintf(gallery.name, sizeof(gallery.name), "salvaged-%u", gallery.id);
	derive_model(&gallery, pack->model, pack->digest, pack->dim);
	error = derive_from_log(snapshot, &gallery);
	if (error)
		return error;
	derive_set(snapshot, &gallery);
	catalog_to_info(&gallery, info);
	return snapshot->txn.error;
}
