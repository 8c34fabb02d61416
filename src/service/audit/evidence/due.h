/*
 * Which audit entries are due for the archive. A caller with the operation archive reads only those
 * beyond the policy's age, and prunes only those that nothing else keeps.
 *
 * Thread: a read thread. The call must be bulk work, because it may wait for other nodes.
 * Owns: nothing; results are in the call's memory.
 */
#ifndef SERVICE_EVIDENCE_DUE_H
#define SERVICE_EVIDENCE_DUE_H

#include "service/core/call.h"

/* Returns whether an allowed call has only the operation archive. */
static inline bool due_limits(const struct service_call *call)
{
	return rpc_operation(call->rpc, call->purpose) == POLICY_ARCHIVE;
}

/* Cuts a page of *n entries from `first` on at the age. Denies the call if none is left. */
int due_limit_page(struct service_call *call, struct db_txn *txn, uint64_t first,
		   size_t *n) BM_MUST_CHECK;

struct due {
	struct bytes checkpoint; /* empty if nothing can be pruned */
	uint64_t end;            /* the first entry that is not due */
	const char *limited_by;  /* static; see CreateAuditCheckpointResponse */
};
/* Finds the newest checkpoint up to which a node's log may be pruned; "" is the daemon's own. */
int due_find(struct service_call *call, const char *node, struct due *out) BM_MUST_CHECK;
/* Denies the call unless that log may be pruned up to this entry. */
int due_check_pruning(struct service_call *call, const char *node, uint64_t sequence) BM_MUST_CHECK;
/* Any thread: how long entries have been due. */
void due_write_metrics(struct service *service, struct scrape *out);

#endif
