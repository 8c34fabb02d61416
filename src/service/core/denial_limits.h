/*
 * What one endpoint may leave behind in a minute, so that one without rights fills neither the
 * store nor the log, and keeps the writer from nobody. The first denials have an entry in the audit
 * log and a line in the daemon's log each; later ones are counted, and one entry and one line say
 * how many there were. Entries and lines about calls that failed are limited in the same way.
 *
 * Thread: any.
 */
#ifndef SERVICE_CORE_DENIAL_LIMITS_H
#define SERVICE_CORE_DENIAL_LIMITS_H

#include "call.h"

struct denial_limits;

int denial_limits_open(struct denial_limits **out) BM_MUST_CHECK;
void denial_limits_close(struct denial_limits *limits);
/* Notes that policy denied an endpoint a call. False where that was only counted. */
bool denial_limits_deny(struct denial_limits *limits, const char *uri, int reason);
/* The same for a failed call about a person. */
bool denial_limits_fail(struct denial_limits *limits, const char *uri, int reason);
/* Whether there may be a line about a call of the endpoint that failed. */
bool denial_limits_may_log(struct denial_limits *limits, const char *uri);
/* Ends the minutes that are over, or all. The job then writes their entries. */
void denial_limits_sum_up(struct service *service, bool all);
extern const struct job denial_limits_job;

#endif
