/*
 * Enrol with can_resend, at a daemon that is cut off: it compares, and stores nothing.
 * docs/integrate.md#keep-enrolments-in-an-outage.
 */
#ifndef SERVICE_REGISTER_RESEND_H
#define SERVICE_REGISTER_RESEND_H

#include "service/core/call.h"

/* Returns whether an Enrol is such a call. */
bool resend_applies(const struct service_call *call);
/* After policy has allowed an Enrol: checks its can_resend, and may send the caller elsewhere. */
int resend_prepare(struct service_call *call) BM_MUST_CHECK;
/* In place of admission_apply, with the same argument and result. */
int resend_apply(struct service_call *call, struct db_txn *txn, int finding) BM_MUST_CHECK;
/* After the comparison: drops a case that it has prepared. */
void resend_forgo_case(struct outcome *outcome);

#endif
