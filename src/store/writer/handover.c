#include "handover.h"

#include <sys/param.h>

#include "base/clock.h"
#include "round.h"
#include "store/audit/index.h"

#define HANDOVER_DROPPED       16384
#define HANDOVER_DROPPED_INDEX 256
/* Ends the reading of rows. */
#define HANDOVER_ENOUGH 1

struct handover_look {
	struct handover *handover;
	struct db_txn txn;
	int64_t deadline_ns;
	struct sharedlog_node chains[SHAREDLOG_MAX_NODES + 1];
	size_t n;
	char noted[AUDIT_NODE_LEN];
	uint64_t shared; /* the last entry that the store and a chain both have; 0 for none */
};

/* A bundle ends with the entry of its number. */
static int handover_compare_row(void *ctx, uint64_t sequence, struct bytes row)
{
	struct handover_look *look = ctx;
	struct bytes own;

	if (audit_get(&look->txn, sequence, &own) && own.len && own.len <= row.len &&
	    !memcmp(row.data + row.len - own.len, own.data, own.len))
		look->shared = sequence;
	return look->txn.error ?: HANDOVER_ENOUGH;
}

static int handover_compare(struct handover_look *look, const struct sharedlog_node *chain)
{
	const uint64_t end = MIN(look->handover->last, chain->last);
	int result = 0;

	look->shared = 0;
	if (end)
		result = chains_read(look->handover->log, chain, end - 1, look->deadline_ns,
				     handover_compare_row, look);
	return MIN(result, 0);
}

static struct sharedlog_node handover_find_chain(const struct handover_look *look, const char *node)
{
	for (size_t i = 0; i < look->n; i++) {
		if (!strcmp(look->chains[i].name, node))
			return look->chains[i];
	}
	return (struct sharedlog_node){0};
}

/*
 * Backups of a single daemon, and those up to 1.4.0, name no node. Several nodes may have their
 * entries. The list ends with the oldest node, which is the one that made them.
 */
static int handover_plan_by_entries(struct handover_look *look)
{
	struct handover *handover = look->handover;
	bool may_be_archived = false;
	uint64_t most = 1;
	int error = 0;

	for (size_t i = 0; !error && i < look->n; i++) {
		may_be_archived |= handover->last < look->chains[i].first;
		error = handover_compare(look, &look->chains[i]);
		if (look->shared >= most) {
			most = look->shared;
			handover->owner = look->chains[i];
		}
	}
	handover->drops = handover->owner.id || (handover->own.last && may_be_archived);
	return error;
}

/* If PostgreSQL knows neither log, the store is about to seed it, and keeps its own. */
static void handover_plan_by_name(const struct handover_look *look)
{
	struct handover *handover = look->handover;

	if (!strcmp(look->noted, handover->node)) {
		handover->drops = handover->last < handover->own.first;
		return;
	}
	handover->owner = handover_find_chain(look, look->noted);
	handover->drops = handover->owner.id || handover->own.last;
	if (handover->drops)
		memcpy(handover->owner.name, look->noted, sizeof(look->noted));
}

static int handover_decide(struct handover_look *look)
{
	struct handover *handover = look->handover;
	uint64_t first;
	int error =
		audit_range(&look->txn, &first, &handover->last)
			?: chains_list(handover->log, look->deadline_ns, look->chains, &look->n);

	if (error)
		return error;
	handover->own = handover_find_chain(look, handover->node);
	error = handover_compare(look, &handover->own);
	if (error || look->shared || !handover->last)
		return error;
	if (!audit_get_node(&look->txn, look->noted))
		return handover_plan_by_entries(look);
	handover_plan_by_name(look);
	return 0;
}

int handover_plan(struct handover *handover, int64_t deadline_ns)
{
	struct handover_look look = {.handover = handover, .deadline_ns = deadline_ns};
	int error = db_begin_read(handover->db, &look.txn);

	if (error)
		return error;
	if (audit_fork_is_noted(&look.txn))
		error = handover_decide(&look);
	error = error ?: look.txn.error;
	db_abort(&look.txn);
	return error;
}

/* A new node has lost nothing, so its log has no entry of a restore. */
static void handover_take_name(const struct handover *handover, struct db_txn *txn)
{
	round_forget_doubt(txn);
	audit_set_node(txn, handover->node);
	if (!handover->own.last)
		audit_fork_forget(txn);
	else if (*handover->owner.name)
		audit_fork_note(txn, &(struct audit_fork){.now_ms = clock_wall_ms(),
							  .returned_to_ms = AUDIT_FORK_REBUILT});
}

/* The last entry goes last, so that a daemon which is stopped meanwhile makes the same plan. */
int handover_drop(struct handover *handover)
{
	uint64_t pruned = 0, left;
	struct db_txn txn;
	int error = db_begin_write(handover->db, &txn);

	if (error)
		return error;
	error = audit_drop_before(&txn, handover->last, HANDOVER_DROPPED, &pruned, &left);
	if (!error && !pruned &&
	    audit_index_drop(&txn, HANDOVER_DROPPED_INDEX) < HANDOVER_DROPPED_INDEX) {
		error = audit_drop_before(&txn, handover->last + 1, 1, &pruned, &left);
		handover_take_name(handover, &txn);
		handover->last = 0;
		handover->drops = false;
	}
	db_want_full_scrub(handover->db);
	error = error ?: db_commit(&txn);
	db_abort(&txn);
	return error;
}

static int handover_take_row(void *txn, uint64_t sequence, struct bytes row)
{
	(void)sequence;
	return row.len ? audit_restore_row(txn, row) : BM_EAUDIT;
}

int handover_fetch(struct handover *handover, int64_t deadline_ns)
{
	const uint64_t after = handover->last;
	struct db_txn txn;
	uint64_t first;
	int error = db_begin_write(handover->db, &txn);

	if (error)
		return error;
	error = chains_read(handover->log, &handover->own, after, deadline_ns, handover_take_row,
			    &txn)
			?: audit_range(&txn, &first, &handover->last);
	if (!error)
		error = handover->last > after ? db_commit(&txn) : BM_EAUDIT;
	db_abort(&txn);
	return error;
}
