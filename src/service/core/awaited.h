/*
 * In a store that went back, erased people may be back. So no stored face decides anything until a
 * replay has left no erasure undone, or the operator has closed the matter. After a forced
 * promotion, the operator has accepted that risk to keep the gates open, and only imports wait.
 * struct audit_replay_due has the state.
 *
 * Thread: any.
 */
#ifndef SERVICE_CORE_AWAITED_H
#define SERVICE_CORE_AWAITED_H

#include "call.h"
#include "store/audit/fork.h"

/* Returns whether a replay is known to be due, for any cause. */
bool awaited_replay(const struct service *service, struct db_txn *txn);
/* Returns whether it is, or may be because the record is damaged. The alert reports both. */
bool awaited_warning(const struct service *service, struct db_txn *txn);
/*
 * Returns BM_EREPLAYDUE if a replay is due, and the call has to wait for it. The route asks
 * this for every call after its prepare stage, and again after its read stage.
 */
int awaited_check(const struct service_call *call) BM_MUST_CHECK;
void awaited_write_metrics(const struct service *service, struct scrape *out);

#endif
