/*
 * The audit logs of all nodes, as the shared log has them. Each is a chain of its own.
 *
 * Thread: any.
 * Errors: BM_ELOG, BM_ENOMEM, and those of take.
 * Owns: take borrows its row.
 */
#ifndef STORE_SHAREDLOG_CHAINS_H
#define STORE_SHAREDLOG_CHAINS_H

#include "sharedlog.h"

/* Lists the chains of the nodes that joined last. Returns one more than the limit if there is. */
int chains_list(struct sharedlog *log, int64_t deadline_ns,
		struct sharedlog_node out[SHAREDLOG_MAX_NODES + 1], size_t *n) BM_MUST_CHECK;
/* As sharedlog_read_audit, for any node. A row that cannot be decrypted has no bytes. */
int chains_read(struct sharedlog *log, const struct sharedlog_node *chain, uint64_t after,
		int64_t deadline_ns, int (*take)(void *ctx, uint64_t sequence, struct bytes row),
		void *ctx) BM_MUST_CHECK;
/* Deletes some of the entries before `first`. */
int chains_prune(struct sharedlog *log, const struct sharedlog_node *chain, uint64_t first,
		 int64_t deadline_ns) BM_MUST_CHECK;

/*
 * Watches a node until it is clear that it does not run, for SHAREDLOG_SILENT_MS at most. Returns
 * BM_ELOCKED if it runs. out->id is 0 if no node has this name.
 */
int chains_await_end(struct sharedlog *log, const char *node,
		     struct sharedlog_node *out) BM_MUST_CHECK;
/*
 * Appends two last entries to a chain and retires its node, in one durable transaction. `hash` is
 * that of the second. Returns BM_ELOCKED if the node has changed since *chain was read.
 */
int chains_retire(struct sharedlog *log, const struct sharedlog_node *chain,
		  const struct bytes entries[2], const uint8_t hash[CHANGES_HASH_LEN],
		  int64_t deadline_ns) BM_MUST_CHECK;

#endif
