/* How a referred call opens a case, or joins the case of the same attempt. */
#ifndef SERVICE_CASES_OPENING_H
#define SERVICE_CASES_OPENING_H

#include "cases.h"

/* The hook call_refers. If the purpose wants such a case, it is written with the audit entry. */
int opening_refer(struct service_call *call, const struct referral *referral) BM_MUST_CHECK;
/* Makes the id of a case that is erased at this time. */
int opening_make_id(int64_t erase_ms, char out[CASE_ID_LEN + 1]) BM_MUST_CHECK;

#endif
