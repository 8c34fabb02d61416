/*
 * The job that signs the audit log at intervals.
 */
#ifndef SERVICE_ADMIN_CHECKPOINTS_H
#define SERVICE_ADMIN_CHECKPOINTS_H

#include "service/core/call.h"

extern const struct job checkpoints_job;

#endif
