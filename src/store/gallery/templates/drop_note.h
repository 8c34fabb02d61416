/*
 * Notes that templates or a gallery are still to be erased. drop.c erases them.
 *
 *   meta  "deleted-", a gallery -> struct drop_record, until its subjects are erased
 *   meta  "dropped-", a set     -> nothing, until its templates are erased
 */
#ifndef STORE_GALLERY_DROP_NOTE_H
#define STORE_GALLERY_DROP_NOTE_H

#include "store/gallery/records/handle.h"

/* The keys of the notes in DB_META. */
#define DROP_GALLERY    "deleted-"
#define DROP_SET        "dropped-"
#define DROP_PREFIX_LEN (sizeof(DROP_SET) - 1)

/* Returns whether a gallery was deleted, and may still have records. */
bool drop_is_pending(struct db_txn *txn, uint32_t gallery);

/* Notes that the templates of a set have to be erased. Errors stick to the transaction. */
void drop_set(struct db_txn *txn, uint32_t set);

#endif
