#include "damage.h"

#include <stdlib.h>

#include "entry.h"
#include "index.h"

#define REMAINS_MAX (AUDIT_ENTRY_MAX / 2)
#define MISSING_MAX 1000000
/* Records that one transaction of audit_mend changes. */
#define MENDED_AT_ONCE 64

/* A missing entry has no bytes. */
static struct bytes damage_get(struct db_txn *txn, uint64_t sequence)
{
	struct bytes packed;

	return audit_get(txn, sequence, &packed) ? packed : bytes_of_text("");
}

/* Returns the hash that an entry names as its previous, or NULL if that cannot be read. */
static const uint8_t *damage_previous(struct bytes packed)
{
	struct audit_facts facts;

	return audit_read_facts(packed, &facts) || facts.previous.len != AUDIT_HASH_LEN
		       ? NULL
		       : facts.previous.data;
}

enum damage_side { DAMAGE_NEITHER, DAMAGE_EARLIER, DAMAGE_LATER };

/*
 * Compares an entry's hash with its copy in the next entry. A changed entry has a wholly different
 * hash, so if half of the bytes agree, the copy was changed. If the hash is elsewhere in the next
 * entry, a damaged tag has made another field look like the copy.
 */
static int damage_blame(struct bytes earlier, struct bytes later, enum damage_side *out)
{
	const uint8_t *copy = damage_previous(later);
	uint8_t hash[AUDIT_HASH_LEN];
	unsigned equal = 0;
	const int error = audit_link(earlier, hash);

	*out = DAMAGE_LATER;
	if (error || !copy)
		return error;
	for (size_t i = 0; i < AUDIT_HASH_LEN; i++)
		equal += hash[i] == copy[i];
	if (equal == AUDIT_HASH_LEN)
		*out = DAMAGE_NEITHER;
	else if (equal < AUDIT_HASH_LEN / 2 && !memmem(later.data, later.len, hash, sizeof(hash)))
		*out = DAMAGE_EARLIER;
	return 0;
}

static int damage_is_unreadable(struct bytes packed, uint64_t sequence, bool *out)
{
	Biomatch__V1__AuditEntry *entry;
	struct arena arena;
	int error;

	arena_init(&arena, 64 * AUDIT_ENTRY_MAX);
	error = entry_unpack(packed, &arena, &entry);
	*out = error || entry->sequence != sequence;
	arena_deinit(&arena);
	return error == BM_EAUDIT ? 0 : error;
}

/* Damaged keys can leave a gap of billions of numbers, which no reader could get through. */
static int damage_check_gaps(struct db_txn *txn)
{
	uint64_t first, last;
	const int error = audit_range(txn, &first, &last);

	return !error && last - first > db_count(txn, DB_AUDIT) + MISSING_MAX ? BM_EAUDIT : error;
}

int audit_is_damaged(struct db_txn *txn, uint64_t sequence, bool *out)
{
	const struct bytes packed = damage_get(txn, sequence);
	enum damage_side before, after = DAMAGE_NEITHER;
	int error = damage_blame(damage_get(txn, sequence - 1), packed, &before);

	if (!error)
		error = damage_blame(packed, damage_get(txn, sequence + 1), &after);
	if (!error && !packed.len)
		error = damage_check_gaps(txn);
	*out = before == DAMAGE_LATER || after == DAMAGE_EARLIER || entry_fails_checksum(packed);
	if (!error && !*out)
		error = damage_is_unreadable(packed, sequence, out);
	return error ? error : txn->error;
}

/* Computes the hash that joins an entry to the next one, whichever of them is damaged. */
static int damage_join(struct db_txn *txn, uint64_t sequence, uint8_t out[AUDIT_HASH_LEN])
{
	const struct bytes packed = damage_get(txn, sequence), next = damage_get(txn, sequence + 1);
	const uint8_t *copy = damage_previous(next);
	enum damage_side side;
	const int error = damage_blame(packed, next, &side);

	if (error || !copy || side != DAMAGE_EARLIER)
		return error ? error : audit_link(packed, out);
	memcpy(out, copy, AUDIT_HASH_LEN);
	return 0;
}

