/*
 * Standing: what is held against a subject. Every MATCH (decide/naming.h) and every write of a face
 * (admission/admission.h) asks here. The answer is the same at every endpoint, and in all galleries
 * that share their ids. docs/decisions.md#standing.
 *
 * A suspicion is a clear attack or used-up attempts. It is a referral that has no finding yet.
 */
#ifndef SERVICE_STANDING_STANDING_H
#define SERVICE_STANDING_STANDING_H

#include "referrals.h"

/*
 * Returns BM_EEARLIER if the subject has a referral that began after after_ms. With 0, any referral
 * counts. So does a bar in another gallery of the standing (bars.h).
 */
int standing_check(struct service_call *call, struct db_txn *txn, const char *gallery,
		   const char *subject, int64_t after_ms) BM_MUST_CHECK;

/* Returns why a decided call refers its subject from now on; 0 if it does not. */
Biomatch__V1__Reason standing_suspicion(const struct service_call *call);
/* The writer's thread: stores that suspicion, if there is one. case_id is "" without a case. */
int standing_suspect(struct service_call *call, struct db_txn *txn,
		     const char *case_id) BM_MUST_CHECK;
/* The writer's thread: ends the suspicions that began up to a time. Findings stay. */
int standing_clear(struct service_call *call, struct db_txn *txn, const char *gallery,
		   const char *subject, int64_t until_ms) BM_MUST_CHECK;

/*
 * If a call has not logged its suspicion, as on a standby, these store it here (unshared.h). The
 * first runs in the transaction of the call's entry. The second is for a call that has left none.
 */
int standing_keep(struct service_call *call, struct db_txn *txn, int error) BM_MUST_CHECK;
void standing_keep_late(struct service_call *call, int error);

#endif
