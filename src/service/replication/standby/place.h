/*
 * A place in the change log and a comparison of two logs, as messages carry them.
 */
#ifndef SERVICE_STANDBY_PLACE_H
#define SERVICE_STANDBY_PLACE_H

#include "biomatch/v1/admin_service.pb-c.h"
#include "rank.h"

/* The message borrows the hash. */
void place_to_wire(const struct changes_place *from, Biomatch__V1__ChangePlace *to);
/* BM_EPROTO where it is none. */
int place_from_wire(const Biomatch__V1__ChangePlace *from, struct changes_place *out) BM_MUST_CHECK;
void place_history_to_wire(const struct rank *from, Biomatch__V1__PeerHistory *to);
/* Compares the own log with what the peer has said. The last two messages may be NULL. */
int place_rank_from_wire(struct db_txn *txn, const Biomatch__V1__ChangePlace *head,
			 const Google__Protobuf__Timestamp *leads_since,
			 const Biomatch__V1__PeerHistory *history, struct rank *out) BM_MUST_CHECK;

#endif
