/*
 * Suspicions that only this daemon has (store/gallery/suspicions.h). They refer their subjects
 * here, until a job has made standing referrals of them. A standby offers them to its leader.
 */
#ifndef SERVICE_STANDING_UNSHARED_H
#define SERVICE_STANDING_UNSHARED_H

#include "biomatch/v1/case_service.pb-c.h"
#include "service/core/call.h"
#include "store/gallery/suspicions.h"

/* The most that one transaction or call hands on. */
#define UNSHARED_AT_ONCE 64

/* Returns BM_EEARLIER if one refers the subject, in any gallery with the same standing. */
int unshared_check(struct service_call *call, struct db_txn *txn, const char *gallery,
		   const char *subject) BM_MUST_CHECK;
/* A stored suspicion has no room for its endpoint's name, so it has this checksum. */
void unshared_sum_endpoint(const char *endpoint, uint8_t out[SUSPICION_SUM_LEN]);
/* Returns whether a referral began at an endpoint, by its name or by that checksum. */
bool unshared_is_from(const Biomatch__V1__StandingReferral *referral, const char *endpoint);
/* Returns whether this store has a suspicion that covers the same person and endpoint. */
bool unshared_has(struct db_txn *txn, const struct suspicion *suspicion);
/* Has the writer store a suspicion, and does not wait. */
void unshared_submit(const struct service_call *call, const struct suspicion *suspicion);
/* Returns whether a suspicion has ended, is a referral already, or is about nobody on file. */
bool unshared_is_needless(const struct service *service, struct db_txn *txn,
			  const struct suspicion *suspicion);
/* In a shared job: makes a referral of a suspicion, unless it is needless. */
int unshared_refer(const struct service *service, struct db_txn *txn,
		   const struct suspicion *suspicion) BM_MUST_CHECK;

extern const struct job suspicions_job;

#endif
