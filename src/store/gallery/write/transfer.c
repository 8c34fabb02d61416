/*
 * A move consists of changes that say by themselves what they do: the encounter is put where it
 * goes, with its picture and the holds on its subject, and then withdrawn from where it was. So
 * whoever follows needs nothing of the one to understand the other, and what was erased of one
 * subject is not missed by the other.
 */
#include "transfer.h"

#include "match/score/score.h"
#include "primitive.h"
#include "store/gallery/people/encounter.h"
#include "store/gallery/people/person.h"
#include "store/gallery/records/catalog.h"
#include "store/gallery/records/hold.h"
#include "store/gallery/records/image.h"
#include "store/gallery/records/record.h"
#include "store/gallery/records/subjects.h"
#include "store/gallery/templates/rotation.h"
#include "store/gallery/templates/staged.h"

/* What moves, and from where. */
struct transfer {
	const struct gallery_change *change;
	struct gallery_record from, to;
	struct record_key person;
	struct subject subject; /* as it was */
	struct holds holds;
};

static int transfer_open(struct gallery_store *store, struct db_txn *txn,
			 const struct gallery_change *change, struct transfer *out)
{
	uint8_t pseudonym[KEYS_PSEUDONYM_LEN];
	int error = catalog_find(txn, change->gallery, &out->from);

	out->change = change;
	if (!error)
		error = catalog_find(txn, change->to.gallery, &out->to);
	if (!error && memcmp(out->from.digest, out->to.digest, sizeof(out->to.digest)) != 0)
		error = BM_EMODEL;
	if (!error)
		error = subject_pseudonym(store, out->from.id, change->subject, pseudonym);
	if (error)
		return error;
	out->person = subject_key(out->from.id, pseudonym);
	out->subject.n = 0;
	error = subject_read(txn, out->from.id, pseudonym, &out->subject);
	if (error && error != BM_ENOREFERENCE)
		return error;
	if (!out->subject.n &&
	    !(change->kind == GALLERY_MERGE && person_has_items(txn, &out->person)))
		return BM_ENOREFERENCE;
	return holds_read(txn, out->from.id, pseudonym, &out->holds);
}

/* The subject continues as the target. Items belong to their gallery, and stay in it. */
static int transfer_items(struct gallery_store *store, struct db_txn *txn,
			  const struct transfer *transfer)
{
	return transfer->from.id == transfer->to.id ? person_merge(store, txn, transfer->change)
						    : 0;
}

/* As the model gave it; what turning there and back has taken or added is put right. */
static int transfer_undo(struct gallery_store *store, const struct gallery_record *gallery,
			 const float *stored, float *out)
{
	int error = rotation_undo(store, gallery->set, row_generation(gallery->next_row), stored,
				  gallery->dim, out);

	return error ? error : score_normalise(out, gallery->dim);
}

static int transfer_put(struct gallery_store *store, struct db_txn *txn,
			const struct transfer *transfer, const struct stored_encounter *encounter)
{
	const struct gallery_record *from = &transfer->from;
	_Alignas(64) float stored[PACK_MAX_DIM], embedding[PACK_MAX_DIM];
	struct gallery_change put = {.kind = GALLERY_PUT,
				     .gallery = transfer->change->to.gallery,
				     .subject = transfer->change->to.subject,
				     .dim = from->dim,
				     .digest = from->digest,
				     .now_ms = transfer->change->now_ms};
	struct gallery_outcome outcome;
	int error = encounter_template(store, txn, from, encounter_row(from, encounter), stored);

	encounter_load(from, encounter, &put.encounter);
	if (from->id == transfer->to.id)
		put.stored = stored;
	else if (!error)
		error = transfer_undo(store, from, stored, embedding);
	put.embedding = embedding;
	if (!error)
		error = primitive_apply(store, txn, &put, &outcome);
	bytes_wipe(stored, sizeof(stored));
	bytes_wipe(embedding, sizeof(embedding));
	return error;
}

static int transfer_image(struct gallery_store *store, struct db_txn *txn,
			  const struct transfer *transfer, const struct stored_encounter *encounter)
{
	struct gallery_change keep = {.kind = GALLERY_KEEP_IMAGE,
				      .gallery = transfer->change->to.gallery,
				      .subject = transfer->change->to.subject,
				      .now_ms = transfer->change->now_ms};
	struct gallery_outcome outcome;
	struct arena arena;
	int error;

	arena_init(&arena, GALLERY_IMAGE_MAX + 64);
	error = image_read(store, txn, transfer->from.id, transfer->subject.pseudonym, encounter,
			   &arena, &keep.image);
	text_load(keep.encounter.id, encounter->id, GALLERY_ENCOUNTER_MAX);
	if (!error)
		error = primitive_apply(store, txn, &keep, &outcome);
	arena_deinit(&arena);
	return error == BM_ENOIMAGE ? 0 : error;
}

