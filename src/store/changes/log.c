/* The change log in the store: appends, reads, erases and prunes changes. */
#include <limits.h>
#include <openssl/rand.h>
#include <stdlib.h>

#include "record.h"

int changes_begin(struct db_txn *txn)
{
	struct state_record state = {.is_proven = 1, .base = {.epoch = 1}};

	/* Random: it tells this log from every other. */
	if (RAND_bytes(state.base.hash, CHANGES_HASH_LEN) != 1)
		return BM_ENOMEM;
	state_write(txn, &state);
	return txn->error;
}

int changes_adopt(struct db_txn *txn, const struct changes_place *base)
{
	struct changes_place head;
	struct state_record state;
	int error = state_read(txn, &state);

	if (!error)
		error = changes_head(txn, &head);
	if (error)
		return error;
	if (head.sequence)
		return BM_EDIVERGED;
	state.base = *base;
	state_write(txn, &state);
	return txn->error;
}

int changes_base(struct db_txn *txn, struct changes_place *out)
{
	struct state_record state;
	int error = state_read(txn, &state);

	if (!error)
		*out = state.base;
	return error;
}

int changes_head(struct db_txn *txn, struct changes_place *out)
{
	struct change_record record;
	struct changes_entry entry;
	struct bytes key, value;
	struct db_cursor cursor;
	bool found;
	int error;

	db_cursor_open(txn, DB_CHANGES, &cursor);
	found = db_cursor_last(&cursor, &key, &value);
	db_cursor_close(&cursor);
	if (!found)
		return txn->error ? txn->error : changes_base(txn, out);
	if (key.len != sizeof(struct change_key))
		return BM_ECORRUPT;
	error = change_parse_place(txn, bytes_get_be64(key.data), value, &record, &entry);
	db_release(txn, value);
	if (!error)
		*out = entry.place;
	return error;
}

/* Why a change is not there. */
static int missing(struct db_txn *txn, uint64_t sequence)
{
	struct changes_place base, head;
	int error = changes_base(txn, &base);

	if (!error)
		error = changes_head(txn, &head);
	if (error)
		return error;
	if (sequence <= base.sequence)
		return BM_EPRUNED;
	return sequence > head.sequence ? BM_EDIVERGED : BM_ECORRUPT;
}

int changes_get(struct db_txn *txn, uint64_t sequence, struct changes_entry *out)
{
	struct change_record record;
	struct change_key key;
	struct bytes value;

	if (!db_get(txn, DB_CHANGES, change_key(sequence, &key), &value))
		return txn->error ? txn->error : missing(txn, sequence);
	if (!change_parse(sequence, value, &record, out))
		return 0;
	change_note_damage(txn, sequence);
	return BM_ECORRUPT;
}

/* Like changes_get, but without the body. It also succeeds for a change whose body is damaged. */
static int log_get_place(struct db_txn *txn, uint64_t sequence, struct changes_entry *out)
{
	struct change_record record;
	struct change_key key;
	struct bytes value;
	int error;

	if (!db_get(txn, DB_CHANGES, change_key(sequence, &key), &value))
		return txn->error ? txn->error : missing(txn, sequence);
	error = change_parse_place(txn, sequence, value, &record, out);
	out->sealed = (struct bytes){0};
	db_release(txn, value);
	return error;
}

bool change_entry_is_stray(struct db_txn *txn, struct bytes key)
{
	struct change_record record;
	struct changes_entry entry;
	struct bytes value;
	bool is_intact;

	if (key.len != sizeof(struct owner_key) ||
	    !db_get(txn, DB_CHANGES, (struct bytes){key.data + CHANGES_OWNER_LEN, sizeof(uint64_t)},
		    &value))
		return true;
	is_intact = !change_parse(0, value, &record, &entry);
	db_release(txn, value);
	return is_intact &&
	       (!record.has_owner || memcmp(record.owner, key.data, CHANGES_OWNER_LEN) != 0);
}

bool changes_owner(struct db_txn *txn, uint64_t sequence, uint8_t owner[CHANGES_OWNER_LEN],
		   struct bytes *tag)
{
	struct change_record record;
	struct changes_entry entry;
	struct change_key key;
	struct owner_key place;
	struct bytes value;

