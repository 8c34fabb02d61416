/*
 * What one endpoint may leave behind in a minute, so that one without rights fills neither the
 * store nor the log, and keeps the writer from nobody. The first denials have an entry in the audit
 * log and a line in the daemon's log each; later ones are counted, and one entry and one line say
 * how many there were. Lines about calls that failed are limited in the same way.
 *
 * Thread: any.
 */
#ifndef SERVICE_CORE_PEERS_H
#define SERVICE_CORE_PEERS_H

#include "call.h"

struct peers;

int peers_open(struct peers **out) BM_MUST_CHECK;
void peers_close(struct peers *peers);
/* Notes that policy denied an endpoint a call. False where that was only counted. */
bool peers_deny(struct peers *peers, const char *uri, int reason);
/* Whether there may be a line about a call of the endpoint that failed. */
bool peers_may_log(struct peers *peers, const char *uri);
/* Writes down what was counted in minutes that are over; with all in this one, too. */
void peers_sum_up(struct service *service, bool all);

#endif
