#include "check.h"

#include <inttypes.h>
#include <stdio.h>

#include "index.h"

#define ENTRY_ARENA (64 * AUDIT_ENTRY_MAX)

static int check_take_entry(struct db_txn *txn, struct audit_chain *chain, struct arena *arena)
{
	const uint64_t sequence = chain->next;
	const bool front = !chain->head.sequence;
	const Biomatch__V1__AuditEntry *entry;
	struct bytes packed;
	int error;

	arena_reset(arena);
	if (!audit_get(txn, sequence, &packed))
		return txn->error ? txn->error : BM_EAUDIT;
	error = audit_chain_take(chain, packed, arena, &entry);
	/* Pruning leaves a checkpoint at the front, and nothing else removes entries. */
	if (!error && front && sequence > 1 && !chain->checkpoints &&
	    !audit_is_being_pruned(txn, sequence)) {
		chain->next = sequence;
		chain->fault = "is the first one left, and no checkpoint";
		error = BM_EAUDIT;
	}
	return error;
}

/* Checks the index up to an entry, and counts its faults. */
static int check_index_up_to(struct audit_check *check, struct db_txn *txn,
			     struct audit_index_check *index, uint64_t last)
{
	char text[120];
	int error;

	for (; (error = audit_index_check(txn, index, last)) == BM_EAUDIT; check->faults++) {
		snprintf(text, sizeof(text),
			 "audit log: the index of the entries %" PRIu64 " to %" PRIu64 " is wrong",
			 index->first, index->last);
		check->report(check->ctx, text);
	}
	return error;
}

static int check_follow_chain(struct audit_check *check, struct db_txn *txn, struct arena *arena)
{
	struct audit_chain chain = {.trust = check->trust};
	struct audit_index_check index = {0};
	struct audit_receipt head;
	char text[200];
	int error = audit_first(txn, &chain.next);

	if (!error)
		error = audit_head(txn, &head);
	for (; !error && head.sequence && chain.next <= head.sequence; check->entries++) {
		error = check_take_entry(txn, &chain, arena);
		if (!error)
			error = check_index_up_to(check, txn, &index, chain.head.sequence);
	}
	if (error != BM_EAUDIT)
		return error;
	snprintf(text, sizeof(text), "audit log: entry %" PRIu64 " %s", chain.next,
		 chain.fault ? chain.fault : "is missing");
	check->report(check->ctx, text);
	check->faults++;
	return 0;
}

int audit_check_log(struct db_txn *txn, struct audit_check *check)
{
	struct arena arena;
	int error;

	arena_init(&arena, ENTRY_ARENA);
	error = check_follow_chain(check, txn, &arena);
	arena_deinit(&arena);
	return error;
}