static int transfer_staged(struct gallery_store *store, struct db_txn *txn,
			   const struct transfer *transfer,
			   const struct stored_encounter *encounter)
{
	_Alignas(64) float embedding[PACK_MAX_DIM];
	struct gallery_change stage = {.gallery = transfer->change->to.gallery,
				       .subject = transfer->change->to.subject,
				       .now_ms = transfer->change->now_ms};
	struct gallery_outcome outcome;
	int error = staged_take(store, txn, &transfer->from, encounter, embedding, &stage);

	if (!error)
		error = primitive_apply(store, txn, &stage, &outcome);
	else if (error == BM_ENOREFERENCE)
		error = 0;
	bytes_wipe(embedding, sizeof(embedding));
	return error;
}

/* Places or releases one of the holds, with the time that it has stood from. */
static int transfer_hold(struct gallery_store *store, struct db_txn *txn,
			 const struct transfer *transfer, uint32_t i, enum gallery_change_kind kind,
			 const struct gallery_target *on)
{
	const struct stored_hold *from = &transfer->holds.holds[i];
	char matter[GALLERY_MATTER_MAX + 1];
	struct gallery_change hold = {.kind = kind,
				      .gallery = on->gallery,
				      .subject = on->subject,
				      .matter = matter,
				      .encounter.enrolled_ms = from->placed_ms,
				      .now_ms = transfer->change->now_ms};
	struct gallery_outcome outcome;
	int error =
		hold_matter(store, transfer->from.id, transfer->subject.pseudonym, from, matter);

	if (!error)
		error = primitive_apply(store, txn, &hold, &outcome);
	bytes_wipe(matter, sizeof(matter));
	return error;
}

/* Whom the encounter goes to is held for the same matters from now on. */
static int transfer_holds(struct gallery_store *store, struct db_txn *txn,
			  const struct transfer *transfer)
{
	int error = 0;

	for (uint32_t i = 0; !error && i < transfer->holds.n; i++) {
		error = transfer_hold(store, txn, transfer, i, GALLERY_HOLD, &transfer->change->to);
		if (error == BM_EEXISTS)
			error = 0;
	}
	return error;
}

/*
 * Who follows the log from its beginning finds the withdrawn encounter erased, and a hold that was
 * placed when there was no other lost. So the holds that stay are placed anew behind it.
 */
static int transfer_place_anew(struct gallery_store *store, struct db_txn *txn,
			       const struct transfer *transfer)
{
	const struct gallery_target on = {transfer->change->gallery, transfer->change->subject};
	int error = 0;

	for (uint32_t i = 0; !error && i < transfer->holds.n; i++) {
		error = transfer_hold(store, txn, transfer, i, GALLERY_RELEASE, &on);
		if (!error)
			error = transfer_hold(store, txn, transfer, i, GALLERY_HOLD, &on);
	}
	return error;
}

static int transfer_copy(struct gallery_store *store, struct db_txn *txn,
			 const struct transfer *transfer, const struct stored_encounter *encounter)
{
	int error = transfer_put(store, txn, transfer, encounter);

	if (!error)
		error = transfer_image(store, txn, transfer, encounter);
	if (!error)
		error = transfer_staged(store, txn, transfer, encounter);
	return error ? error : transfer_holds(store, txn, transfer);
}

static int transfer_withdraw(struct gallery_store *store, struct db_txn *txn,
			     const struct transfer *transfer,
			     const struct stored_encounter *encounter,
			     struct gallery_outcome *outcome)
{
	struct gallery_change withdraw = {.kind = GALLERY_WITHDRAW,
					  .gallery = transfer->change->gallery,
					  .subject = transfer->change->subject,
					  .now_ms = transfer->change->now_ms};

	text_load(withdraw.encounter.id, encounter->id, GALLERY_ENCOUNTER_MAX);
	return primitive_apply(store, txn, &withdraw, outcome);
}

int transfer_encounter(struct gallery_store *store, struct db_txn *txn,
		       const struct gallery_change *change, struct gallery_outcome *outcome)
{
	const struct stored_encounter *encounter;
	struct transfer transfer;
	int error = transfer_open(store, txn, change, &transfer);

	if (error)
		return error;
	encounter = encounter_find(&transfer.subject, change->encounter.id);
	if (!encounter)
		return BM_ENOENCOUNTER;
	error = transfer_copy(store, txn, &transfer, encounter);
	outcome->encounters = transfer.subject.n;
	if (error || change->kind == GALLERY_COPY)
		return error;
	if (transfer.subject.n == 1)
		error = transfer_items(store, txn, &transfer);
	if (!error)
		error = transfer_withdraw(store, txn, &transfer, encounter, outcome);
	return error || !outcome->encounters ? error : transfer_place_anew(store, txn, &transfer);
}

int transfer_subject(struct gallery_store *store, struct db_txn *txn,
		     const struct gallery_change *change, struct gallery_outcome *outcome)
{
	struct transfer transfer;
	struct gallery_outcome left;
	int error = transfer_open(store, txn, change, &transfer);

	for (uint16_t i = 0; !error && i < transfer.subject.n; i++)
		error = transfer_copy(store, txn, &transfer, &transfer.subject.encounters[i]);
	if (!error)
		error = transfer_items(store, txn, &transfer);
	for (uint16_t i = 0; !error && i < transfer.subject.n; i++)
		error = transfer_withdraw(store, txn, &transfer, &transfer.subject.encounters[i],
					  &left);
	outcome->encounters = error ? 0 : transfer.subject.n;
	return error;
}
