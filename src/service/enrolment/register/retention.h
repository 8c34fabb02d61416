/*
 * Retention: encounters whose time is over are erased by the daemon itself.
 */
#ifndef SERVICE_REGISTER_RETENTION_H
#define SERVICE_REGISTER_RETENTION_H

#include "service/core/call.h"

/* Erases some encounters at a time, each with its entry in the audit log. */
extern const struct job retention_job;
/* The end of a mark of expiry is no logged change, so a standby removes its own marks. */
extern const struct job retention_marks_job;

#endif
