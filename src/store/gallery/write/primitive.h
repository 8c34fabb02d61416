/*
 * The changes that the change log has, each by itself.
 */
#ifndef STORE_GALLERY_PRIMITIVE_H
#define STORE_GALLERY_PRIMITIVE_H

#include "store/gallery/records/handle.h"

/* Makes a change and logs it; whether changes may be made here was asked before. */
int primitive_apply(struct gallery_store *store, struct db_txn *txn,
		    const struct gallery_change *change,
		    struct gallery_outcome *outcome) BM_MUST_CHECK;

/* The same for a change to a subject. Unless it is NULL, the pseudonym stands for the id. */
int primitive_apply_to(struct gallery_store *store, struct db_txn *txn,
		       const struct gallery_change *change, const uint8_t *pseudonym,
		       struct gallery_outcome *outcome) BM_MUST_CHECK;

#endif
