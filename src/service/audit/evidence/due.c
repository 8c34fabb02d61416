#include "due.h"

#include <sys/param.h>

#include "base/clock.h"
#include "evidence.h"
#include "pruning.h"
#include "service/replication/notices/notices.h"
#include "watch/metrics/scrape.h"

/* With its index, a log of any size needs far fewer reads. */
#define DUE_LOOKS 50000
/* Entries that something else keeps are not overdue before this age. Usual backups are younger. */
#define DUE_HELD_MS (30 * CLOCK_DAY_MS)

/* Only entries from before this time are due. */
struct due_limit {
	int64_t ms;
	const char *cause;
};

static struct due_limit due_by_age(const struct policy *policy)
{
	if (!policy_archives(policy))
		return (struct due_limit){INT64_MIN, "for_ever"};
	return (struct due_limit){clock_earliest_ms() - (int64_t)policy_keep_audit_ms(policy),
				  "age"};
}

static void due_lower(struct due_limit *limit, int64_t ms, const char *cause)
{
	if (ms < limit->ms)
		*limit = (struct due_limit){ms, cause};
}

/* A daemon that is cut off may have missed a suspension. */
static void due_lower_by_daemon(struct due_limit *limit, const struct service *service,
				struct db_txn *txn)
{
	if (pruning_is_suspended(txn))
		due_lower(limit, INT64_MIN, "suspension");
	if (writer_contact(service->options.writer).is_cut_off)
		due_lower(limit, INT64_MIN, "cut_off");
	due_lower(limit, roster_own_backups(service).oldest_ms, "backups");
}

/* A replay onto any node's backup needs all logs. A silent node counts by its last post. */
static void due_lower_by_nodes(struct due_limit *limit, const struct roster *roster)
{
	for (size_t i = 0; i < roster->n; i++) {
		const struct roster_node *node = &roster->nodes[i];
		const int64_t ms = node->state.backups.oldest_ms;

		if (!node->is_own && !node->is_retired)
			due_lower(limit, ms ?: INT64_MIN, ms ? "backups" : "old_node");
	}
}

/*
 * Finds the first entry that is not known to be older than a time. It searches from the oldest
 * entry on, so one that a wrong clock has dated too early makes no younger ones before it due.
 */
static int due_find_end(struct db_txn *txn, int64_t before_ms, uint64_t *oldest, uint64_t *end)
{
	const struct audit_filter young = {.from_ms = before_ms, .before_ms = INT64_MAX};
	struct bytes found;
	struct audit_search search = {.filter = &young,
				      .take = audit_take_first,
				      .ctx = &found,
				      .max_looks = DUE_LOOKS,
				      .until_ns = CLOCK_FOREVER};
	uint64_t newest = 0;
	const int error = audit_range(txn, oldest, &newest) ?: audit_search(txn, &search);

	*end = search.next ?: newest + 1;
	return error;
}

/* The search says where to begin, in which direction, and how far to look. *found may stay empty.
 */
static int due_find_checkpoint(struct db_txn *txn, int64_t before_ms, struct audit_search search,
			       struct bytes *found, uint64_t *sequence)
{
	char *operation = (char *)(uintptr_t)AUDIT_CHECKPOINT;
	const struct audit_filter filter = {.from_ms = INT64_MIN,
					    .before_ms = before_ms,
					    .operations = &operation,
					    .n_operations = 1};
	int error;

	search.filter = &filter;
	search.take = audit_take_first;
	search.ctx = found;
	search.until_ns = CLOCK_FOREVER;
	error = audit_search(txn, &search);
	*sequence = search.next;
	return error;
}

int due_limit_page(struct service_call *call, struct db_txn *txn, uint64_t first, size_t *n)
{
	uint64_t oldest, end;
	const int error = due_find_end(txn, due_by_age(call->policy->policy).ms, &oldest, &end);

	if (error)
		return error;
	if (first >= end)
		return call_fail(call, call_deny(call, BM_EDENIED), "first",
				 "the operation archive reads only entries that are older than the "
				 "policy's keep_audit");
	*n = MIN(*n, end - first);
	return 0;
}

static int due_find_in_log(struct service_call *call, struct db_txn *txn, int64_t before_ms,
			   struct due *out)
{
	struct audit_search back = {.newest_first = true, .max_looks = UINT64_MAX};
	uint64_t oldest = 0, sequence;
	struct bytes found = {0};
	int error = due_find_end(txn, before_ms, &oldest, &out->end);

