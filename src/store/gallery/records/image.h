/*
 * Kept pictures.
 */
#ifndef STORE_GALLERY_IMAGE_H
#define STORE_GALLERY_IMAGE_H

#include "handle.h"

#define IMAGE_OVERHEAD (sizeof(struct image_record) + KEYS_SEAL_OVERHEAD)

static inline bool image_fits(struct bytes picture)
{
	return picture.len && picture.len <= GALLERY_IMAGE_MAX;
}

struct record_key image_key(uint32_t gallery, const uint8_t *pseudonym,
			    const struct stored_encounter *encounter);
/* Makes the stored value, which is IMAGE_OVERHEAD bytes longer than the picture. */
int image_seal(const struct keys *keys, unsigned generation, struct bytes key, struct bytes picture,
	       uint8_t *value) BM_MUST_CHECK;
/* The picture of an encounter that was just put. BM_EEXISTS, BM_EIMGSIZE. */
int image_keep(const struct gallery_store *store, struct db_txn *txn, uint32_t gallery,
	       const uint8_t *pseudonym, const struct stored_encounter *encounter,
	       struct bytes picture) BM_MUST_CHECK;
/* Removes what is kept of an encounter, if anything; errors stick to the transaction. */
void image_drop(struct db_txn *txn, uint32_t gallery, const uint8_t *pseudonym,
		const struct stored_encounter *encounter);
bool image_exists(struct db_txn *txn, uint32_t gallery, const uint8_t *pseudonym,
		  const struct stored_encounter *encounter);
/* The picture in the arena. BM_ENOIMAGE, BM_ECORRUPT. */
int image_read(const struct gallery_store *store, struct db_txn *txn, uint32_t gallery,
	       const uint8_t *pseudonym, const struct stored_encounter *encounter,
	       struct arena *arena, struct bytes *out) BM_MUST_CHECK;
/* Applies keys_reseal to a copy of a stored picture, and leaves its checksum to the caller. */
int image_reseal(const struct keys *keys, unsigned generation, struct bytes key, uint8_t *value,
		 size_t len) BM_MUST_CHECK;

#endif
