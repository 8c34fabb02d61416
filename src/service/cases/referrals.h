/*
 * Standing referrals: findings that send a subject to an officer at every gate, for a time.
 *
 * Each is an item "referral/END-RANDOM" of its subject, so it can outlive its case. The name has
 * the end, so a gate's decision decrypts nothing, and the first in order is the first to be erased.
 */
#ifndef SERVICE_CASES_REFERRALS_H
#define SERVICE_CASES_REFERRALS_H

#include "cases.h"

/* The hook subject_referred. */
int referrals_check(struct service_call *call, struct db_txn *txn, const char *gallery,
		    const char *subject) BM_MUST_CHECK;
/* Sets message->referral. */
int referrals_show(struct service_call *call, struct db_txn *txn,
		   Biomatch__V1__Case *message) BM_MUST_CHECK;
/* The writer's thread: refers the subject of a decided case from now on, or ends that. */
int referrals_begin(struct service_call *call, struct db_txn *txn,
		    const Biomatch__V1__Case *decided, int64_t for_ms) BM_MUST_CHECK;
int referrals_end(struct service_call *call, struct db_txn *txn,
		  const Biomatch__V1__Case *decided) BM_MUST_CHECK;

/* Erases the referrals that have ended. */
extern const struct job old_referrals_job;

#endif
