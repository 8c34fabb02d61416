#include "recovery.h"

#include "service/core/allow.h"
#include "service/matching/standing/history.h"
#include "store/gallery/kinds.h"

#define RECOVERY_CASES "case"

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

int recovery_log_has(struct db_txn *txn, const Biomatch__V1__Receipt *receipt, bool *out)
{
	struct audit_receipt wanted = {.sequence = receipt->sequence};
	int error;

	memcpy(wanted.hash, receipt->hash.data, AUDIT_HASH_LEN);
	error = audit_continues(txn, &wanted);
	*out = !error;
	return error == BM_EAUDITOTHER || error == BM_EAUDITPRUNED ? 0 : error;
}

bool recovery_next_item(struct db_txn *txn, const uint8_t *owner, char name[ITEM_NAME_LEN])
{
	/* In the order of their names. */
	static const char *const prefixes[] = {
		BARRED_PREFIX,    RECOVERY_CASES "-decided/", BLOCKED_PREFIX,  RECOVERY_CASES "/",
		REFERRALS_PREFIX, REFUSED_AT_GATES_PREFIX,    RESERVED_PREFIX, NULL};

	for (const char *const *prefix = prefixes; *prefix; prefix++) {
		const int order = strncmp(name, *prefix, strlen(*prefix));

		if (order < 0)
			strcpy(name, *prefix);
		if (order <= 0 && (owner ? gallery_next_item_of(txn, owner, *prefix, name)
					 : items_next(txn, *prefix, name)))
			return true;
	}
	return false;
}

int recovery_read_item(const struct service_call *call, struct db_txn *txn, const char *name,
		       struct arena *arena, struct recovery_item *out)
{
	const struct kind *kind = kind_of(bytes_of_text(name));
	const bool is_case = kind && kind->message == &biomatch__v1__case__descriptor;
	ProtobufCMessage *message;
	const int error = items_get(call->service, txn, name,
				    is_case ? &biomatch__v1__case__descriptor
					    : &biomatch__v1__standing_referral__descriptor,
				    arena, &message);
	const Biomatch__V1__StandingReferral *referral = (const void *)message;
	const Biomatch__V1__Case *found = (const void *)message;

	if (error || !message)
		*out = (struct recovery_item){0};
	else if (is_case)
		*out = (struct recovery_item){found->gallery, found->subject_id,
					      case_ms(found->opened_at)};
	else
		*out = (struct recovery_item){referral->gallery, referral->subject_id,
					      case_ms(referral->since)};
	return error == BM_ECORRUPT ? txn->error : error;
}
