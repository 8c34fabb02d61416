/* What the calls of RecoveryService share. */
#ifndef SERVICE_RECOVERY_RECOVERY_H
#define SERVICE_RECOVERY_RECOVERY_H

#include "biomatch/v1/case_service.pb-c.h"
#include "biomatch/v1/recovery_service.pb-c.h"
#include "service/core/call.h"
#include "service/matching/standing/referrals.h"

/* The context under which handles and page tokens are sealed. */
#define RECOVERY_HANDLE "recovery handle"
/* A walk through the items that have an id begins with this name. */
#define RECOVERY_FIRST_ITEM BARRED_PREFIX

/* After call_allow: asks whether the purpose may also delete, in this gallery unless it is NULL. */
int recovery_allow(struct service_call *call, const char *gallery) BM_MUST_CHECK;
int recovery_unseal(struct service_call *call, const char *field, ProtobufCBinaryData sealed,
		    Biomatch__V1__RecoveryHandle **out) BM_MUST_CHECK;
/* Finds out whether the log has an entry. The receipt has a number and a whole hash. */
int recovery_log_has(struct db_txn *txn, const Biomatch__V1__Receipt *receipt,
		     bool *out) BM_MUST_CHECK;

/* A case or a referral, which has the id of somebody who may not be enrolled. */
struct recovery_item {
	char *gallery, *subject; /* NULL if the item is damaged */
	int64_t made_ms;
};
/* Replaces a name by that of an owner's next such item, or with NULL of anybody's. */
bool recovery_next_item(struct db_txn *txn, const uint8_t *owner, char name[ITEM_NAME_LEN]);
int recovery_read_item(const struct service_call *call, struct db_txn *txn, const char *name,
		       struct arena *arena, struct recovery_item *out) BM_MUST_CHECK;

#endif
