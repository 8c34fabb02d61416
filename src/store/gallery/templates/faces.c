#include "store/gallery/faces.h"

#include "match/score/score.h"
#include "rotation.h"
#include "store/gallery/records/catalog.h"
#include "store/gallery/records/image.h"
#include "store/gallery/records/record.h"
#include "store/gallery/records/subjects.h"
#include "store/gallery/segments/row.h"
#include "store/gallery/segments/salvage.h"

#define FACES_BATCH 8

/* Adds the next encounters that are under one key: their rotation is read once for all of them. */
static int faces_read_batch(struct gallery_store *store, struct db_txn *txn,
			    const struct gallery_record *record, const struct subject *subject,
			    struct gallery_faces *out)
{
	const struct stored_encounter *next = &subject->encounters[out->n];
	const unsigned generation = row_generation(encounter_row(record, next));
	const size_t dim = record->dim;
	float stored[FACES_BATCH * PACK_MAX_DIM], *plain = out->templates + out->n * dim;
	size_t n = 0;
	int error;

	do {
		struct row row;

		error = row_read(txn, record, encounter_row(record, next), &row);
		if (error)
			return error;
		memcpy(stored + n++ * dim, row.floats, dim * sizeof(float));
		encounter_load(record, next++, &out->encounters[out->n++]);
	} while (n < FACES_BATCH && out->n < subject->n &&
		 row_generation(encounter_row(record, next)) == generation);
	error = rotation_undo_many(store, record->set, generation, stored, n, dim, plain);
	for (size_t i = 0; !error && i < n; i++)
		error = score_normalise(plain + i * dim, dim);
	return error;
}

/* A write corrects the subject first, so that the person can be enrolled again. */
static int faces_read_subject(const struct gallery_store *store, struct db_txn *txn,
			      const struct gallery_record *record, const uint8_t *pseudonym,
			      struct subject *out)
{
	int error;

	if (!txn->writes)
		return subject_read(txn, record->id, pseudonym, out);
	error = subject_recover(txn, record->id, pseudonym, out);
	return error ? error : salvage_subject(store, txn, record, out, NULL);
}

int gallery_faces(struct gallery_store *store, struct db_txn *txn, const char *gallery,
		  const char *subject, struct arena *arena, struct gallery_faces *out)
{
	uint8_t pseudonym[KEYS_PSEUDONYM_LEN];
	struct gallery_record record;
	struct subject found;
	int error = catalog_find(txn, gallery, &record);

	*out = (struct gallery_faces){.gallery = gallery, .subject = subject};
	if (!error)
		error = subject_pseudonym(store, record.id, subject, pseudonym);
	if (!error)
		error = faces_read_subject(store, txn, &record, pseudonym, &found);
	if (error || !found.n)
		return error == BM_ENOREFERENCE ? 0 : error;
	out->pack = catalog_pack(store, record.digest);
	out->is_held = found.is_held;
	out->encounters = arena_alloc(arena, found.n * sizeof(*out->encounters));
	out->templates = arena_alloc(arena, (size_t)found.n * record.dim * sizeof(float));
	if (!out->encounters || !out->templates)
		return BM_ENOMEM;
	while (!error && out->n < found.n)
		error = faces_read_batch(store, txn, &record, &found, out);
	for (size_t i = 0; !error && i < found.n; i++)
		out->encounters[i].has_image =
			image_exists(txn, record.id, pseudonym, &found.encounters[i]);
	return error;
}

struct gallery_encounter *gallery_faces_find(const struct gallery_faces *faces, const char *id)
{
	for (size_t i = 0; i < faces->n; i++) {
		if (!strcmp(faces->encounters[i].id, id))
			return &faces->encounters[i];
	}
	return NULL;
}

bool gallery_is_newer(const struct gallery_encounter *a, const struct gallery_encounter *b)
{
	/* Rounded as it is stored, whether the encounter is yet or not. */
	const int64_t clear_a = capture_make(0, a->recognisability);
	const int64_t clear_b = capture_make(0, b->recognisability);

	if (a->captured_ms != b->captured_ms)
		return a->captured_ms > b->captured_ms;
	if (clear_a != clear_b)
		return (uint64_t)clear_a > (uint64_t)clear_b;
	return *b->id && (!*a->id || strcmp(a->id, b->id) > 0);
}
