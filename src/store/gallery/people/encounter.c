#include "encounter.h"

#include <assert.h>
#include <stdio.h>
#include <sys/random.h>

#include "expiry.h"
#include "store/changes/tags.h"
#include "store/gallery/records/catalog.h"
#include "store/gallery/records/change.h"
#include "store/gallery/records/image.h"
#include "store/gallery/records/record.h"
#include "store/gallery/records/spellings.h"
#include "store/gallery/segments/narrow.h"
#include "store/gallery/segments/row.h"
#include "store/gallery/segments/salvage.h"
#include "store/gallery/templates/gather.h"
#include "store/gallery/templates/rotation.h"
#include "store/gallery/templates/staged.h"

/* A random UUID (RFC 9562, version 4). */
static int make_encounter_id(char out[GALLERY_ENCOUNTER_MAX + 1])
{
	uint8_t r[16];

	if (getrandom(r, sizeof(r), 0) != (ssize_t)sizeof(r))
		return BM_EIO;
	r[6] = (uint8_t)((r[6] & 0x0f) | 0x40);
	r[8] = (uint8_t)((r[8] & 0x3f) | 0x80);
	snprintf(out, GALLERY_ENCOUNTER_MAX + 1,
		 "%02x%02x%02x%02x-%02x%02x-%02x%02x-%02x%02x-%02x%02x%02x%02x%02x%02x", r[0], r[1],
		 r[2], r[3], r[4], r[5], r[6], r[7], r[8], r[9], r[10], r[11], r[12], r[13], r[14],
		 r[15]);
	return 0;
}

/* Adds the encounter to the subject in memory; its row is not known yet. */
static int encounter_add(struct subject *subject, const struct gallery_change *change,
			 struct gallery_outcome *outcome)
{
	struct gallery_encounter encounter = change->encounter;
	int error = 0;

	if (!encounter.id[0])
		error = make_encounter_id(encounter.id);
	if (error)
		return error;
	strcpy(outcome->encounter, encounter.id);
	if (encounter_find(subject, encounter.id))
		return BM_EEXISTS;
	if (subject->n == GALLERY_MAX_ENCOUNTERS)
		return BM_ELIMIT;
	encounter_store(&encounter, &subject->encounters[subject->n++]);
	return 0;
}

/* Appends a row of the encounter's facts and this template, and gives it to the encounter. */
static int encounter_add_row(struct gallery_store *store, struct db_txn *txn,
			     struct gallery_record *record, const struct subject *subject,
			     const float *stored, struct stored_encounter *encounter)
{
	struct row_facts facts = salvage_facts(record, subject, encounter);
	const int error = gather_add(store, txn, record, &facts, stored);

	encounter_set_row(record, encounter, facts.row);
	return error;
}

/* A new template, rotated for the gallery: its row, and the change in the log. */
static int encounter_add_template(struct gallery_store *store, struct db_txn *txn,
				  struct gallery_record *record, const struct subject *subject,
				  const struct gallery_change *change,
				  struct stored_encounter *encounter)
{
	char id[GALLERY_ENCOUNTER_MAX + 1];
	_Alignas(64) float rotated[PACK_MAX_DIM];
	const struct logged logged = {.change = change,
				      .gallery = record,
				      .pseudonym = subject->pseudonym,
				      .encounter = id,
				      .stored = rotated};
	int error = 0;

	if (change->stored)
		memcpy(rotated, change->stored, change->dim * sizeof(float));
	else
		error = rotation_apply(store, record->set, row_generation(record->next_row),
				       change->embedding, change->dim, rotated);
	if (!error && !change->replica)
		narrow_round(rotated, 1, change->dim);
	if (!error)
		error = encounter_add_row(store, txn, record, subject, rotated, encounter);
	text_load(id, encounter->id, GALLERY_ENCOUNTER_MAX);
	if (!error)
		error = change_log(store, txn, &logged);
	bytes_wipe(rotated, change->dim * sizeof(float));
	return error;
}

static int encounter_fits(const struct gallery_record *record, const struct gallery_change *change)
{
	const struct gallery_replica *replica = change->replica;

	assert(replica || change->digest);
	if (!replica)
		return change->dim == record->dim && !memcmp(change->digest, record->digest,
							     sizeof(record->digest))
			       ? 0
			       : BM_EMODEL;
	return replica->dim == record->dim &&
			       replica->generation == row_generation(record->next_row) &&
			       !memcmp(replica->digest, record->digest, sizeof(record->digest))
		       ? 0
		       : BM_EDIVERGED;
}

int encounter_put(struct gallery_store *store, struct db_txn *txn, struct gallery_record *record,
		  struct subject *subject, const struct gallery_change *change,
		  struct gallery_outcome *outcome)
{
	bool is_new = !subject->n;
	int error = encounter_fits(record, change);

