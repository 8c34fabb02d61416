#include "items.h"

#include <stdlib.h>

#include "base/clock.h"
#include "store/db/db.h"

int items_put(const struct service *service, struct db_txn *txn, const char *name,
	      const uint8_t *owners, size_t n, struct bytes content)
{
	const struct gallery_change change = {.kind = GALLERY_ITEM,
					      .matter = name,
					      .image = content,
					      .owners = owners,
					      .n_owners = n,
					      .now_ms = clock_wall_ms()};
	struct gallery_outcome outcome;

	return gallery_apply(service->options.store, txn, &change, &outcome);
}

int items_put_message(const struct service *service, struct db_txn *txn, const char *name,
		      const uint8_t *owners, size_t n, const ProtobufCMessage *message)
{
	uint8_t *packed;
	size_t len;
	int error = wire_pack(message, &packed, &len);

	if (error)
		return error;
	error = items_put(service, txn, name, owners, n, (struct bytes){packed, len});
	bytes_discard(packed, len);
	return error;
}

int items_remove(const struct service *service, struct db_txn *txn, const char *name)
{
	return items_put(service, txn, name, NULL, 0, (struct bytes){0});
}

int items_get(const struct service *service, struct db_txn *txn, const char *name,
	      const ProtobufCMessageDescriptor *type, struct arena *arena, ProtobufCMessage **out)
{
	struct bytes packed;
	int error = gallery_item(service->options.store, txn, name, arena, &packed);

	*out = NULL;
	return error || !packed.data ? error : wire_unpack(type, arena, packed, out);
}

bool items_have(struct db_txn *txn, const char *name)
{
	struct bytes value;

	return db_get(txn, DB_ITEMS, bytes_of_text(name), &value);
}

bool items_next(struct db_txn *txn, const char *prefix, char name[ITEM_NAME_LEN])
{
	bool is_held;

	return gallery_next_item(txn, prefix, name, &is_held);
}
