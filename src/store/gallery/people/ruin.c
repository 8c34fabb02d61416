#include "ruin.h"

#include "encounter.h"
#include "expiry.h"
#include "store/gallery/records/change.h"
#include "store/gallery/records/image.h"
#include "store/gallery/segments/salvage.h"
#include "store/gallery/templates/staged.h"

static bool ruin_owns(void *ctx, uint64_t number, const struct row *row)
{
	struct row_facts facts = row->facts;

	(void)number;
	(void)facts_correct(&facts);
	return !memcmp(facts.subject, ctx, KEYS_PSEUDONYM_LEN);
}

static int ruin_erase_rows(struct db_txn *txn, struct gallery_record *gallery,
			   struct record_key *person)
{
	struct salvage_walk walk = {.wants = ruin_owns, .ctx = person->data + sizeof(gallery->id)};
	int error = 0;

	while (!error && gallery->set && salvage_next(txn, gallery, &walk)) {
		error = salvage_remove(txn, gallery, walk.number, &walk.row);
		gallery->encounters--;
	}
	bytes_wipe(&walk, sizeof(walk));
	return error ? error : txn->error;
}

static void ruin_erase_images(struct db_txn *txn, const struct record_key *person)
{
	struct db_each each;

	db_each_open(txn, DB_IMAGES, key_bytes(person), person->len, &each);
	while (db_each_next_key(&each))
		db_cursor_delete(&each.cursor);
	db_each_close(&each);
}

int ruin_erase(struct db_txn *txn, struct gallery_record *gallery, const struct subject *subject,
	       uint32_t *encounters)
{
	struct record_key person = subject_key(gallery->id, subject->pseudonym);
	struct gallery_record view = staged_view(gallery);
	const uint64_t before = gallery->encounters;
	int error = ruin_erase_rows(txn, gallery, &person);

	if (!error)
		error = ruin_erase_rows(txn, &view, &person);
	if (error)
		return error;
	staged_save(gallery, &view);
	ruin_erase_images(txn, &person);
	expiry_remove_all(txn, &person);
	db_want_scrub(txn->db);
	gallery->subjects -= db_delete(txn, DB_SUBJECTS, key_bytes(&person));
	gallery->held -= db_delete(txn, DB_HOLDS, key_bytes(&person));
	*encounters = (uint32_t)(before - gallery->encounters);
	return txn->error;
}

int ruin_pass(const struct gallery_store *store, struct db_txn *txn, struct gallery_record *gallery,
	      const struct gallery_change *change)
{
	const uint8_t *pseudonym = change->replica->pseudonym;
	const struct record_key person = subject_key(gallery->id, pseudonym);
	const struct gallery_record view = staged_view(gallery);
	const struct logged logged = {.change = change,
				      .gallery = change->kind == GALLERY_STAGE ? &view : gallery,
				      .pseudonym = pseudonym,
				      .encounter = change->encounter.id,
				      .stored = change_has_template(change->kind) ? change->stored
										  : NULL};
	struct stored_encounter encounter;
	int error = 0;

	if (change->kind == GALLERY_STAGE && change->replica->next_row > view.next_row)
		gallery->staged.next_row = change->replica->next_row;
	if (change_removes(change->kind) || change->kind == GALLERY_REPLACE) {
		encounter_store(&change->encounter, &encounter);
		image_drop(txn, gallery->id, pseudonym, &encounter);
		error = encounter_erase_told(store, txn, &person,
					     bytes_of_text(change->encounter.id));
	}
	return error ? error : change_log(store, txn, &logged);
}
