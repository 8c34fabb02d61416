/*
 * A bar keeps a person from getting a second id. It has no purpose once their first id is erased,
 * or is merged with the barred one. Only a senior ends it that way: a junior could otherwise
 * exchange an impostor's identity for the one that officers have refused.
 *
 * Thread: the writer.  Errors: those of the store.
 */
#ifndef SERVICE_STANDING_BARS_H
#define SERVICE_STANDING_BARS_H

#include "referrals.h"

/* Links the bar of a confirmed duplicate to the first id, if the officers have found only one. */
int bars_link(struct service_call *call, struct db_txn *txn,
	      const Biomatch__V1__Case *confirmed) BM_MUST_CHECK;
/* Returns whether bars_end would end the bar at hand. */
bool bars_end_with(struct referrals_walk *bar, const char *first);
/* Ends the bars that are linked to an id, if the caller is a senior. `barred` is NULL for any. */
int bars_end(struct service_call *call, struct db_txn *txn, const char *gallery, const char *first,
	     const char *barred) BM_MUST_CHECK;

#endif
