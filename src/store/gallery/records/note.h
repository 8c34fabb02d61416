/*
 * Notes about subjects.
 */
#ifndef STORE_GALLERY_NOTE_H
#define STORE_GALLERY_NOTE_H

#include "handle.h"

/* Writes that of a change, and forgets those whose time is over. */
int note_write(struct db_txn *txn, const struct gallery_change *change) BM_MUST_CHECK;

#endif
