/*
 * A bar keeps a person from getting a second id. It has no purpose once their first id is erased,
 * or is merged with the barred one. Only a senior ends it that way: a junior could otherwise
 * exchange an impostor's identity for the one that officers have refused.
 *
 * A bar refuses in its own gallery, and refers in the others of its standing. Before 1.4.0,
 * officers had no finding for a renewed document, so a bar from that time refers nobody.
 *
 * Thread: the writer, for changes.  Errors: those of the store.
 */
#ifndef SERVICE_STANDING_BARS_H
#define SERVICE_STANDING_BARS_H

#include "referrals.h"

/* The bars of an id in the other galleries of its standing. */
struct bars_elsewhere {
	int64_t first_ms, last_ms; /* when those that refer have begun; 0 if none refers */
	uint32_t rank;             /* the highest among their officers */
	/* One that refers, else an older one, or NULL. Its candidate is the first id. */
	Biomatch__V1__StandingReferral *shown;
};
/* Adds them to *out, which begins as all zeros. */
int bars_find_elsewhere(struct service_call *call, struct db_txn *txn, const char *gallery,
			const char *subject, struct bars_elsewhere *out) BM_MUST_CHECK;

/* Makes the first id the candidate of the bar at hand. Only a purpose with its gallery learns it.
 */
int bars_name_first(const struct referrals_walk *walk,
		    Biomatch__V1__StandingReferral *bar) BM_MUST_CHECK;

/* Links the bar of a confirmed duplicate to the first id, if the officers have found only one. */
int bars_link(struct service_call *call, struct db_txn *txn,
	      const Biomatch__V1__Case *confirmed) BM_MUST_CHECK;
/* Returns whether bars_end would end the bar at hand. */
bool bars_end_with(struct referrals_walk *bar, const char *first);
/* Ends the bars that are linked to an id, if the caller is a senior. `barred` is NULL for any. */
int bars_end(struct service_call *call, struct db_txn *txn, const char *gallery, const char *first,
	     const char *barred) BM_MUST_CHECK;

#endif