	if (is_new && subject->forget_ms)
		expiry_unmark(txn, record->id, subject);
	if (!error)
		error = encounter_add(subject, change, outcome);
	if (!error)
		error = encounter_add_template(store, txn, record, subject, change,
					       &subject->encounters[subject->n - 1]);
	if (!error)
		error = subject_write(store, txn, record->id, subject,
				      is_new ? change->subject : NULL);
	if (!error && is_new)
		spellings_note(txn, record->id, change->subject);
	if (!error && !subject->is_held && !store->defers_expiry)
		expiry_add(txn, record->id, subject, &subject->encounters[subject->n - 1]);
	record->encounters++;
	record->subjects += is_new;
	return error;
}

/* The encounter that a change is about. */
static int encounter_get(struct subject *subject, const struct gallery_change *change,
			 struct stored_encounter **out)
{
	if (!subject->n)
		return BM_ENOREFERENCE;
	*out = encounter_find(subject, change->encounter.id);
	return *out ? 0 : BM_ENOENCOUNTER;
}

int encounter_template(struct gallery_store *store, struct db_txn *txn,
		       const struct gallery_record *record, uint64_t row, float *out)
{
	unsigned from = row_generation(row), to = row_generation(record->next_row);
	struct row found;
	int error = row_read(txn, record, row, &found);

	if (error)
		return error;
	if (from == to) {
		memcpy(out, found.floats, record->dim * sizeof(float));
		return 0;
	}
	error = rotation_turn(store, record->set, from, to, found.floats, 1, record->dim, out);
	if (!error)
		narrow_round(out, 1, record->dim);
	return error;
}

/* What a legal hold keeps is everything but whether the encounter is inactive. */
static bool encounter_keeps_facts(const struct stored_encounter *a,
				  const struct stored_encounter *b)
{
	return a->capture == b->capture && a->expires_ms == b->expires_ms &&
	       enrolment_ms(a->enrolment) == enrolment_ms(b->enrolment) &&
	       !memcmp(a->type, b->type, sizeof(a->type)) &&
	       !memcmp(a->site, b->site, sizeof(a->site));
}

/* A follower must not stop at its own damaged template. The new row is damaged, too. */
static int encounter_add_damaged_row(struct gallery_store *store, struct db_txn *txn,
				     struct gallery_record *record, const struct subject *subject,
				     uint64_t from, struct stored_encounter *encounter)
{
	struct row_facts facts = salvage_facts(record, subject, encounter);
	_Alignas(64) float stored[PACK_MAX_DIM];
	struct row row;
	int error = row_find(txn, record, from, &row);

	if (!error)
		error = rotation_turn(store, record->set, row_generation(from),
				      row_generation(record->next_row), row.floats, 1, record->dim,
				      stored);
	if (error)
		return error;
	db_record_stamp(&facts, sizeof(facts));
	salvage_add(txn, record, record->next_row++, &facts, stored);
	encounter_set_row(record, encounter, facts.row);
	bytes_wipe(stored, sizeof(stored));
	return txn->error;
}

/* The new facts are in a new row: searches that began before this change know it by that. */
static int encounter_renew(struct gallery_store *store, struct db_txn *txn,
			   struct gallery_record *record, struct subject *subject,
			   const struct gallery_change *change, struct stored_encounter *encounter)
{
	struct stored_encounter revised;
	_Alignas(64) float stored[PACK_MAX_DIM];
	int error;

	encounter_store(&change->encounter, &revised);
	if (subject->is_held && !encounter_keeps_facts(encounter, &revised))
		return BM_EHELD;
	error = encounter_template(store, txn, record, encounter_row(record, encounter), stored);
	if (error == BM_ECORRUPT && change->replica)
		error = encounter_add_damaged_row(store, txn, record, subject,
						  encounter_row(record, encounter), &revised);
	if (!error)
		error = row_remove(txn, record, encounter_row(record, encounter));
	if (!error)
		error = staged_remove(txn, record, encounter);
	if (!error && !revised.row)
		error = encounter_add_row(store, txn, record, subject, stored, &revised);
	bytes_wipe(stored, sizeof(stored));
	if (error)
		return error;
	if (!subject->is_held) {
		expiry_remove(txn, record->id, subject, encounter);
		expiry_add(txn, record->id, subject, &revised);
	}
	*encounter = revised;
	return subject_write(store, txn, record->id, subject, NULL);
}

int encounter_revise(struct gallery_store *store, struct db_txn *txn, struct gallery_record *record,
		     struct subject *subject, const struct gallery_change *change)
{
	const struct logged logged = {.change = change,
				      .gallery = record,
				      .pseudonym = subject->pseudonym,
				      .encounter = change->encounter.id};
	struct gallery_change stage = {
		.gallery = change->gallery, .subject = change->subject, .now_ms = change->now_ms};
	_Alignas(64) float embedding[PACK_MAX_DIM];
	struct stored_encounter *encounter;
	int staged = BM_ENOREFERENCE, error = encounter_get(subject, change, &encounter);

