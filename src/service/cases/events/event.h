/* Turns an entry of the audit log into an event of one person's history. */
#ifndef SERVICE_EVENTS_EVENT_H
#define SERVICE_EVENTS_EVENT_H

#include "trail.h"

/*
 * Makes the event in the call's memory. *out is NULL if the entry is no event of this person: it is
 * a read, or about somebody else for whom the person was only a candidate.
 */
int event_make(struct service_call *call, struct db_txn *txn, const struct trail *trail,
	       const Biomatch__V1__AuditEntry *entry,
	       Biomatch__V1__HistoryEvent **out) BM_MUST_CHECK;

#endif
