/*
 * The audit log's entry of a call: built once, from the request, its probes and the outcome.
 */
#ifndef SERVICE_CORE_AUDIT_ENTRY_H
#define SERVICE_CORE_AUDIT_ENTRY_H

#include "call.h"

/* How entries name a subject, or its encounter where that is not NULL. */
int audit_entry_pseudonym(const struct keys *keys, const char *gallery, const char *subject,
			  const char *encounter, uint8_t out[KEYS_PSEUDONYM_LEN]) BM_MUST_CHECK;
/* Makes call->entry. BM_ENOMEM. */
int audit_entry_make(struct service_call *call) BM_MUST_CHECK;
/* Appends it, and gives the outcome's response its receipt. */
int audit_entry_append(struct service_call *call, struct db_txn *txn) BM_MUST_CHECK;
/*
 * Appends an entry about a change that no call has made. gallery and subject may be NULL; entry has
 * whatever else it says.
 */
int audit_entry_leave(const struct service *service, struct db_txn *txn, const char *operation,
		      const char *gallery, const char *subject,
		      Biomatch__V1__AuditEntry entry) BM_MUST_CHECK;

struct audit_filter;
/*
 * Makes a filter ask for the subject of a request. Entries from before the gallery's rule for ids
 * name the subject as it was written, so that spelling is added if it is another one.
 */
int audit_entry_filter_subject(const struct service_call *call, const char *gallery,
			       const char *subject, struct audit_filter *filter) BM_MUST_CHECK;

#endif
