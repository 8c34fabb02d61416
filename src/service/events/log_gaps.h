/* Finds the parts of a history that this node's audit log lacks, or has taken back. */
#ifndef SERVICE_EVENTS_LOG_GAPS_H
#define SERVICE_EVENTS_LOG_GAPS_H

#include "trail.h"

/* Adds the log's own gaps to a set of TRAIL_GAP. */
int log_gaps_add(const struct service *service, struct db_txn *txn, uint32_t *gaps) BM_MUST_CHECK;
/* Adds the log's own gaps to those of the trail, and reports all in the response. */
int log_gaps_report(struct service_call *call, struct db_txn *txn, const struct trail *trail,
		    Biomatch__V1__ListHistoryResponse *out) BM_MUST_CHECK;
/* Finds out whether a later entry says that the shared log has refused this entry's change. */
int log_gaps_is_withdrawn(const struct service *service, struct db_txn *txn, uint64_t sequence,
			  struct bytes packed, bool *out) BM_MUST_CHECK;

#endif
