/* Seals a change under another generation of the key. Its hash covers the plain body, and stays. */
#include "record.h"

static int generation_move(const struct keys *keys, const struct changes_entry *entry, unsigned to,
			   uint8_t *sealed)
{
	struct seal_context facts;
	const struct bytes context =
		seal_context(entry->place.sequence, entry->place.epoch, entry->time_ms, &facts);
	const int error = keys_reseal(keys, entry->generation, to, KEYS_CHANGE, context, sealed,
				      entry->sealed.len);

	return error == BM_ETEMPLATE ? BM_ECORRUPT : error;
}

int changes_reseal(const struct keys *keys, unsigned generation, struct bytes key, uint8_t *value,
		   size_t len)
{
	struct change_record record;
	struct changes_entry entry;

	if (key.len != sizeof(struct change_key) ||
	    change_parse(bytes_get_be64(key.data), (struct bytes){value, len}, &record, &entry))
		return BM_ECORRUPT;
	if (record.is_erased)
		return BM_EKEYNEWEST;
	record.generation = (uint8_t)generation;
	memcpy(value, &record, sizeof(record));
	return generation_move(keys, &entry, generation, value + sizeof(record));
}

int changes_export(const struct keys *keys, struct arena *arena, struct changes_entry *entry)
{
	uint8_t *copy;
	int error;

	if (!entry->generation || !entry->sealed.len)
		return 0;
	copy = arena_alloc(arena, entry->sealed.len);
	if (!copy)
		return BM_ENOMEM;
	memcpy(copy, entry->sealed.data, entry->sealed.len);
	error = generation_move(keys, entry, 0, copy);
	if (error)
		return error;
	entry->sealed.data = copy;
	entry->generation = 0;
	return 0;
}
