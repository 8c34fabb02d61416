/*
 * Retention: encounters whose time is over are erased by the daemon itself.
 */
#ifndef SERVICE_REGISTER_RETENTION_H
#define SERVICE_REGISTER_RETENTION_H

#include "service/core/call.h"

/* The hooks of upkeep: some encounters at a time, each with its entry in the audit log. */
bool retention_is_due(struct service *service);
int retention_apply(struct service *service, struct db_txn *txn, bool *more) BM_MUST_CHECK;
void retention_settled(struct service *service);

#endif
