/*
 * Encounters that move to another subject or gallery.
 */
#ifndef STORE_GALLERY_TRANSFER_H
#define STORE_GALLERY_TRANSFER_H

#include "store/gallery/records/handle.h"

/* GALLERY_MOVE and GALLERY_COPY. */
int transfer_encounter(struct gallery_store *store, struct db_txn *txn,
		       const struct gallery_change *change,
		       struct gallery_outcome *outcome) BM_MUST_CHECK;
/* GALLERY_MERGE. */
int transfer_subject(struct gallery_store *store, struct db_txn *txn,
		     const struct gallery_change *change,
		     struct gallery_outcome *outcome) BM_MUST_CHECK;

#endif
