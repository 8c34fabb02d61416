/*
 * The deletion of a gallery. One change removes its name and its items, so no call reaches it any
 * more. Its number is never given again. The rest is erased in bounded steps, which continue after
 * a restart. Every store does that by itself, and logs nothing for it.
 *
 *   meta  "deleted-", a gallery -> struct drop_record, until its subjects are erased
 *   meta  "dropped-", a set     -> nothing, until its templates are erased
 */
#ifndef STORE_GALLERY_DROP_H
#define STORE_GALLERY_DROP_H

#include "handle.h"

/* Applies GALLERY_DROP or GALLERY_DROP_ALL. */
int drop_apply(struct gallery_store *store, struct db_txn *txn, const struct gallery_change *change,
	       struct gallery_outcome *outcome) BM_MUST_CHECK;
/* Returns whether a gallery was deleted, and may still have records. */
bool drop_is_pending(struct db_txn *txn, uint32_t gallery);

/* Notes that the templates of a set have to be erased. Errors stick to the transaction. */
void drop_set(struct db_txn *txn, uint32_t set);
/* Erases some templates of such a set. *did is false if there is none. */
int drop_erase_templates(const struct gallery_store *store, struct db_txn *txn,
			 bool *did) BM_MUST_CHECK;

/* The keys of the notes in DB_META. */
#define DROP_GALLERY    "deleted-"
#define DROP_SET        "dropped-"
#define DROP_PREFIX_LEN (sizeof(DROP_SET) - 1)

#endif
