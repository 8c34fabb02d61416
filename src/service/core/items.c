#include "items.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/random.h>

#include "base/clock.h"
#include "protections.h"
#include "store/db/db.h"

#define ITEMS_ERASED_AT_ONCE 8

int items_put_unlogged(const struct service *service, struct db_txn *txn, const char *name,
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

int items_put(const struct service *service, struct db_txn *txn, const char *name,
	      const uint8_t *owners, size_t n, struct bytes content)
{
	const struct protection_kind *kind = protections_kind(name);
	int error = 0;

	if (kind && !kind->n_people)
		error = protections_leave(service, txn, name, (struct protection_people){0},
					  content);
	return error ? error : items_put_unlogged(service, txn, name, owners, n, content);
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
	return db_get(txn, DB_ITEMS, bytes_of_text(name), NULL);
}

bool items_next(struct db_txn *txn, const char *prefix, char name[ITEM_NAME_LEN])
{
	bool is_held;

	return gallery_next_item(txn, prefix, name, &is_held);
}

int items_name_random(char out[ITEM_RANDOM_LEN + 1])
{
	uint64_t random;

	if (getrandom(&random, sizeof(random), 0) != (ssize_t)sizeof(random))
		return BM_EIO;
	snprintf(out, ITEM_RANDOM_LEN + 1, "-%016" PRIx64, random);
	return 0;
}

void items_name_timed(const char *prefix, int64_t end_ms, const char *rest, char out[ITEM_NAME_LEN])
{
	snprintf(out, ITEM_NAME_LEN, "%s%0*" PRIx64 "%s", prefix, ITEM_TIME_LEN, (uint64_t)end_ms,
		 rest);
}

static bool items_first_ended(struct db_txn *txn, const char *const *prefixes,
			      char name[ITEM_NAME_LEN])
{
	char now[ITEM_NAME_LEN];

	for (; *prefixes; prefixes++) {
		items_name_timed(*prefixes, clock_earliest_ms(), "", now);
		snprintf(name, ITEM_NAME_LEN, "%s", *prefixes);
		if (items_next(txn, *prefixes, name) && strcmp(name, now) < 0)
			return true;
	}
	return false;
}

bool items_have_ended(struct db_txn *txn, const char *const *prefixes)
{
	char name[ITEM_NAME_LEN];

	return items_first_ended(txn, prefixes, name);
}

int items_erase_ended(struct job_step *step, const char *const *prefixes)
{
	char name[ITEM_NAME_LEN];
	unsigned n = 0;
	int error = 0;

	for (; !error && n < ITEMS_ERASED_AT_ONCE && items_first_ended(step->txn, prefixes, name);
	     n++)
		error = items_remove(step->ctx, step->txn, name);
	step->more = n == ITEMS_ERASED_AT_ONCE;
	return error ? error : step->txn->error;
}
