/*
 * Asks the policy for a call's rights, and says what is missing.
 *
 * Thread: the call's owner.  Errors: those of policy_decide, counted and logged as denials.
 */
#ifndef SERVICE_CORE_ALLOW_H
#define SERVICE_CORE_ALLOW_H

#include "call.h"

/* Denies the call unless its purpose allows the operation. The gallery may be NULL. */
int allow_operation(struct service_call *call, enum policy_operation operation,
		    const char *gallery) BM_MUST_CHECK;

#endif
