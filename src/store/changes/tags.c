#include "tags.h"

#include <stdlib.h>

#include "base/partition.h"
#include "record.h"
#include "store/db/dirty.h"

struct tags_entry {
	uint64_t tag_sum, sequence;
};

struct changes_tags {
	/* Of the last erasure. */
	uint64_t attempt;
	uint8_t owner[CHANGES_OWNER_LEN];

	/* The owner's changes before `end`, of which some may be erased by now. */
	uint64_t end; /* 0 until they are sorted */
	size_t n, room;
	struct tags_entry *entries;
};

struct changes_tags *changes_tags_new(void)
{
	return calloc(1, sizeof(struct changes_tags));
}

static void tags_forget(struct changes_tags *tags)
{
	free(tags->entries);
	bytes_wipe(tags, sizeof(*tags));
}

void changes_tags_free(struct changes_tags *tags)
{
	if (tags)
		tags_forget(tags);
	free(tags);
}

static int tags_order(const void *one, const void *other)
{
	const struct tags_entry *a = one, *b = other;

	return (a->tag_sum > b->tag_sum) - (a->tag_sum < b->tag_sum);
}

static int tags_add(struct changes_tags *tags, struct bytes tag, uint64_t sequence)
{
	if (tags->n == tags->room) {
		const size_t room = 2 * tags->room + 16;
		struct tags_entry *more = realloc(tags->entries, room * sizeof(*more));

		if (!more)
			return BM_ENOMEM;
		tags->entries = more;
		tags->room = room;
	}
	tags->entries[tags->n++] = (struct tags_entry){bytes_checksum(tag.data, tag.len), sequence};
	return 0;
}

static int tags_sort(struct changes_tags *tags, struct db_txn *txn)
{
	struct owner_key key;
	struct db_each each;
	uint64_t sequence = 0;
	int error = 0;

	tags->n = 0;
	db_each_open(txn, DB_CHANGE_OWNERS, owner_key(tags->owner, 0, &key), CHANGES_OWNER_LEN,
		     &each);
	while (!error && db_each_next(&each) && each.key.len == sizeof(key.data)) {
		sequence = bytes_get_be64(each.key.data + CHANGES_OWNER_LEN);
		error = tags_add(tags, each.value, sequence);
	}
	db_each_close(&each);
	if (error || txn->error)
		return error ? error : txn->error;
	if (tags->n)
		qsort(tags->entries, tags->n, sizeof(*tags->entries), tags_order);
	tags->end = sequence + 1;
	return 0;
}

static int tags_erase_sorted(const struct changes_tags *tags, struct db_txn *txn,
			     const struct keys *keys, struct bytes tag)
{
	const uint64_t sum = bytes_checksum(tag.data, tag.len);
	size_t at = PARTITION_POINT(i, 0, tags->n, tags->entries[i].tag_sum < sum);
	int error = 0;

	for (; !error && at < tags->n && tags->entries[at].tag_sum == sum; at++)
		error = changes_erase_between(txn, keys, tags->owner, tag,
					      tags->entries[at].sequence,
					      tags->entries[at].sequence);
	return error ? error
		     : changes_erase_between(txn, keys, tags->owner, tag, tags->end, UINT64_MAX);
}

int changes_tags_erase(struct changes_tags *tags, struct db_txn *txn, const struct keys *keys,
		       const uint8_t owner[CHANGES_OWNER_LEN], struct bytes tag)
{
	const bool is_again =
		tags->attempt == db_attempt(txn) && !memcmp(tags->owner, owner, CHANGES_OWNER_LEN);

	if (is_again && tag.len)
		return (tags->end ? 0 : tags_sort(tags, txn))
			       ?: tags_erase_sorted(tags, txn, keys, tag);
	tags_forget(tags);
	if (tag.len) {
		tags->attempt = db_attempt(txn);
		memcpy(tags->owner, owner, CHANGES_OWNER_LEN);
	}
	return changes_erase(txn, keys, owner, tag);
}
