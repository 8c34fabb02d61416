/*
 * The records of the store and of its galleries.
 */
#ifndef STORE_GALLERY_CATALOG_H
#define STORE_GALLERY_CATALOG_H

#include "handle.h"

/* BM_ENOREFERENCE in a store that is new. */
int catalog_read_store(struct db_txn *txn, struct store_record *out) BM_MUST_CHECK;
void catalog_write_store(struct db_txn *txn, struct store_record *record);

/* Reads a gallery's record. BM_ENOGALLERY. */
int catalog_find(struct db_txn *txn, const char *name, struct gallery_record *out) BM_MUST_CHECK;
/* Like gallery_record_load, but it notes damage, and corrects one wrong bit. */
int catalog_load(struct db_txn *txn, struct bytes name, struct bytes value,
		 struct gallery_record *out) BM_MUST_CHECK;
/*
 * Reads the first one whose name sorts after this one, "" for the first. BM_ENOGALLERY at the end.
 * It skips a record that cannot be read.
 */
int catalog_next(struct db_txn *txn, const char *name, struct gallery_record *out) BM_MUST_CHECK;
void catalog_to_info(const struct gallery_record *record, struct gallery_info *info);
/* What rows and models need of a gallery's record. */
struct gallery_record catalog_record(const struct gallery_info *info);
/* Which of the store's packs has this digest; NULL for none. */
const struct pack *catalog_pack(const struct gallery_store *store,
				const uint8_t digest[PACK_SHA256_LEN]);
/* BM_EMODEL when a vector of the store's pack is not like those of the gallery. */
int catalog_fits(const struct gallery_store *store, const struct gallery_record *record,
		 size_t dim) BM_MUST_CHECK;
/* Writes a gallery's record with a fresh checksum; errors stick to the transaction. */
void catalog_write(struct db_txn *txn, struct gallery_record *record);
void catalog_remove(struct db_txn *txn, const struct gallery_record *gallery);
/*
 * Returns whether the gallery's segments are known to be in order: it was never rotated, or it was
 * checked after its last rotation (repair.h). The note has the generation of the key, so a later
 * rotation makes it void, whichever version does that rotation.
 */
bool catalog_is_ordered(struct db_txn *txn, const struct gallery_record *gallery);
void catalog_note_ordered(struct db_txn *txn, const struct gallery_record *gallery);

/* A number for a new gallery; never given twice. */
int catalog_take_id(struct db_txn *txn, uint32_t *id) BM_MUST_CHECK;
/* Searches all galleries for the name that has this number. Frequent callers use names.h. */
int catalog_name(struct db_txn *txn, uint32_t id, char out[GALLERY_NAME_MAX + 1]) BM_MUST_CHECK;

/* Finds the gallery of a set, with as much as is needed to read that set's rows. */
bool catalog_find_set(struct db_txn *txn, uint32_t set, struct gallery_record *out);

struct damage;
/* Calls damage_note with the name of the gallery or set that has this number. */
void catalog_note_damage(struct db_txn *txn, uint32_t number, const struct damage *damage);
/* Notes a record whose key begins with that number, and returns BM_ECORRUPT. */
int catalog_damaged(struct db_txn *txn, const char *kind, enum db_table table, struct bytes key);

#endif
