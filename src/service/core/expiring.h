/*
 * Whether records whose time is over may be erased. A store that went back lacks the legal holds
 * that were placed since, and only the replay brings them back.
 *
 * Thread: any.
 */
#ifndef SERVICE_CORE_EXPIRING_H
#define SERVICE_CORE_EXPIRING_H

#include "awaited.h"

/*
 * Whatever erases by time a kind of record that a hold keeps asks this in its own transaction. A
 * restored node can write before it has learnt whether it has caught up, so that doubt counts, too.
 */
static inline bool expiring_is_paused(const struct service *service, struct db_txn *txn)
{
	return awaited_warning(service, txn) || audit_has_pending_loss(audit_replay_due(txn));
}

#endif
