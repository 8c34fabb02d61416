/* The audit log in the store: appends, reads, signs and prunes its chain of entries. */
#include <openssl/rand.h>
#include <stdlib.h>

#include "base/clock.h"
#include "base/version.h"
#include "entry.h"
#include "net/wire/wire.h"
#include "store/db/dirty.h"

#define ENTRY_ARENA (64 * AUDIT_ENTRY_MAX)

/* A key that sorts as the number it is. */
struct log_key {
	uint8_t sequence[8];
};

static struct bytes key_of(uint64_t sequence, struct log_key *key)
{
	bytes_put_be64(key->sequence, sequence);
	return (struct bytes){key->sequence, sizeof(key->sequence)};
}

/* The last entry as it is stored; of length 0 in an empty log. */
static int read_last(struct db_txn *txn, uint64_t *sequence, struct bytes *packed)
{
	struct db_cursor cursor;
	struct bytes key;
	bool found;

	*sequence = 0;
	*packed = (struct bytes){0};
	db_cursor_open(txn, DB_AUDIT, &cursor);
	found = db_cursor_last(&cursor, &key, packed);
	db_cursor_close(&cursor);
	if (!found)
		return txn->error;
	if (key.len != sizeof(struct log_key))
		return BM_ECORRUPT;
	*sequence = bytes_get_be64(key.data);
	return 0;
}

int audit_head(struct db_txn *txn, struct audit_receipt *out)
{
	struct bytes packed;
	int error = read_last(txn, &out->sequence, &packed);

	return error || !out->sequence ? error : audit_link(packed, out->hash);
}

bool audit_get(struct db_txn *txn, uint64_t sequence, struct bytes *entry)
{
	struct log_key key;

	return db_get(txn, DB_AUDIT, key_of(sequence, &key), entry);
}

/* What the log adds to an entry. */
struct link {
	struct audit_receipt before;
	uint8_t salt[AUDIT_SALT_LEN];
};

/* The hash before the first entry is random: it names the log. */
static int log_link_entry(struct link *link, Biomatch__V1__AuditEntry *entry)
{
	struct audit_receipt *before = &link->before;

	if (RAND_bytes(link->salt, AUDIT_SALT_LEN) != 1 ||
	    (!before->sequence && RAND_bytes(before->hash, AUDIT_HASH_LEN) != 1))
		return BM_ENOMEM;
	entry->sequence = before->sequence + 1;
	entry->previous = (ProtobufCBinaryData){AUDIT_HASH_LEN, before->hash};
	entry->salt = (ProtobufCBinaryData){AUDIT_SALT_LEN, link->salt};
	return 0;
}

static int begin_entry(struct db_txn *txn, struct link *link, Biomatch__V1__AuditEntry *entry)
{
	return audit_head(txn, &link->before) ?: log_link_entry(link, entry);
}

int audit_append(struct db_txn *txn, const Biomatch__V1__AuditEntry *from,
		 struct audit_receipt *out)
{
	Biomatch__V1__AuditEntry entry = *from;
	struct link link;
	struct log_key key;
	uint8_t *place;
	size_t len;
	int error = begin_entry(txn, &link, &entry);

	if (error)
		return error;
	len = entry_packed_size(&entry);
	if (len > AUDIT_ENTRY_MAX)
		return BM_ETOOBIG;
	place = db_reserve(txn, DB_AUDIT, key_of(entry.sequence, &key), len);
	if (!place)
		return txn->error;
	entry_pack(&entry, place);
	out->sequence = entry.sequence;
	return audit_hash((struct bytes){place, len}, out->hash);
}

static int is_checkpoint(struct bytes packed, bool *out)
{
	Biomatch__V1__AuditEntry *entry;
	struct arena arena;
	int error;

	arena_init(&arena, ENTRY_ARENA);
	error = entry_unpack(packed, &arena, &entry);
	*out = !error && entry->signature.len && !audit_is_substitute(packed) &&
	       !entry_fails_checksum(packed);
	arena_deinit(&arena);
	return error == BM_EAUDIT ? 0 : error;
}

/* If the log ends with a checkpoint, *out is its end. */
static int log_ends_signed(struct db_txn *txn, bool *is_signed, struct audit_receipt *out)
{
	struct bytes packed;
	int error = read_last(txn, &out->sequence, &packed);

	*is_signed = false;
	if (error || !out->sequence)
		return error;
	error = is_checkpoint(packed, is_signed);
	return error || !*is_signed ? error : audit_hash(packed, out->hash);
}

