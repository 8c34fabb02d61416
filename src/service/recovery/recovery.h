/* What the calls of RecoveryService share. */
#ifndef SERVICE_RECOVERY_RECOVERY_H
#define SERVICE_RECOVERY_RECOVERY_H

#include "biomatch/v1/case_service.pb-c.h"
#include "biomatch/v1/recovery_service.pb-c.h"
#include "service/core/call.h"

/* The context under which handles and page tokens are sealed. */
#define RECOVERY_HANDLE "recovery handle"
/* The names of all items of cases begin with this. */
#define RECOVERY_CASES "case"

/* After call_allow: asks whether the purpose may also delete, in this gallery unless it is NULL. */
int recovery_allow(struct service_call *call, const char *gallery) BM_MUST_CHECK;
int recovery_unseal(struct service_call *call, const char *field, ProtobufCBinaryData sealed,
		    Biomatch__V1__RecoveryHandle **out) BM_MUST_CHECK;
/* Reads an item into the arena. *out is NULL if it is not the case itself, or is damaged. */
int recovery_read_case(const struct service_call *call, struct db_txn *txn, const char *item,
		       struct arena *arena, const Biomatch__V1__Case **out) BM_MUST_CHECK;

#endif
