/*
 * Changes of a followed store, applied here through the code of a local change.
 */
#include <stdlib.h>

#include "store/gallery/records/change.h"
#include "store/gallery/records/handle.h"

static int follow_body(struct gallery_store *store, struct db_txn *txn, struct bytes body)
{
	struct parsed *parsed = malloc(sizeof(*parsed));
	struct gallery_outcome outcome;
	int error;

	if (!parsed)
		return BM_ENOMEM;
	error = change_read(body, parsed);
	if (!error && parsed->change.kind >= GALLERY_CHANGE_KINDS)
		error = BM_ESTORENEW;
	if (!error)
		error = gallery_apply(store, txn, &parsed->change, &outcome);
	bytes_discard(parsed, sizeof(*parsed));
	return error;
}

static int follow_sealed(struct gallery_store *store, struct db_txn *txn,
			 const struct changes_entry *entry, uint64_t epoch)
{
	size_t len = entry->sealed.len - KEYS_SEAL_OVERHEAD;
	uint8_t *body;
	int error;

	if (entry->sealed.len < KEYS_SEAL_OVERHEAD || len > CHANGES_BODY_MAX)
		return BM_ECORRUPT;
	body = malloc(len + 1);
	if (!body)
		return BM_ENOMEM;
	error = changes_unseal(store->keys, entry, body);
	if (!error && entry->place.epoch > epoch)
		error = changes_raise_epoch(txn, store->keys, entry->time_ms);
	else if (!error)
		error = follow_body(store, txn, (struct bytes){body, len});
	bytes_discard(body, len);
	return error;
}

int gallery_follow(struct gallery_store *store, struct db_txn *txn,
		   const struct changes_entry *entry)
{
	struct changes_place head;
	int error = changes_head(txn, &head);

	if (error)
		return error;
	if (entry->place.sequence != head.sequence + 1)
		return BM_EDIVERGED;
	if (!entry->sealed.len)
		return changes_append_erased(txn, store->keys, entry);
	error = follow_sealed(store, txn, entry, head.epoch);
	if (!error)
		error = changes_head(txn, &head);
	if (error)
		return error;
	/* The hash holds the number, the epoch, the body and all that came before. */
	return memcmp(&head, &entry->place, sizeof(head)) ? BM_EDIVERGED : 0;
}