/* Signs an entry that begin_entry has begun. */
static int log_sign_draft(const struct keys *keys, uint32_t wait_ms, Biomatch__V1__AuditEntry entry,
			  int64_t now_ms, struct audit_draft *out)
{
	Google__Protobuf__Timestamp time = GOOGLE__PROTOBUF__TIMESTAMP__INIT;
	uint8_t *packed;
	size_t len;
	int error;

	wire_set_time(&time, now_ms);
	entry.time = &time;
	entry.operation = (char *)(uintptr_t)AUDIT_CHECKPOINT;
	entry.software = (char *)(uintptr_t)bm_version;
	error = entry_pack_signed(keys, wait_ms, &entry, &packed, &len);
	if (error)
		return error;
	out->len = len <= sizeof(out->packed) ? len : 0;
	memcpy(out->packed, packed, out->len);
	free(packed);
	out->after.sequence = entry.sequence - 1;
	memcpy(out->after.hash, entry.previous.data, AUDIT_HASH_LEN);
	return out->len ? 0 : BM_ETOOBIG;
}

int audit_draft_checkpoint(struct db *db, const struct keys *keys, int64_t now_ms,
			   struct audit_draft *out)
{
	Biomatch__V1__AuditEntry entry = BIOMATCH__V1__AUDIT_ENTRY__INIT;
	const int64_t began_ns = clock_monotonic_ns();
	struct link link;
	struct db_txn txn;
	int error = db_begin_read(db, &txn);

	if (error)
		return error;
	error = begin_entry(&txn, &link, &entry);
	db_abort(&txn);
	if (!error)
		error = log_sign_draft(keys, 0, entry, now_ms, out);
	out->was_slow = clock_monotonic_ns() - began_ns > AUDIT_TOKEN_MS * CLOCK_NS_PER_MS;
	return error;
}

/* Signs again if there is no draft, or if the log has grown since. */
static int log_renew_draft(struct db_txn *txn, const struct keys *keys, int64_t now_ms,
			   struct audit_draft *draft)
{
	Biomatch__V1__AuditEntry entry = BIOMATCH__V1__AUDIT_ENTRY__INIT;
	const struct audit_receipt *after = &draft->after;
	struct link link;
	const int error = begin_entry(txn, &link, &entry);

	if (error)
		return error;
	if (draft->len && after->sequence == link.before.sequence &&
	    (!after->sequence || !memcmp(after->hash, link.before.hash, AUDIT_HASH_LEN)))
		return 0;
	return draft->was_slow ? BM_ETOKEN
			       : log_sign_draft(keys, AUDIT_TOKEN_MS, entry, now_ms, draft);
}

int audit_finish_checkpoint(struct db_txn *txn, const struct keys *keys, int64_t now_ms,
			    struct audit_draft *draft, struct audit_receipt *out)
{
	struct log_key key;
	bool is_signed;
	int error = log_ends_signed(txn, &is_signed, out);

	if (error || is_signed)
		return error;
	error = log_renew_draft(txn, keys, now_ms, draft);
	if (error)
		return error;
	out->sequence = draft->after.sequence + 1;
	db_put(txn, DB_AUDIT, key_of(out->sequence, &key),
	       (struct bytes){draft->packed, draft->len});
	error = audit_hash((struct bytes){draft->packed, draft->len}, out->hash);
	return error ? error : txn->error;
}

int audit_checkpoint(struct db_txn *txn, const struct keys *keys, int64_t now_ms,
		     struct audit_receipt *out)
{
	struct audit_draft none = {0};

	return audit_finish_checkpoint(txn, keys, now_ms, &none, out);
}

int audit_make_ending(const struct keys *keys, Biomatch__V1__AuditEntry entry, int64_t now_ms,
		      struct audit_receipt *head, struct arena *arena, struct bytes out[2])
{
	Biomatch__V1__AuditEntry checkpoint = BIOMATCH__V1__AUDIT_ENTRY__INIT;
	struct audit_draft *draft = arena_alloc(arena, sizeof(*draft));
	struct link link = {.before = *head};
	int error = log_link_entry(&link, &entry);
	uint8_t *packed = arena_alloc(arena, entry_packed_size(&entry));

	if (error || !draft || !packed)
		return BM_ENOMEM;
	entry_pack(&entry, packed);
	out[0] = (struct bytes){packed, entry_packed_size(&entry)};
	link.before.sequence++;
	error = audit_hash(out[0], link.before.hash) ?: log_link_entry(&link, &checkpoint);
	if (!error)
		error = log_sign_draft(keys, 0, checkpoint, now_ms, draft);
	if (error)
		return error;
	out[1] = (struct bytes){draft->packed, draft->len};
	head->sequence = checkpoint.sequence;
	return audit_hash(out[1], head->hash);
}