	/* A staged template has the facts, too: it is staged again, by a change of its own. */
	if (!error && !change->replica)
		staged = staged_take(store, txn, record, encounter, embedding, &stage);
	if (!error && staged && staged != BM_ENOREFERENCE && staged != BM_ECORRUPT)
		error = staged;
	else if (!error)
		error = encounter_renew(store, txn, record, subject, change, encounter);
	/* A followed log may have lost the encounter, which was erased there since. */
	else if (change->replica)
		error = 0;
	if (!error)
		error = change_log(store, txn, &logged);
	if (!error && !staged)
		error = staged_put(store, txn, record, subject, &stage);
	if (!staged)
		bytes_wipe(embedding, sizeof(embedding));
	return error;
}

int encounter_erase_told(const struct gallery_store *store, struct db_txn *txn,
			 const struct record_key *key, struct bytes encounter)
{
	int error = changes_tags_erase(store->tags, txn, store->keys, key->data, encounter);

	if (!error)
		error = requests_erase(txn, key->data, encounter);
	return error || !store->erased ? error
				       : store->erased(store->erased_ctx, key->data, encounter);
}

int encounter_clear(struct gallery_store *store, struct db_txn *txn, struct gallery_record *record,
		    const struct subject *subject, struct stored_encounter *encounter,
		    const char *id)
{
	struct record_key key = subject_key(record->id, subject->pseudonym);
	int error = row_remove(txn, record, encounter_row(record, encounter));

	if (!error)
		error = staged_remove(txn, record, encounter);
	expiry_remove(txn, record->id, subject, encounter);
	image_drop(txn, record->id, subject->pseudonym, encounter);
	return error ? error : encounter_erase_told(store, txn, &key, bytes_of_text(id));
}

int encounter_replace(struct gallery_store *store, struct db_txn *txn,
		      struct gallery_record *record, struct subject *subject,
		      const struct gallery_change *change, struct gallery_outcome *outcome)
{
	struct stored_encounter *encounter;
	int error = encounter_get(subject, change, &encounter);

	/* A followed log has lost how it was put: that was erased with this change. */
	if (error && change->replica)
		return encounter_put(store, txn, record, subject, change, outcome);
	if (!error && subject->is_held)
		error = BM_EHELD;
	if (!error)
		error = encounter_fits(record, change);
	if (!error)
		error = encounter_clear(store, txn, record, subject, encounter,
					change->encounter.id);
	if (error)
		return error;
	strcpy(outcome->encounter, change->encounter.id);
	encounter_store(&change->encounter, encounter);
	error = encounter_add_template(store, txn, record, subject, change, encounter);
	if (!error)
		error = subject_write(store, txn, record->id, subject, NULL);
	if (!error)
		expiry_add(txn, record->id, subject, encounter);
	return error;
}

int gallery_encounter_in(struct gallery_store *store, struct db_txn *txn, const char *gallery,
			 const char *subject, const char *encounter, struct gallery_encounter *out)
{
	struct gallery_record record;
	const struct stored_encounter *found;
	uint8_t pseudonym[KEYS_PSEUDONYM_LEN];
	struct subject from;
	int error = catalog_find(txn, gallery, &record);

	if (!error)
		error = subject_pseudonym(store, record.id, subject, pseudonym);
	if (!error)
		error = subject_read(txn, record.id, pseudonym, &from);
	if (error)
		return error;
	if (!from.n)
		return BM_ENOREFERENCE;
	found = encounter_find(&from, encounter);
	if (!found)
		return BM_ENOENCOUNTER;
	encounter_load(&record, found, out);
	out->has_image = image_exists(txn, record.id, pseudonym, found);
	return txn->error;
}

int gallery_expired_at(struct gallery_store *store, struct db_txn *txn, const char *gallery,
		       const char *subject, int64_t *out)
{
	struct gallery_record record;
	uint8_t pseudonym[KEYS_PSEUDONYM_LEN];
	struct subject found;
	const int error = catalog_find(txn, gallery, &record)
				  ?: subject_pseudonym(store, record.id, subject, pseudonym)
				     ?: subject_read(txn, record.id, pseudonym, &found);

	*out = !error && found.forget_ms ? found.forget_ms - GALLERY_MARK_MS : 0;
	return error == BM_ENOREFERENCE || error == BM_ECORRUPT ? txn->error : error;
}

int gallery_is_enrolled(struct gallery_store *store, struct db_txn *txn, const char *gallery,
			const char *subject, bool *out)
{
	struct gallery_encounter none;
	const int error = gallery_encounter_in(store, txn, gallery, subject, "", &none);

	*out = error == BM_ENOENCOUNTER || error == BM_ECORRUPT;
	return *out || error == BM_ENOREFERENCE ? txn->error : error;
}