	if (error || out->end <= oldest + 1)
		return error;
	back.next = out->end - 1;
	error = due_find_checkpoint(txn, before_ms, back, &found, &sequence);
	if (error || sequence <= oldest)
		return error;
	out->checkpoint = (struct bytes){
		(const uint8_t *)arena_strndup(&call->arena, (const char *)found.data, found.len),
		found.len};
	return out->checkpoint.data ? 0 : BM_ENOMEM;
}

/* The node may have made its first backup since its last post. */
static bool due_awaits_node(const void *ctx, const struct roster_node *node, int64_t now_us)
{
	(void)ctx;
	return !node->is_own && node->state.at_us < now_us && roster_fresh_ms(node);
}

int due_find(struct service_call *call, const char *node, struct due *out)
{
	struct due_limit limit = due_by_age(call->policy->policy);
	struct evidence *evidence = NULL;
	struct roster roster = {0};
	size_t i = 0;
	int error = call->service->notices ? roster_await(call, due_awaits_node, NULL, &roster) : 0;

	*out = (struct due){0};
	if (!error)
		error = evidence_open(call, EVIDENCE_RECENT, &evidence)
				?: evidence_find(evidence, node, &i);
	if (!error) {
		due_lower_by_daemon(&limit, call->service, evidence->txn);
		due_lower_by_nodes(&limit, &roster);
		error = due_find_in_log(call, evidence->logs.at[i].txn, limit.ms, out);
	}
	evidence_close(evidence);
	out->limited_by = limit.cause;
	return error;
}

int due_check_pruning(struct service_call *call, const char *node, uint64_t sequence)
{
	struct due due;
	const int error = due_find(call, node, &due);

	if (error || sequence < due.end)
		return error;
	return call_failf(call, call_deny(call, BM_EDENIED), "checkpoint",
			  "the operation archive prunes only entries that are due under "
			  "keep_audit, and these are kept (%s)",
			  due.limited_by);
}

/* Finds the time of the first checkpoint that would let entries go. *ms stays if none is so old. */
static int due_find_oldest(struct db_txn *txn, int64_t *ms)
{
	struct audit_search forward = {.max_looks = DUE_LOOKS};
	struct audit_facts facts;
	struct bytes found = {0};
	uint64_t sequence;
	int error = audit_first(txn, &forward.next);

	forward.next++;
	if (!error)
		error = due_find_checkpoint(txn, *ms, forward, &found, &sequence);
	if (found.len && !audit_read_facts(found, &facts))
		*ms = facts.time_ms;
	return error;
}

/* For how long the log has had entries that the timer could have pruned, or that a cause keeps. */
static void due_write_overdue(struct service *service, struct db_txn *txn, struct due_limit limit,
			      struct scrape *out)
{
	const int64_t by_age_ms = limit.ms;
	int64_t oldest_ms = by_age_ms;

	if (due_find_oldest(txn, &oldest_ms))
		return;
	due_lower_by_daemon(&limit, service, txn);
	if (service->notices) {
		due_lower_by_nodes(&limit, notices_lock(service));
		notices_unlock(service);
	}
	metric_audit_overdue_seconds(out, "timer",
				     (double)(MAX(limit.ms, oldest_ms) - oldest_ms) / 1000);
	if (limit.ms < by_age_ms) {
		const int64_t held_ms = MIN(by_age_ms, clock_earliest_ms() - DUE_HELD_MS) -
					MAX(limit.ms, oldest_ms);

		metric_audit_overdue_seconds(out, limit.cause, (double)MAX(held_ms, 0) / 1000);
	}
}

void due_write_metrics(struct service *service, struct scrape *out)
{
	struct policy_ref *ref;
	struct db_txn txn;

	if (db_begin_read(service->options.db, &txn))
		return;
	metric_audit_pruning_suspended(out, pruning_is_suspended(&txn));
	ref = service_ref_policy(service);
	if (policy_archives(ref->policy))
		due_write_overdue(service, &txn, due_by_age(ref->policy), out);
	else
		metric_audit_overdue_seconds(out, "timer", 0);
	policy_unref(ref);
	db_abort(&txn);
}
