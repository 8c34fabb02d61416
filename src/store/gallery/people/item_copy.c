#include "item_copy.h"

#include "net/wire/wire.h"

/* No item has this name. */
#define ITEM_NONE "tally"

int item_copy_read(const struct gallery_store *store, struct db_txn *txn, const char *name,
		   struct arena *arena, struct item_copy *out)
{
	const struct kind *kind = kind_of(bytes_of_text(name));
	struct bytes owners;
	int error = item_owners(txn, name, arena, &owners);

	if (!error)
		error = gallery_item(store, txn, name, arena, &out->content);
	if (error || !owners.len || owners.len > sizeof(out->owners))
		return error ? error : BM_ECORRUPT;
	strcpy(out->name, name);
	memcpy(out->owners, owners.data, owners.len);
	out->n_owners = owners.len / REQUESTS_OWNER_LEN;
	out->message = NULL;
	if (kind && kind->message)
		error = wire_unpack(kind->message, arena, out->content, &out->message);
	return error == BM_ENOMEM || !error ? error : BM_ECORRUPT;
}

int item_copy_pack(struct item_copy *item, struct arena *arena)
{
	uint8_t *packed = arena_alloc(arena, protobuf_c_message_get_packed_size(item->message) + 1);

	if (!packed)
		return BM_ENOMEM;
	item->content = (struct bytes){packed, protobuf_c_message_pack(item->message, packed)};
	return 0;
}

int item_copy_write(const struct gallery_store *store, struct db_txn *txn,
		    const struct item_copy *item, int64_t now_ms)
{
	const struct gallery_change change = {.kind = GALLERY_ITEM,
					      .matter = item->name,
					      .image = item->content,
					      .owners = (const uint8_t *)item->owners,
					      .n_owners = item->n_owners,
					      .now_ms = now_ms};

	return item_apply(store, txn, &change);
}

int item_end(const struct gallery_store *store, struct db_txn *txn, const char *name,
	     int64_t now_ms)
{
	const struct gallery_change change = {
		.kind = GALLERY_ITEM, .matter = name, .now_ms = now_ms};

	return item_apply(store, txn, &change);
}

int gallery_state_tally(struct gallery_store *store, struct db_txn *txn, int64_t now_ms)
{
	return item_end(store, txn, ITEM_NONE, now_ms);
}

int item_end_with_model(const struct gallery_store *store, struct db_txn *txn, int64_t now_ms)
{
	char prefix[GALLERY_ITEM_MAX + 1], name[GALLERY_ITEM_MAX + 1];
	const struct kind *kind = NULL;
	struct bytes value;
	bool is_held;
	int error = 0;

	while (!error && (kind = kind_next(kind))) {
		if (kind->model != MODEL_ENDS)
			continue;
		kind_prefix(kind, prefix);
		strcpy(name, prefix);
		if (db_get(txn, DB_ITEMS, bytes_of_text(name), &value))
			error = item_end(store, txn, name, now_ms);
		while (!error && gallery_next_item(txn, prefix, name, &is_held))
			error = item_end(store, txn, name, now_ms);
	}
	return error ? error : txn->error;
}