int audit_first(struct db_txn *txn, uint64_t *out)
{
	struct db_cursor cursor;
	struct bytes key, packed;
	struct log_key zero = {{0}};

	*out = 0;
	db_cursor_open(txn, DB_AUDIT, &cursor);
	if (db_cursor_seek(&cursor, (struct bytes){zero.sequence, sizeof(zero.sequence)}, &key,
			   &packed)) {
		if (key.len == sizeof(zero.sequence))
			*out = bytes_get_be64(key.data);
		else
			txn->error = BM_ECORRUPT;
	}
	db_cursor_close(&cursor);
	return txn->error;
}

int audit_range(struct db_txn *txn, uint64_t *first, uint64_t *last)
{
	struct bytes packed;
	int error = read_last(txn, last, &packed);

	return error ? error : audit_first(txn, first);
}

int audit_pruned(struct db_txn *txn, uint64_t *last, int64_t *before_ms)
{
	struct audit_facts facts;
	struct bytes packed;
	uint64_t first;
	int error = audit_first(txn, &first);

	*last = 0;
	*before_ms = 0;
	if (error || first <= 1 || !audit_get(txn, first, &packed))
		return txn->error;
	*last = first - 1;
	/* If the oldest entry is damaged, the next one has the time. */
	do
		*before_ms = audit_read_facts(packed, &facts) ? 0 : facts.time_ms;
	while (!*before_ms && audit_get(txn, ++first, &packed));
	return txn->error;
}

int audit_continues(struct db_txn *txn, const struct audit_receipt *after)
{
	uint8_t hash[AUDIT_HASH_LEN];
	struct audit_facts next;
	uint64_t first, last;
	struct bytes packed;
	int error = audit_range(txn, &first, &last);

	if (error)
		return error;
	if (after->sequence > last)
		return BM_EAUDITOTHER;
	if (after->sequence + 1 < first)
		return BM_EAUDITPRUNED;
	/* The entry and the next one both know the hash, and one of them may be damaged. */
	if (audit_get(txn, after->sequence + 1, &packed) && !audit_read_facts(packed, &next) &&
	    next.previous.len == AUDIT_HASH_LEN &&
	    !memcmp(next.previous.data, after->hash, AUDIT_HASH_LEN))
		return 0;
	if (!audit_get(txn, after->sequence, &packed))
		return txn->error ? txn->error : BM_EAUDITOTHER;
	error = audit_link(packed, hash);
	if (error)
		return error;
	return memcmp(hash, after->hash, AUDIT_HASH_LEN) != 0 ? BM_EAUDITOTHER : 0;
}

/* Whoever knows the hash of a checkpoint has it, or what was proven to end with it. */
int audit_find_checkpoint(struct db_txn *txn, const struct audit_receipt *wanted)
{
	uint8_t hash[AUDIT_HASH_LEN];
	struct bytes packed;
	bool is_signed;
	int error;

	if (!audit_get(txn, wanted->sequence, &packed))
		return txn->error ? txn->error : BM_EINVAL;
	error = is_checkpoint(packed, &is_signed);
	if (!error)
		error = audit_hash(packed, hash);
	if (error)
		return error;
	return is_signed && !memcmp(hash, wanted->hash, sizeof(hash)) ? 0 : BM_EINVAL;
}

/* Returns the DB_META key that holds the oldest entry's number between two calls of one pruning. */
static struct bytes pruning_key(void)
{
	return bytes_of_text("audit-pruning");
}

void entry_note_pruning(struct db_txn *txn, uint64_t first)
{
	struct log_key key;

	db_put(txn, DB_META, pruning_key(), key_of(first, &key));
}

bool audit_is_being_pruned(struct db_txn *txn, uint64_t first)
{
	struct bytes value;

	return db_get(txn, DB_META, pruning_key(), &value) && value.len == sizeof(struct log_key) &&
	       bytes_get_be64(value.data) == first;
}

int audit_prune(struct db_txn *txn, const struct audit_receipt *checkpoint, uint64_t max,
		uint64_t *pruned, uint64_t *left)
{
	return audit_find_checkpoint(txn, checkpoint)
		       ?: audit_drop_before(txn, checkpoint->sequence, max, pruned, left);
}

int audit_drop_before(struct db_txn *txn, uint64_t sequence, uint64_t max, uint64_t *pruned,
		      uint64_t *left)
{
	uint64_t first, before;
	struct log_key key;
	const int error = audit_first(txn, &first);

	if (error)
		return error;
	before = sequence - first;
	for (*pruned = 0; *pruned < before && *pruned < max && !txn->error;) {
		db_delete(txn, DB_AUDIT, key_of(first + (*pruned)++, &key));
		if (db_has_freed_enough(txn))
			break;
	}
	*left = before - *pruned;
	if (*left)
		entry_note_pruning(txn, first + *pruned);
	else
		db_delete(txn, DB_META, pruning_key());
	if (*pruned)
		db_want_full_scrub(txn->db);
	return txn->error;
}
