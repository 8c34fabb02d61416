/*
 * Moves a gallery to a later generation of the key: its rows, a few in each transaction, become
 * rows of the tail under the new rotation, first those of the tail itself, then one segment after
 * the other. What a row is under is in its number, so whoever stops here goes on from there.
 * The pictures follow (upkeep/reseal.h).
 */
#include "reencode.h"

#include <stdio.h>

#include "move.h"
#include "rotation.h"
#include "store/gallery/records/catalog.h"
#include "store/gallery/records/handle.h"
#include "store/gallery/records/record.h"
#include "store/gallery/records/sealing.h"
#include "store/gallery/segments/heads_store.h"
#include "store/gallery/segments/row.h"
#include "store/gallery/segments/segment.h"

/* What tells a generation's key, noted with its first use. */
struct note_key {
	char text[32];
};

static struct bytes note_key(unsigned generation, struct note_key *key)
{
	snprintf(key->text, sizeof(key->text), "key-generation-%u", generation);
	return bytes_of_text(key->text);
}

/* Under another key than its own a gallery's scores would mean nothing. */
static int check_generation(struct gallery_store *store, struct db_txn *txn, unsigned generation)
{
	struct note_key key;
	uint8_t fingerprint[16];
	struct bytes noted;

	if (generation >= keys_generations(store->keys))
		return BM_EKEY;
	if (!db_get(txn, DB_META, note_key(generation, &key), &noted))
		return txn->error;
	keys_fingerprint(store->keys, generation, fingerprint);
	return noted.len == sizeof(fingerprint) &&
			       !memcmp(noted.data, fingerprint, sizeof(fingerprint))
		       ? 0
		       : BM_EKEY;
}

int reencode_check_keys(struct gallery_store *store, struct db_txn *txn,
			const struct gallery_record *gallery)
{
	int error = check_generation(store, txn, row_generation(gallery->next_row));

	return error ? error
		     : check_generation(store, txn, row_generation(rows_first(txn, gallery)));
}

int reencode_check_seals(struct gallery_store *store, struct db_txn *txn)
{
	int error = 0;

	for (unsigned generation = 1; !error && generation < KEYS_GENERATIONS; generation++) {
		if (sealing_uses(txn, generation))
			error = check_generation(store, txn, generation);
	}
	return error;
}

int reencode_begin(struct gallery_store *store, struct db_txn *txn, struct gallery_record *gallery,
		   unsigned generation)
{
	uint8_t fingerprint[16];
	struct note_key key;
	int error = check_generation(store, txn, generation);

	if (!error)
		error = rotation_prepare(store, gallery->set, generation, gallery->dim);
	if (error)
		return error;
	keys_fingerprint(store->keys, generation, fingerprint);
	db_put(txn, DB_META, note_key(generation, &key),
	       (struct bytes){fingerprint, sizeof(fingerprint)});
	heads_store_forget(txn, gallery->set);
	gallery->next_row = row_under(gallery->next_row, generation);
	gallery->version = STORE_VERSION;
	catalog_write(txn, gallery);
	sealing_begin(txn, gallery, false);
	return txn->error;
}

bool reencode_wanted(struct db_txn *txn, const struct gallery_record *gallery)
{
	unsigned generation = row_generation(gallery->next_row);

	return generation && row_generation(rows_first(txn, gallery)) != generation;
}

/* The oldest rows of the tail, as far as they are of another generation. */
static size_t old_tail_rows(struct db_txn *txn, const struct gallery_record *gallery,
			    uint64_t rows[STEP_ROWS], size_t max)
{
	unsigned generation = row_generation(gallery->next_row);
	struct db_each tail;
	size_t n = 0;

	tail_from(txn, gallery->set, 0, &tail);
	while (n < max && db_each_next(&tail) && row_generation(key_row(tail.key)) != generation)
		rows[n++] = key_row(tail.key);
	db_each_close(&tail);
	return n;
}

static int move_segment(struct gallery_store *store, struct db_txn *txn,
			struct gallery_record *gallery)
{
	struct segment oldest;

	if (!segment_at_or_after(txn, gallery, 0, &oldest))
		return txn->error ? txn->error : BM_ECORRUPT;
	return segment_empty(store, txn, gallery, &oldest);
}

int reencode_step(struct gallery_store *store, struct db_txn *txn, struct gallery_record *gallery)
{
	uint64_t rows[STEP_ROWS];
	size_t n =
		old_tail_rows(txn, gallery, rows, store->is_gentle ? STEP_ROWS_GENTLE : STEP_ROWS);
	int error = n ? rows_move(store, txn, gallery, rows, n) : move_segment(store, txn, gallery);

	return error ? error : txn->error;
}
