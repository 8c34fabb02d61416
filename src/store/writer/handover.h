/*
 * A backup has the audit log of the node that made it, but a restored node has to continue the log
 * that PostgreSQL has under its own name, or begin one. So it drops the backup's log if that
 * belongs to another node, or if all of it has been archived since.
 *
 * A restore does this work, so that the start takes no longer with a long history. If PostgreSQL
 * was away then, the start does it. Nothing here claims the node's name or writes to PostgreSQL, so
 * a drill can run beside the daemon.
 *
 * Thread: that of the store's write transactions; handover_plan from any.
 * Errors: BM_ELOG, BM_ENOMEM, and those of db.
 * Owns: nothing; the store, the log and the name are borrowed.
 */
#ifndef STORE_WRITER_HANDOVER_H
#define STORE_WRITER_HANDOVER_H

#include "store/audit/fork.h"
#include "store/sharedlog/chains.h"

struct handover {
	struct db *db;
	struct sharedlog *log;
	const char *node;

	/* The plan. */
	struct sharedlog_node own; /* all zeros for a new name */
	struct sharedlog_node
		owner; /* the other node whose log the store has; all zeros if there is none */
	uint64_t last; /* the number of the store's last entry */
	bool drops;
};

/* A store keeps its log unless it was restored and has not joined since. */
int handover_plan(struct handover *handover, int64_t deadline_ns) BM_MUST_CHECK;
/* Drops a part of the log. The last part clears `drops`. */
int handover_drop(struct handover *handover) BM_MUST_CHECK;
/* Fetches some of the node's own later entries. Returns BM_EAUDIT if they do not follow. */
int handover_fetch(struct handover *handover, int64_t deadline_ns) BM_MUST_CHECK;

#endif