	if (!db_get(txn, DB_CHANGES, change_key(sequence, &key), &value) ||
	    change_parse(sequence, value, &record, &entry) || !record.has_owner)
		return false;
	db_release(txn, value);
	memcpy(owner, record.owner, CHANGES_OWNER_LEN);
	return db_get(txn, DB_CHANGE_OWNERS, owner_key(owner, sequence, &place), tag);
}

int changes_find(struct db_txn *txn, const struct changes_place *place)
{
	struct changes_entry entry;
	int error = changes_base(txn, &entry.place);

	if (!error && place->sequence != entry.place.sequence)
		error = log_get_place(txn, place->sequence, &entry);
	if (error)
		return error;
	return place->epoch == entry.place.epoch &&
			       !memcmp(place->hash, entry.place.hash, CHANGES_HASH_LEN)
		       ? 0
		       : BM_EDIVERGED;
}

int changes_unseal(const struct keys *keys, const struct changes_entry *entry, uint8_t *out)
{
	struct seal_context facts;
	struct bytes context =
		seal_context(entry->place.sequence, entry->place.epoch, entry->time_ms, &facts);
	int error =
		keys_unseal_in(keys, entry->generation, KEYS_CHANGE, context, entry->sealed, out);

	return error == BM_ETEMPLATE ? BM_ECORRUPT : error;
}

/* Writes a change whose record is complete but for its checksum. */
static int write_change(struct db_txn *txn, const struct keys *keys, uint64_t sequence,
			const struct change_record *record, struct bytes body)
{
	size_t len = sizeof(*record) + KEYS_SEAL_OVERHEAD + body.len;
	struct seal_context facts;
	struct change_key key;
	uint8_t *value = db_reserve(txn, DB_CHANGES, change_key(sequence, &key), len);
	int error;

	if (!value)
		return txn->error;
	error = keys_seal_in(keys, record->generation, KEYS_CHANGE,
			     seal_context(sequence, record->epoch, record->time_ms, &facts), body,
			     value + sizeof(*record));
	memcpy(value, record, sizeof(*record));
	db_record_stamp(value, len);
	return error;
}

/* Whether the change that is appended now has another one before it in its transaction. */
static bool log_continues(struct db_txn *txn)
{
	bool continues = txn->has_changes;

	txn->has_changes = true;
	return continues;
}

static int append(struct db_txn *txn, const struct keys *keys, const struct changes_place *before,
		  uint64_t epoch, const struct changes_new *change)
{
	struct change_record record = {.epoch = epoch,
				       .time_ms = change->time_ms,
				       .generation = (uint8_t)change->generation,
				       .continues = log_continues(txn)};
	struct owner_key key;
	int error;

	if (change->body.len > CHANGES_BODY_MAX || change->tag.len > CHANGES_TAG_MAX)
		return BM_ETOOBIG;
	error = change_hash(before, epoch, change->time_ms, change->body, record.hash);
	if (!error && change->owner) {
		memcpy(record.owner, change->owner, CHANGES_OWNER_LEN);
		record.has_owner = 1;
		db_put(txn, DB_CHANGE_OWNERS, owner_key(change->owner, before->sequence + 1, &key),
		       change->tag);
	}
	if (!error)
		error = write_change(txn, keys, before->sequence + 1, &record, change->body);
	return error ? error : txn->error;
}

int changes_raise_epoch(struct db_txn *txn, const struct keys *keys, int64_t now_ms)
{
	const struct changes_new change = {.time_ms = now_ms};
	struct changes_place before;
	int error = changes_head(txn, &before);

	return error ? error : append(txn, keys, &before, before.epoch + 1, &change);
}

/* A change without its body; the place keeps its hash, which the next one follows from. */
static int write_erased(struct db_txn *txn, const struct keys *keys,
			const struct changes_entry *entry)
{
	struct {
		struct change_record head;
		uint8_t proof[CHANGES_PROOF_LEN];
	} record = {.head = {.epoch = entry->place.epoch,
			     .time_ms = entry->time_ms,
			     .is_erased = 1,
			     .continues = entry->continues}};
	struct change_key key;
	int error = changes_proof(keys, entry, record.proof);

	if (error)
		return error;
	memcpy(record.head.hash, entry->place.hash, CHANGES_HASH_LEN);
	db_put_record(txn, DB_CHANGES, change_key(entry->place.sequence, &key), &record,
		      sizeof(record));
	return txn->error;
}

