/*
 * The generation of the key that seals pictures, items and the change log, and the notes of the
 * work that moves older ones to it (upkeep/reseal.h). Each store keeps its own notes. Errors stick
 * to the transaction.
 *
 *   meta  "sealing-", generation -> struct sealing_note for the items and the change log
 *         "resealing-", gallery  -> struct sealing_note for a gallery's pictures
 *
 * A note of the first kind is never deleted: its key says that the generation is in use.
 */
#ifndef STORE_GALLERY_SEALING_H
#define STORE_GALLERY_SEALING_H

#include "handle.h"

#define SEALING_STORE   "sealing-"
#define SEALING_GALLERY "resealing-"

struct sealing_note {
	uint64_t sum;
	/* These two are from the start of the work. Later records have the new key already. */
	uint64_t references;  /* of the gallery; 0 if it had no picture */
	uint64_t last_change; /* the head of the change log */
	uint8_t tables_done;
	uint8_t is_late; /* an earlier version has finished the rotation without the pictures */
	uint16_t key_len;
	uint8_t key[4 + KEYS_PSEUDONYM_LEN + GALLERY_ENCOUNTER_MAX]; /* the last record done */
};

_Static_assert(sizeof(struct sealing_note) == 128, "no padding in stored structs");

/* Returns false if there is no such note. A damaged note starts its work again. */
bool sealing_read(struct db_txn *txn, const char *kind, uint32_t number, struct sealing_note *out);
void sealing_write(struct db_txn *txn, const char *kind, uint32_t number,
		   struct sealing_note *note);

/* Starts the work for a gallery that has a new generation. */
void sealing_begin(struct db_txn *txn, const struct gallery_record *gallery, bool is_late);
void sealing_end(struct db_txn *txn, uint32_t gallery);

bool sealing_uses(struct db_txn *txn, unsigned generation);
/*
 * Returns the newest generation that any gallery was rotated to. It seals all new records, so a
 * picture that moves to another gallery does not return to an older key.
 */
unsigned sealing_generation(const struct gallery_store *store, struct db_txn *txn);

#endif
