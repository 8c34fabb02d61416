/* The parts of this feature. */
#ifndef SERVICE_OUTAGE_OUTAGE_H
#define SERVICE_OUTAGE_OUTAGE_H

#include "service/core/call.h"

extern const struct rpc extend_outage_rpc, list_doubtful_passes_rpc, offer_suspicions_rpc;
extern const struct job hand_on_job, handed_on_job;

void extend_add_to_entry(struct service_call *call);
/* If the call lets somebody pass while the daemon is cut off, this says so in its entry. */
int passes_mark(struct service_call *call, struct db_txn *txn) BM_MUST_CHECK;

#endif