/* A substitute has no time and no salt, so it is the same at every reading. */
static int damage_substitute(struct db_txn *txn, const struct keys *keys, uint64_t sequence,
			     uint8_t **out, size_t *len)
{
	Biomatch__V1__AuditEntry entry = BIOMATCH__V1__AUDIT_ENTRY__INIT;
	const struct bytes remains = damage_get(txn, sequence);
	uint8_t previous[AUDIT_HASH_LEN], own[AUDIT_HASH_LEN];
	int error = damage_join(txn, sequence - 1, previous);

	if (!error)
		error = damage_join(txn, sequence, own);
	entry.sequence = sequence;
	entry.operation = (char *)(uintptr_t)AUDIT_DAMAGED;
	entry.previous = (ProtobufCBinaryData){sizeof(previous), previous};
	entry.stands_for = (ProtobufCBinaryData){sizeof(own), own};
	entry.remains = (ProtobufCBinaryData){remains.len < REMAINS_MAX ? remains.len : REMAINS_MAX,
					      (uint8_t *)(uintptr_t)remains.data};
	return error ? error : entry_pack_signed(keys, 0, &entry, out, len);
}

int audit_read_entry(struct db_txn *txn, const struct keys *keys, uint64_t sequence,
		     struct arena *arena, struct bytes *out)
{
	uint8_t *substitute;
	bool is_damaged;
	int error = audit_is_damaged(txn, sequence, &is_damaged);

	*out = damage_get(txn, sequence);
	if (error || !is_damaged)
		return error;
	entry_log_damage(sequence);
	error = damage_substitute(txn, keys, sequence, &substitute, &out->len);
	if (error)
		return error;
	out->data = (const uint8_t *)arena_strndup(arena, (const char *)substitute, out->len);
	free(substitute);
	return out->data ? 0 : BM_ENOMEM;
}

struct damage_mending {
	const struct keys *keys;
	uint64_t next, mended;
	unsigned changed; /* records, in this transaction */
};

static int damage_mend_entry(struct db_txn *txn, struct damage_mending *mending)
{
	uint8_t *substitute, key[8];
	bool is_damaged;
	size_t len;
	int error = audit_is_damaged(txn, mending->next, &is_damaged);

	if (error || !is_damaged)
		return error;
	error = damage_substitute(txn, mending->keys, mending->next, &substitute, &len);
	if (error)
		return error;
	bytes_put_be64(key, mending->next);
	db_put(txn, DB_AUDIT, (struct bytes){key, sizeof(key)}, (struct bytes){substitute, len});
	free(substitute);
	mending->mended++;
	mending->changed++;
	return txn->error;
}

/* An entry whose key was damaged can sort before or after the whole log. */
static int damage_drop_stray(struct db_txn *txn, uint64_t end, uint64_t neighbour)
{
	uint8_t key[8];
	bool is_stray = false;
	const int error = damage_get(txn, neighbour).len || db_count(txn, DB_AUDIT) < 2
				  ? 0
				  : damage_is_unreadable(damage_get(txn, end), end, &is_stray);

	bytes_put_be64(key, end);
	if (!error && is_stray)
		db_delete(txn, DB_AUDIT, (struct bytes){key, sizeof(key)});
	return error ? error : txn->error;
}

static int damage_mend_entries(struct db_txn *txn, struct damage_mending *mending)
{
	uint64_t first = 0, last = 0;
	int error = audit_range(txn, &first, &last);

	if (!error)
		error = damage_drop_stray(txn, first, first + 1);
	if (!error)
		error = damage_drop_stray(txn, last, last - 1);
	if (!error)
		error = audit_range(txn, &first, &last);
	if (mending->next < first)
		mending->next = first;
	for (; !error && mending->next <= last && mending->changed < MENDED_AT_ONCE;
	     mending->next++)
		error = damage_mend_entry(txn, mending);
	return error;
}

int audit_mend(struct db *db, const struct keys *keys, uint64_t *mended)
{
	struct damage_mending mending = {.keys = keys, .next = 1};
	struct db_txn txn;
	int error;

	do {
		error = db_begin_write(db, &txn);
		if (error)
			break;
		mending.changed = (unsigned)audit_index_drop(&txn, MENDED_AT_ONCE);
		error = damage_mend_entries(&txn, &mending);
		if (!error)
			error = db_commit(&txn);
		db_abort(&txn);
	} while (!error && mending.changed == MENDED_AT_ONCE);
	*mended = mending.mended;
	return error;
}
