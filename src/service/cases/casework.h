/* Shared parts of the RPCs about one case. */
#ifndef SERVICE_CASES_CASEWORK_H
#define SERVICE_CASES_CASEWORK_H

#include "cases.h"

/* The prepare stage: asks policy, and checks the ids of case and request. */
int case_prepare(struct service_call *call);
/* Reads the call's case. The purpose must allow the case's gallery, which only the store knows. */
int case_find(struct service_call *call, struct db_txn *txn,
	      Biomatch__V1__Case **out) BM_MUST_CHECK;
/*
 * Returns whether the caller may see the pictures of the call: they have claimed or decided the
 * case.
 */
bool case_shows_image(const struct service_call *call, const Biomatch__V1__Case *message);

#endif