int changes_append_erased(struct db_txn *txn, const struct keys *keys,
			  const struct changes_entry *entry)
{
	struct changes_entry here = *entry;
	struct changes_place before;
	int error = changes_head(txn, &before);

	if (error)
		return error;
	if (entry->place.sequence != before.sequence + 1 || entry->place.epoch != before.epoch)
		return BM_EDIVERGED;
	here.continues = log_continues(txn);
	return change_is_proven(keys, entry) ? write_erased(txn, keys, &here) : BM_ECORRUPT;
}

static int erase_change(struct db_txn *txn, const struct keys *keys, uint64_t sequence)
{
	struct changes_entry entry;
	int error = log_get_place(txn, sequence, &entry);

	return error ? error : write_erased(txn, keys, &entry);
}

/* Finds the next change without a body by its length, so the pages of the others are not read. */
static bool log_next_unproven(struct db_txn *txn, uint64_t *sequence)
{
	struct change_key key;
	struct db_each each;
	bool found = false;

	db_each_open(txn, DB_CHANGES, change_key(*sequence + 1, &key), 0, &each);
	while (!found && db_each_next_key(&each))
		found = each.key.len == sizeof(key) &&
			each.value.len == sizeof(struct change_record);
	if (found)
		*sequence = bytes_get_be64(each.key.data);
	db_each_close(&each);
	return found;
}

int changes_prove(struct db_txn *txn, const struct keys *keys)
{
	struct state_record state;
	uint64_t sequence = 0;
	int error = state_read(txn, &state);

	if (error || state.is_proven)
		return error;
	while (!error && log_next_unproven(txn, &sequence))
		error = erase_change(txn, keys, sequence);
	state.is_proven = 1;
	state_write(txn, &state);
	return error ? error : txn->error;
}

int changes_set_owner(struct db_txn *txn, uint64_t sequence, const uint8_t owner[CHANGES_OWNER_LEN],
		      struct bytes tag)
{
	struct change_record record;
	struct changes_entry entry;
	struct change_key key;
	struct owner_key place;
	struct bytes value;
	uint8_t *copy;

	if (!db_get(txn, DB_CHANGES, change_key(sequence, &key), &value) ||
	    change_parse(sequence, value, &record, &entry))
		return txn->error ? txn->error : BM_ECORRUPT;
	if (record.has_owner || record.is_erased)
		return 0;
	copy = malloc(value.len);
	if (!copy)
		return BM_ENOMEM;
	memcpy(record.owner, owner, CHANGES_OWNER_LEN);
	record.has_owner = 1;
	memcpy(copy, value.data, value.len);
	memcpy(copy, &record, sizeof(record));
	db_put_record(txn, DB_CHANGES, change_key(sequence, &key), copy, value.len);
	db_put(txn, DB_CHANGE_OWNERS, owner_key(owner, sequence, &place), tag);
	free(copy);
	return txn->error;
}

int changes_erase_between(struct db_txn *txn, const struct keys *keys,
			  const uint8_t owner[CHANGES_OWNER_LEN], struct bytes tag, uint64_t first,
			  uint64_t last)
{
	struct bytes found, value;
	struct db_cursor cursor;
	struct owner_key key;
	uint64_t sequence = first;
	int error = 0;

	db_cursor_open(txn, DB_CHANGE_OWNERS, &cursor);
	while (!error && sequence <= last &&
	       db_cursor_seek(&cursor, owner_key(owner, sequence, &key), &found, &value)) {
		if (found.len != sizeof(key.data) || memcmp(found.data, owner, CHANGES_OWNER_LEN))
			break;
		sequence = bytes_get_be64(found.data + CHANGES_OWNER_LEN);
		if (sequence > last)
			break;
		if (!tag.len || (tag.len == value.len && !memcmp(tag.data, value.data, tag.len))) {
			/* A damaged entry must not erase the change of somebody else. */
			const bool is_stray = change_entry_is_stray(txn, found);

			db_want_scrub(txn->db);
			db_cursor_delete(&cursor);
			error = is_stray ? 0 : erase_change(txn, keys, sequence);
		}
		sequence++;
	}
	db_cursor_close(&cursor);
	return error ? error : txn->error;
}

