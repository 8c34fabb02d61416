/*
 * After a restore, erased people may be back. The service warns of that until a replay has left no
 * erasure undone, or the operator has closed the matter. struct audit_replay_due has the state.
 *
 * Thread: any.
 */
#ifndef SERVICE_CORE_AWAITED_H
#define SERVICE_CORE_AWAITED_H

#include "call.h"
#include "store/audit/fork.h"

bool awaited_replay(const struct service *service, struct db_txn *txn);

#endif
