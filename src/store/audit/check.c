#include "check.h"

#include <inttypes.h>
#include <stdio.h>

#include "damage.h"
#include "entry.h"
#include "index.h"

#define ENTRY_ARENA (64 * AUDIT_ENTRY_MAX)

struct check_walk {
	struct audit_check *check;
	struct db_txn *txn;
	struct audit_chain chain;
	struct arena arena;
};

static void check_name_entry(struct audit_check *check, uint64_t sequence, const char *fault)
{
	char text[200];

	snprintf(text, sizeof(text), "audit log: entry %" PRIu64 " %s", sequence, fault);
	check->report(check->ctx, text);
	check->faults++;
}

/* Names a run of missing entries at once, because a damaged key can make it very long. */
static int check_skip_missing(struct check_walk *walk)
{
	const uint64_t first = walk->chain.next;
	char fault[80] = "is missing";
	struct db_each each;
	uint8_t key[8];

	bytes_put_be64(key, first);
	db_each_open(walk->txn, DB_AUDIT, (struct bytes){key, sizeof(key)}, 0, &each);
	walk->chain.next = UINT64_MAX;
	while (walk->chain.next == UINT64_MAX && db_each_next(&each)) {
		if (each.key.len == sizeof(key) && bytes_get_be64(each.key.data) > first)
			walk->chain.next = bytes_get_be64(each.key.data);
	}
	db_each_close(&each);
	if (walk->chain.next > first + 1)
		snprintf(fault, sizeof(fault), "is missing, and all up to %" PRIu64,
			 walk->chain.next - 1);
	check_name_entry(walk->check, first, fault);
	walk->chain.head.sequence = 0;
	return walk->txn->error;
}

/* Names the entry at which the chain broke, or the one before it. The chain then begins anew. */
static int check_find_culprit(struct check_walk *walk)
{
	struct audit_chain *chain = &walk->chain;
	bool is_former = false, is_damaged;
	int error = audit_is_damaged(walk->txn, chain->next, &is_damaged);

	if (!error && chain->head.sequence)
		error = audit_is_damaged(walk->txn, chain->head.sequence, &is_former);
	if (error)
		return error;
	check_name_entry(walk->check, is_former ? chain->head.sequence : chain->next++,
			 is_former || is_damaged ? "is damaged" : chain->fault);
	walk->check->entries += !is_former;
	chain->head.sequence = 0;
	return 0;
}

static int check_take_entry(struct check_walk *walk, uint64_t first)
{
	const Biomatch__V1__AuditEntry *entry;
	struct bytes packed;
	int error;

	arena_reset(&walk->arena);
	db_forget(walk->txn);
	if (!audit_get(walk->txn, walk->chain.next, &packed))
		return walk->txn->error ? walk->txn->error : check_skip_missing(walk);
	if (entry_fails_checksum(packed))
		return check_find_culprit(walk);
	error = audit_chain_take(&walk->chain, packed, &walk->arena, &entry);
	if (error)
		return error == BM_EAUDIT ? check_find_culprit(walk) : error;
	/* Pruning leaves a checkpoint at the front, and nothing else removes entries. */
	if (entry->sequence == first && first > 1 && !entry->signature.len &&
	    !audit_is_being_pruned(walk->txn, first))
		check_name_entry(walk->check, first, "is the first one left, and no checkpoint");
	walk->check->entries++;
	return 0;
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

int audit_check_log(struct db_txn *txn, struct audit_check *check)
{
	struct check_walk walk = {.check = check, .txn = txn, .chain.trust = check->trust};
	struct audit_index_check index = {0};
	uint64_t first = 0, last = 0;
	int error = audit_range(txn, &first, &last);

	arena_init(&walk.arena, ENTRY_ARENA);
	for (walk.chain.next = first;
	     !error && last && walk.chain.next <= last && walk.chain.next < UINT64_MAX;) {
		error = check_take_entry(&walk, first);
		if (!error)
			error = check_index_up_to(check, txn, &index, walk.chain.head.sequence);
	}
	arena_deinit(&walk.arena);
	return error;
}
