/*
 * The copy of one other node's audit log. It is a store of its own, so filling it never holds up
 * the writer. It holds nothing that the shared log has not had, and is in no backup.
 *
 * Thread: one at a time. Others may read the store meanwhile.
 */
#ifndef SERVICE_EVIDENCE_COPY_H
#define SERVICE_EVIDENCE_COPY_H

#include "store/audit/logs.h"
#include "store/sharedlog/chains.h"

/* Opens the copy in `folder`, or begins one. */
int copy_open(const char *folder, const char *node, struct db **out) BM_MUST_CHECK;
void copy_close(struct db *db);
/* Deletes the file of a closed copy. */
int copy_remove(const char *folder, const char *node) BM_MUST_CHECK;
/* Gives a closed copy a name of its own, so that its node can have another. */
int copy_set_aside(const char *folder, const char *node, char out[AUDIT_NODE_LEN]) BM_MUST_CHECK;

struct copy_step {
	struct db *db;
	struct sharedlog *log;
	const struct sharedlog_node
		*chain;                 /* its id is 0 if the shared log does not have the node */
	struct audit_receipt kept_from; /* an administrator's order to prune; or all zeros */
	int64_t deadline_ns;
	/* Results. */
	uint64_t last;
	bool more;
};
/* Copies some entries. Returns BM_EAUDITOTHER if the shared log has another log. */
int copy_fill(struct copy_step *step) BM_MUST_CHECK;
/* Does a little of the pruning, indexing and scrubbing. */
int copy_keep_up(struct copy_step *step) BM_MUST_CHECK;

#endif
