/*
 * The job that signs the audit log at intervals.
 */
#ifndef SERVICE_ADMIN_CHECKPOINTS_H
#define SERVICE_ADMIN_CHECKPOINTS_H

#include "service/core/call.h"

/* Adds the job. If the key is in a token, it has a thread, so that the writer need not wait. */
void checkpoints_start(struct service *service);
/* Signs early if another node exports this log. */
void checkpoints_tick(struct service *service);

#endif
