/*
 * An order to prune another node's audit log is an item, so it also reaches a node that is away.
 * That node prunes its own log, and all others their copies. Each does so only if it finds the
 * order's checkpoint, with its hash, in that log.
 */
#ifndef SERVICE_EVIDENCE_PRUNING_H
#define SERVICE_EVIDENCE_PRUNING_H

#include "service/core/state.h"

/* The writer's thread. */
int pruning_order(const struct service *service, struct db_txn *txn, const char *node,
		  const struct audit_receipt *checkpoint) BM_MUST_CHECK;
/* *out is all zeros if there is no order. */
int pruning_find_order(const struct service *service, const char *node,
		       struct audit_receipt *out) BM_MUST_CHECK;
/* suspension.c: returns whether an auditor has stopped all pruning. Orders then wait, too. */
bool pruning_is_suspended(struct db_txn *txn);
/* Follows the order for this node's own log. */
extern const struct job pruning_job;

#endif
