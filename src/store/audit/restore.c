/*
 * Entries that an aborted transaction took with it, but not the shared log: they come back as they
 * were, so that receipts which name them stay good.
 */
#include "entry.h"
#include "index.h"
#include "net/wire/wire.h"

#define ENTRY_ARENA (64 * AUDIT_ENTRY_MAX)

int audit_restore(struct db_txn *txn, struct bytes packed)
{
	Biomatch__V1__AuditEntry *entry;
	struct audit_receipt head;
	struct arena arena;
	uint8_t key[8];
	int error = audit_head(txn, &head);

	if (error)
		return error;
	arena_init(&arena, ENTRY_ARENA);
	error = entry_unpack(packed, &arena, &entry);
	if (!error && head.sequence &&
	    (entry->sequence != head.sequence + 1 || entry->previous.len != AUDIT_HASH_LEN ||
	     memcmp(entry->previous.data, head.hash, AUDIT_HASH_LEN)))
		error = BM_EAUDIT;
	if (!error) {
		/* The shared log is pruned in steps, too. */
		if (!head.sequence && entry->sequence > 1 && !entry->signature.len)
			entry_note_pruning(txn, entry->sequence);
		bytes_put_be64(key, entry->sequence);
		db_put(txn, DB_AUDIT, (struct bytes){key, sizeof(key)}, packed);
		error = txn->error;
	}
	arena_deinit(&arena);
	return error;
}

/* Removes the entries from this number on. */
static int audit_cut_back(struct db_txn *txn, uint64_t first)
{
	uint64_t oldest, last = 0;
	const int error = audit_range(txn, &oldest, &last);
	uint8_t key[8];

	for (; !error && first <= last; first++) {
		bytes_put_be64(key, first);
		db_delete(txn, DB_AUDIT, (struct bytes){key, sizeof(key)});
	}
	return error ?: txn->error;
}

bool audit_is_bundle(struct bytes row)
{
	return row.len >= AUDIT_BUNDLE_HEAD && !row.data[0];
}

int audit_restore_row(struct db_txn *txn, struct bytes row)
{
	int error;

	if (!audit_is_bundle(row))
		return audit_restore(txn, row);
	error = audit_cut_back(txn, bytes_get_be64(row.data + 1));
	for (size_t at = AUDIT_BUNDLE_HEAD, len; !error && at < row.len; at += len) {
		if (row.len - at < sizeof(uint32_t))
			return BM_EAUDIT;
		len = bytes_get_be32(row.data + at);
		at += sizeof(uint32_t);
		error = len > row.len - at ? BM_EAUDIT
					   : audit_restore(txn, (struct bytes){row.data + at, len});
	}
	return error;
}

int audit_copy_row(struct db_txn *txn, uint64_t sequence, struct bytes row)
{
	uint8_t key[8];

	if (audit_is_bundle(row)) {
		(void)audit_index_drop(txn, UINT64_MAX);
		return audit_restore_row(txn, row);
	}
	bytes_put_be64(key, sequence);
	db_put_ascending(txn, DB_AUDIT, (struct bytes){key, sizeof(key)}, row);
	return txn->error;
}

int audit_append_again(struct db_txn *txn, struct bytes packed)
{
	Biomatch__V1__AuditEntry *entry;
	struct audit_receipt receipt;
	struct arena arena;
	int error;

	arena_init(&arena, ENTRY_ARENA);
	error = entry_unpack(packed, &arena, &entry);
	if (!error && entry->signature.len)
		error = BM_EAUDIT;
	if (!error) {
		entry->checksum = (ProtobufCBinaryData){0};
		if (packed.len < AUDIT_ENTRY_MAX / 4)
			entry->remains = (ProtobufCBinaryData){packed.len,
							       (uint8_t *)(uintptr_t)packed.data};
		error = audit_append(txn, entry, &receipt);
	}
	arena_deinit(&arena);
	return error;
}

int audit_withdraw(struct db_txn *txn, uint64_t first, uint64_t last, int64_t now_ms, int reason)
{
	Google__Protobuf__Timestamp time = GOOGLE__PROTOBUF__TIMESTAMP__INIT;
	Biomatch__V1__AuditEntry entry = BIOMATCH__V1__AUDIT_ENTRY__INIT;
	char *reasons = (char *)(uintptr_t)bm_error_reason(reason);
	uint8_t hashes[AUDIT_MAX_WITHDRAWN][AUDIT_HASH_LEN];
	ProtobufCBinaryData inputs[AUDIT_MAX_WITHDRAWN];
	struct audit_receipt receipt;
	struct bytes packed;
	int error = 0;

	wire_set_time(&time, now_ms);
	entry.time = &time;
	entry.operation = (char *)(uintptr_t)AUDIT_WITHDRAWN;
	entry.outcome = (char *)(uintptr_t) "DONE";
	entry.reasons = &reasons;
	entry.n_reasons = 1;
	entry.inputs = inputs;
	while (!error && first <= last) {
		for (entry.n_inputs = 0;
		     !error && first <= last && entry.n_inputs < AUDIT_MAX_WITHDRAWN; first++) {
			uint8_t *hash = hashes[entry.n_inputs];

			/* One that was pruned since needs no correction. */
			if (!audit_get(txn, first, &packed))
				continue;
			error = audit_hash(packed, hash);
			inputs[entry.n_inputs++] = (ProtobufCBinaryData){AUDIT_HASH_LEN, hash};
		}
		if (!error && entry.n_inputs)
			error = audit_append(txn, &entry, &receipt);
	}
	return error ? error : txn->error;
}
