/*
 * A gallery's move to a later generation of the key.
 */
#ifndef STORE_GALLERY_REENCODE_H
#define STORE_GALLERY_REENCODE_H

#include "store/gallery/records/handle.h"

/* Begins to move a gallery to a generation of the key. */
int reencode_begin(struct gallery_store *store, struct db_txn *txn, struct gallery_record *gallery,
		   unsigned generation) BM_MUST_CHECK;
/* Whether rows of an older generation are left. */
bool reencode_wanted(struct db_txn *txn, const struct gallery_record *gallery);
/* Moves a few of them. */
int reencode_step(struct gallery_store *store, struct db_txn *txn,
		  struct gallery_record *gallery) BM_MUST_CHECK;
/* BM_EKEY unless the key file has the generations that the gallery is under. */
int reencode_check_keys(struct gallery_store *store, struct db_txn *txn,
			const struct gallery_record *gallery) BM_MUST_CHECK;
/* The same for the generations that have sealed records, whose galleries may be gone. */
int reencode_check_seals(struct gallery_store *store, struct db_txn *txn) BM_MUST_CHECK;

#endif
