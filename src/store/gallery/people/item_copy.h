/*
 * Items that the store itself reads, changes and ends, by the table of kinds.
 */
#ifndef STORE_GALLERY_ITEM_COPY_H
#define STORE_GALLERY_ITEM_COPY_H

#include "item.h"
#include "store/gallery/kinds.h"

/* An item out of the map. */
struct item_copy {
	char name[GALLERY_ITEM_MAX + 1];
	size_t n_owners;
	uint8_t owners[GALLERY_ITEM_OWNERS][REQUESTS_OWNER_LEN];
	struct bytes content;
	ProtobufCMessage *message; /* the content, if its kind has a message; else NULL */
};
/* Reads an item that has to be there, and to have owners; its content is in the arena. */
int item_copy_read(const struct gallery_store *store, struct db_txn *txn, const char *name,
		   struct arena *arena, struct item_copy *out) BM_MUST_CHECK;
/* Makes the content anew from the message. */
int item_copy_pack(struct item_copy *item, struct arena *arena) BM_MUST_CHECK;
/* Each is a logged change of its own. */
int item_copy_write(const struct gallery_store *store, struct db_txn *txn,
		    const struct item_copy *item, int64_t now_ms) BM_MUST_CHECK;
int item_end(const struct gallery_store *store, struct db_txn *txn, const char *name,
	     int64_t now_ms) BM_MUST_CHECK;
/* Ends the items that end with a model. */
int item_end_with_model(const struct gallery_store *store, struct db_txn *txn,
			int64_t now_ms) BM_MUST_CHECK;

#endif
