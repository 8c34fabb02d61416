/*
 * Items: what the service keeps beside the galleries.
 */
#ifndef STORE_GALLERY_ITEM_H
#define STORE_GALLERY_ITEM_H

#include "store/gallery/records/handle.h"

/* Writes or removes the item of a change, and logs it. */
int item_apply(const struct gallery_store *store, struct db_txn *txn,
	       const struct gallery_change *change) BM_MUST_CHECK;
/* Erases what belongs to an owner, or to all that begin so, as part of the caller's change. */
int item_erase_owned(const struct gallery_store *store, struct db_txn *txn,
		     struct bytes owner) BM_MUST_CHECK;
/* The owners of an item, one behind the other, in the arena. None if there is no such item. */
int item_owners(struct db_txn *txn, const char *name, struct arena *arena,
		struct bytes *out) BM_MUST_CHECK;
/* A copy of an item's owners. Those of a damaged item are from the index, in another order. */
struct item_people {
	uint8_t owners[GALLERY_ITEM_OWNERS][REQUESTS_OWNER_LEN];
	size_t n;
	bool is_damaged;
};
/* Returns false if there is no such item. */
bool item_people(struct db_txn *txn, struct bytes name, struct item_people *out);
/* Makes the index of owners agree with the items. Returns the number of changed entries. */
uint64_t item_mend_index(struct db_txn *txn);
/* Unseals every item; reports the damaged ones, or an empty name for a wrong index. */
int item_check(const struct gallery_store *store, struct db_txn *txn, struct arena *arena,
	       void (*report)(void *ctx, struct bytes name), void *ctx) BM_MUST_CHECK;
/* Applies keys_reseal to a copy of a stored item, and leaves its checksum to the caller. */
int item_reseal(const struct keys *keys, unsigned generation, struct bytes name, uint8_t *value,
		size_t len) BM_MUST_CHECK;
/* Whether a legal hold keeps the item. */
bool item_is_kept(struct db_txn *txn, const char *name);

#endif
