/*
 * Items: what the service keeps beside the galleries.
 */
#ifndef STORE_GALLERY_ITEM_H
#define STORE_GALLERY_ITEM_H

#include "handle.h"

/* Writes or removes the item of a change, and logs it. */
int item_apply(const struct gallery_store *store, struct db_txn *txn,
	       const struct gallery_change *change) BM_MUST_CHECK;
/* Erases what belongs to an owner, or to all that begin so, as part of the caller's change. */
int item_erase_owned(const struct gallery_store *store, struct db_txn *txn,
		     struct bytes owner) BM_MUST_CHECK;
/* The owners of an item, one behind the other, in the map. None where there is no such item. */
int item_owners(struct db_txn *txn, const char *name, struct bytes *out) BM_MUST_CHECK;
/* Unseals every item; *faults is raised by those that are damaged. */
int item_check(const struct gallery_store *store, struct db_txn *txn, struct arena *arena,
	       uint64_t *faults) BM_MUST_CHECK;
/* Whether a legal hold keeps the item. */
bool item_is_kept(struct db_txn *txn, const char *name);

#endif
