#include "recovery.h"

#include "service/core/allow.h"
#include "service/core/items.h"

#define OPEN_PREFIX    RECOVERY_CASES "/"
#define DECIDED_PREFIX RECOVERY_CASES "-decided/"

int recovery_allow(struct service_call *call, const char *gallery)
{
	return allow_operation(call, POLICY_DELETE, gallery);
}

int recovery_unseal(struct service_call *call, const char *field, ProtobufCBinaryData sealed,
		    Biomatch__V1__RecoveryHandle **out)
{
	ProtobufCMessage *message = NULL;
	const int error = call_unseal(call, RECOVERY_HANDLE, sealed,
				      &biomatch__v1__recovery_handle__descriptor, &message);

	*out = (Biomatch__V1__RecoveryHandle *)message;
	if (!error || error == BM_ENOMEM)
		return error;
	return call_fail(call, BM_EINVAL, field, "FindPseudonyms has not returned this value");
}

int recovery_read_case(const struct service_call *call, struct db_txn *txn, const char *item,
		       struct arena *arena, const Biomatch__V1__Case **out)
{
	ProtobufCMessage *message = NULL;
	int error = 0;

	if (!strncmp(item, OPEN_PREFIX, strlen(OPEN_PREFIX)) ||
	    !strncmp(item, DECIDED_PREFIX, strlen(DECIDED_PREFIX)))
		error = items_get(call->service, txn, item, &biomatch__v1__case__descriptor, arena,
				  &message);
	*out = error ? NULL : (const Biomatch__V1__Case *)message;
	return error == BM_ECORRUPT ? txn->error : error;
}
