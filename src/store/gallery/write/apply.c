#include "primitive.h"
#include "store/gallery/records/catalog.h"
#include "store/gallery/records/handle.h"
#include "transfer.h"

int gallery_apply(struct gallery_store *store, struct db_txn *txn,
		  const struct gallery_change *change, struct gallery_outcome *outcome)
{
	switch (change->kind) {
	case GALLERY_MOVE:
	case GALLERY_COPY:
		return transfer_encounter(store, txn, change, outcome);
	case GALLERY_MERGE:
		return transfer_subject(store, txn, change, outcome);
	default:
		return primitive_apply(store, txn, change, outcome);
	}
}
