/* Damages a record of a store that has just been opened (dials.h). */
#include <stdlib.h>

#include "dials.h"
#include "store/gallery/records/catalog.h"
#include "store/gallery/records/handle.h"
#include "store/gallery/records/subjects.h"

#define VICTIM_GALLERY "clock"
#define VICTIM         "X1"
/* No checksum corrects so many wrong bits. */
#define RUIN 0x5b

static void spoil_byte(struct db_txn *txn, const struct db_each *record, size_t at, uint8_t mask)
{
	const struct bytes key = record->key, value = record->value;
	uint8_t *copy = malloc(value.len + key.len);

	if (!copy)
		abort();
	memcpy(mempcpy(copy, value.data, value.len), key.data, key.len);
	copy[at] ^= mask;
	db_put(txn, record->cursor.table, (struct bytes){copy + value.len, key.len},
	       (struct bytes){copy, value.len});
	free(copy);
}

static void spoil_any(struct db_txn *txn, enum db_table table, uint64_t choice)
{
	const uint64_t n = db_count(txn, table);
	struct db_each each;

	db_each_open_all(txn, table, &each);
	for (uint64_t i = 0; db_each_next(&each); i++) {
		if (i == choice % n && each.value.len) {
			spoil_byte(txn, &each, choice / n / 8 % each.value.len,
				   1 << choice / n % 8);
			break;
		}
	}
	db_each_close(&each);
}

/* A subject's record has the pseudonym in its key. A row has it before the time of capture. */
static bool spoil_owned(struct db_txn *txn, enum db_table table, const uint8_t *pseudonym)
{
	const uint8_t *found = NULL;
	struct db_each each;

	db_each_open_all(txn, table, &each);
	while (!found && db_each_next(&each)) {
		const struct bytes in = table == DB_SUBJECTS ? each.key : each.value;

		found = memmem(in.data, in.len, pseudonym, KEYS_PSEUDONYM_LEN);
	}
	if (found)
		spoil_byte(txn, &each,
			   table == DB_SUBJECTS
				   ? each.value.len / 2
				   : (size_t)(found - each.value.data) + KEYS_PSEUDONYM_LEN,
			   RUIN);
	db_each_close(&each);
	return found;
}

static void spoil_victim(struct gallery_store *store, struct db_txn *txn, enum db_table table)
{
	uint8_t pseudonym[KEYS_PSEUDONYM_LEN];
	struct gallery_record gallery;

	if (catalog_find(txn, VICTIM_GALLERY, &gallery) ||
	    subject_pseudonym(store, gallery.id, VICTIM, pseudonym))
		abort();
	/* The row may have left the tail. */
	if (!spoil_owned(txn, table, pseudonym) && !spoil_owned(txn, DB_SEGMENTS, pseudonym))
		abort();
}

void spoil_store(struct gallery_store *store)
{
	enum db_table table = 0;
	struct db_txn txn;

	if (!*dials->spoiled || db_is_read_only(store->db))
		return;
	while (table < DB_TABLES && strcmp(db_table_name(table), dials->spoiled))
		table++;
	if (table == DB_TABLES || db_begin_write(store->db, &txn))
		abort();
	if (dials->spoiled_bit)
		spoil_any(&txn, table, (uint64_t)dials->spoiled_bit);
	else
		spoil_victim(store, &txn, table);
	if (db_commit(&txn))
		abort();
	*dials->spoiled = '\0';
}
