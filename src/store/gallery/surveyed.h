/*
 * The figures of the last survey of a set of templates, for the next start. They belong to this
 * store alone: no change logs them, and no dump has them. They end with their set.
 *
 *   meta  "surveyed-", a set -> a record of the service, which begins with its checksum
 *
 * Thread: that of the transaction.  Errors: they stick to the transaction.
 * Owns: nothing; a record that was read is borrowed from the map.
 */
#ifndef STORE_GALLERY_SURVEYED_H
#define STORE_GALLERY_SURVEYED_H

#include "gallery.h"

/* Returns false if the set has no record, or a damaged one. */
bool surveyed_read(struct db_txn *txn, uint32_t set, struct bytes *record);
/* Stamps and stores a record, unless the gallery's set has ended. */
void surveyed_write(struct db_txn *txn, const struct gallery_info *gallery, void *record,
		    size_t len);
void surveyed_forget(struct db_txn *txn, uint32_t set);

#endif
