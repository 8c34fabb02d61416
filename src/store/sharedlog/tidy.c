/* Ends the sessions and deletes the rows whose time is over. No write or heartbeat waits for it. */
#include "base/clock.h"
#include "chains.h"
#include "handle.h"

void sharedlog_prune_audit(struct sharedlog *log, uint64_t first)
{
	log->audit_first = first;
}

int sharedlog_tidy(struct sharedlog *log, int64_t deadline_ns)
{
	const struct sharedlog_node own = {.id = log->node};
	struct pg_params params = {0};
	int error, unpruned, unforgotten;

	pg_add_int(&params, (uint64_t)(clock_earliest_ms() - REQUESTS_REMEMBERED_MS));
	pg_add_int(&params, (uint64_t)clock_earliest_ms());
	/* This comes first, because such a session may hold rows that the deletions need. */
	stalled_end_abandoned(log, deadline_ns);
	error = schema_watch(log, deadline_ns);
	/* Each deletion runs even if the other fails. The pruning leaves half of the time. */
	unpruned = chains_prune(log, &own, log->audit_first,
				clock_monotonic_ns() / 2 + deadline_ns / 2);
	unforgotten = side_query(log, "SELECT biomatch.forget($1::bigint, $2::bigint)", &params,
				 deadline_ns, NULL);
	return error ?: unpruned ?: unforgotten;
}
