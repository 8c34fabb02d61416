/* The parts of this feature. */
#ifndef SERVICE_OUTAGE_OUTAGE_H
#define SERVICE_OUTAGE_OUTAGE_H

#include "service/audit/evidence/evidence.h"
#include "service/core/call.h"

/* The outcome of an Enrol whose traveller went on, although nothing was stored. */
#define OUTAGE_NOT_STORED "NOT_STORED"
/* The limit for one unpacked audit entry. */
#define OUTAGE_ENTRY_MEMORY (16 * AUDIT_ENTRY_MAX)

/* An entry with that outcome, which a search of the evidence has just found. */
struct arrival {
	const Biomatch__V1__AuditEntry *entry;
	struct evidence *evidence;
	int64_t from_ms;     /* the beginning of that search */
	const char *subject; /* "" if the person is not enrolled, or the entry does not say */
	int64_t captured_ms; /* only with a subject */
};

extern const struct rpc extend_outage_rpc, list_doubtful_passes_rpc, offer_suspicions_rpc;
extern const struct job hand_on_job, handed_on_job;

void extend_add_to_entry(struct service_call *call);
/* If the call lets somebody pass while the daemon is cut off, this says so in its entry. */
int passes_mark(struct service_call *call, struct db_txn *txn) BM_MUST_CHECK;
/* Finds out whether the entry is to be listed, because its request never came again. */
int arrivals_is_missing(const struct arrival *arrival, bool *out) BM_MUST_CHECK;

#endif
