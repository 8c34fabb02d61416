/*
 * An erasure ends all that is held against a subject, and a merge takes it to another id. These
 * functions keep either from being a way round a refusal. docs/decisions.md#erasures-and-merges.
 *
 * Thread: the writer.  Errors: BM_ECASERANK if the gallery's erase_rank demands a senior.
 */
#ifndef SERVICE_STANDING_ERASURE_H
#define SERVICE_STANDING_ERASURE_H

#include "referrals.h"

/* Checks that the caller may erase a picture of the subject, now or by an earlier expiry. */
int erasure_check(struct service_call *call, struct db_txn *txn, const char *gallery,
		  const char *subject) BM_MUST_CHECK;
/* The same for a whole gallery. */
int erasure_check_gallery(struct service_call *call, struct db_txn *txn,
			  const struct gallery_info *gallery) BM_MUST_CHECK;
/* Checks and makes the deletion of a subject or an encounter that a caller asks for. */
int erasure_apply(struct service_call *call, struct db_txn *txn,
		  const struct gallery_change *change, struct gallery_outcome *out) BM_MUST_CHECK;
/*
 * Call this before a subject ceases to exist in a gallery. If its id is on file in another gallery
 * of the standing, that record gets a copy of each referral, without the case.
 */
int erasure_hand_over(struct service_call *call, struct db_txn *txn, const char *gallery,
		      const char *subject) BM_MUST_CHECK;
/*
 * Copies what stops the matches of one id to another id of that person, before the two lose their
 * connection. A merge itself takes along the referrals in its own gallery.
 */
int erasure_pass_on(struct service_call *call, struct db_txn *txn, struct gallery_target from,
		    struct gallery_target to, bool is_merge) BM_MUST_CHECK;

#endif
