/* Changes of a followed log, kept in memory until they can be applied together. */
#include <stdlib.h>

#include "changes.h"

#define BATCH_FIRST_ROOM 64

static size_t batch_size_of(const struct changes_entry *entry)
{
	return sizeof(*entry) + entry->sealed.len + entry->proof.len;
}

static int batch_make_room(struct changes_batch *batch)
{
	size_t room = batch->room ? 2 * batch->room : BATCH_FIRST_ROOM;
	struct changes_entry *entries = reallocarray(batch->entries, room, sizeof(*entries));

	if (!entries)
		return BM_ENOMEM;
	batch->entries = entries;
	batch->room = room;
	return 0;
}

/* The body and the proof of an entry share one allocation, which begins with the body. */
int changes_batch_add(struct changes_batch *batch, const struct changes_entry *entry)
{
	struct changes_entry *copy;
	uint8_t *data;

	if (batch->n == batch->room && batch_make_room(batch))
		return BM_ENOMEM;
	data = malloc(entry->sealed.len + entry->proof.len + 1);
	if (!data)
		return BM_ENOMEM;
	if (entry->sealed.len)
		memcpy(data, entry->sealed.data, entry->sealed.len);
	if (entry->proof.len)
		memcpy(data + entry->sealed.len, entry->proof.data, entry->proof.len);
	copy = &batch->entries[batch->n++];
	*copy = *entry;
	copy->sealed.data = data;
	copy->proof.data = data + entry->sealed.len;
	batch->bytes += batch_size_of(copy);
	return 0;
}

void changes_batch_drop(struct changes_batch *batch, size_t n)
{
	for (size_t i = 0; i < n; i++) {
		batch->bytes -= batch_size_of(&batch->entries[i]);
		free((void *)(uintptr_t)batch->entries[i].sealed.data);
	}
	batch->n -= n;
	if (batch->n) {
		memmove(batch->entries, batch->entries + n, batch->n * sizeof(*batch->entries));
		return;
	}
	free(batch->entries);
	*batch = (struct changes_batch){0};
}
