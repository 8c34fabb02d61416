/*
 * Blocks: the referrals by which a case stops writes to its id, or the face that it has refused.
 *
 * An item "case-face/noted/ID" has the state of the case for which they were written. They are
 * written again only if that state changes, so a lifted block does not come back. Earlier versions
 * neither write nor change that item, so the same rule converts their cases, also during an
 * upgrade.
 *
 * Thread: the writer, except for blocking_is_lifted.  Errors: those of the store.
 */
#ifndef SERVICE_STANDING_BLOCKING_H
#define SERVICE_STANDING_BLOCKING_H

#include "history.h"
#include "referrals.h"

#define BLOCKING_NOTE_PREFIX "case-face/noted/"

/* A list in the call's memory. */
struct block {
	struct block *next;
	Biomatch__V1__ReferralStops stops;
	int64_t since_ms;
	Biomatch__V1__Case *cause; /* NULL if a restore has lost the case, or if it is damaged */
};

static inline bool blocking_is_of_duplicate(const struct block *block, const char *gallery)
{
	return block->cause && case_matter(block->cause) == CASE_OF_DUPLICATE &&
	       !strcmp(block->cause->gallery, gallery);
}

/* Returns a referral that names a case, its subject and its verdict. It has no times yet. */
Biomatch__V1__StandingReferral blocking_describe(const Biomatch__V1__Case *cause,
						 Biomatch__V1__ReferralStops stops);
/*
 * Writes and ends blocks after a case was opened or got another verdict. It need not be stored yet.
 */
int blocking_record(struct service_call *call, struct db_txn *txn,
		    Biomatch__V1__Case *changed) BM_MUST_CHECK;
/* Converts what earlier versions have left about an id. Call it before a walk through blocks. */
int blocking_convert(struct service_call *call, struct db_txn *txn, const char *gallery,
		     const char *subject) BM_MUST_CHECK;
/* The same, and returns the id's cases (history_read) and its blocks. */
int blocking_read(struct service_call *call, struct db_txn *txn, const char *gallery,
		  const char *subject, struct history **cases, struct block **out) BM_MUST_CHECK;
/* Returns whether an adverse case has had referrals, and has none any more. */
bool blocking_is_lifted(struct service_call *call, struct db_txn *txn,
			const Biomatch__V1__Case *cause);

#endif