int changes_erase(struct db_txn *txn, const struct keys *keys,
		  const uint8_t owner[CHANGES_OWNER_LEN], struct bytes tag)
{
	return changes_erase_between(txn, keys, owner, tag, 0, UINT64_MAX);
}

static bool beyond(const struct changes_limits *limits, const struct changes_entry *entry,
		   uint64_t head, int64_t now_ms)
{
	return head - entry->place.sequence >= limits->entries ||
	       entry->time_ms < now_ms - limits->age_ms;
}

static int prune_change(struct db_txn *txn, uint64_t sequence, const struct changes_limits *limits,
			uint64_t head, int64_t now_ms, struct changes_place *base)
{
	struct change_record record;
	struct changes_entry entry;
	struct change_key key;
	struct owner_key owner;
	struct bytes value;
	int error;

	if (!db_get(txn, DB_CHANGES, change_key(sequence, &key), &value)) {
		/* Its key is damaged. Nobody can follow from before it, so the log begins later. */
		change_note_damage(txn, sequence);
		base->sequence = sequence;
		return txn->error;
	}
	error = change_parse_place(txn, sequence, value, &record, &entry);
	db_release(txn, value);
	if (error || !beyond(limits, &entry, head, now_ms))
		return error;
	if (record.has_owner)
		db_delete(txn, DB_CHANGE_OWNERS, owner_key(record.owner, sequence, &owner));
	db_delete(txn, DB_CHANGES, change_key(sequence, &key));
	*base = entry.place;
	return txn->error;
}

int changes_prune(struct db_txn *txn, const struct changes_limits *limits, int64_t now_ms,
		  unsigned max)
{
	struct changes_place head, base;
	struct state_record state;
	int error = state_read(txn, &state);

	if (!error)
		error = changes_head(txn, &head);
	if (error)
		return error;
	base = state.base;
	for (unsigned i = 0; !error && i < max && base.sequence < head.sequence; i++) {
		uint64_t before = base.sequence;

		error = prune_change(txn, before + 1, limits, head.sequence, now_ms, &base);
		if (base.sequence == before)
			break;
	}
	if (!error && base.sequence != state.base.sequence) {
		state.base = base;
		state_write(txn, &state);
	}
	return error ? error : txn->error;
}

enum changes_role changes_role(struct db_txn *txn)
{
	struct state_record state;
	int error = state_read(txn, &state);

	if (error)
		txn->error = error;
	return error ? CHANGES_AS_CONFIGURED : (enum changes_role)state.role;
}

void changes_set_role(struct db_txn *txn, enum changes_role role)
{
	struct state_record state;
	int error = state_read(txn, &state);

	if (error) {
		txn->error = error;
		return;
	}
	state.role = (uint32_t)role;
	state_write(txn, &state);
}

/* As if the change had been appended and pruned. */
static int log_pass(struct db_txn *txn, const struct changes_place *before,
		    const struct changes_new *change)
{
	struct changes_place after = {.sequence = before->sequence + 1, .epoch = before->epoch};
	struct state_record state;
	int error = state_read(txn, &state);

	if (!error && state.base.sequence != before->sequence) {
		error = changes_prune(txn, &(struct changes_limits){0}, 0, UINT_MAX);
		if (!error)
			error = state_read(txn, &state);
	}
	if (!error)
		error = change_hash(before, after.epoch, change->time_ms, change->body, after.hash);
	if (error)
		return error;
	state.base = after;
	state_write(txn, &state);
	return txn->error;
}

int changes_append(struct db_txn *txn, const struct keys *keys, const struct changes_new *change)
{
	struct changes_place before;
	int error = changes_head(txn, &before);

	if (error)
		return error;
	return change->is_passed ? log_pass(txn, &before, change)
				 : append(txn, keys, &before, before.epoch, change);
}
