/*
 * The deletion of a gallery. One change removes its name and its items, so no call reaches it any
 * more. Its number is never given again. The rest is erased in bounded steps, which continue after
 * a restart. Every store does that by itself, and logs nothing for it.
 */
#ifndef STORE_GALLERY_DROP_H
#define STORE_GALLERY_DROP_H

#include "store/gallery/templates/drop_note.h"

/* Applies GALLERY_DROP or GALLERY_DROP_ALL. */
int drop_apply(struct gallery_store *store, struct db_txn *txn, const struct gallery_change *change,
	       struct gallery_outcome *outcome) BM_MUST_CHECK;
/* Erases some templates of a dropped set. *did is false if there is none. */
int drop_erase_templates(const struct gallery_store *store, struct db_txn *txn,
			 bool *did) BM_MUST_CHECK;

#endif
