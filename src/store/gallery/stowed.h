/*
 * The pictures of a load. Each is sealed and written when it is read, and attached to its encounter
 * later, in the store's order (db/stow.h). Together, the two steps equal GALLERY_KEEP_IMAGE.
 *
 * Thread: the store's only writer.
 * Errors: BM_EIMGSIZE, BM_ENOREFERENCE, BM_ENOENCOUNTER, BM_EEXISTS, and those of db. After an
 * error the store is to be thrown away.
 * Owns: the ticket is in the arena.
 */
#ifndef STORE_GALLERY_STOWED_H
#define STORE_GALLERY_STOWED_H

#include "gallery.h"

struct stowed_image {
	const struct gallery_info *gallery;
	const uint8_t *pseudonym;
	const char *encounter;
	struct bytes ticket;
};

/* Sets the ticket. The subject need not exist yet. */
int gallery_stow_image(const struct gallery_store *store, struct db_txn *txn, struct bytes picture,
		       struct arena *arena, struct stowed_image *image) BM_MUST_CHECK;
int gallery_attach_image(const struct gallery_store *store, struct db_txn *txn,
			 const struct stowed_image *image, int64_t now_ms) BM_MUST_CHECK;

#endif
