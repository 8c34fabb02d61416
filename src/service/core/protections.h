/*
 * Protections: items that keep somebody out, such as a standing referral or a revocation list. Each
 * change of one leaves an entry "protection" in the audit log. The entry has the change itself,
 * sealed and without any subject id, so that recovery can repeat it and no caller can invent one.
 *
 * items_put leaves the entry for the kinds that are about nobody. The writers of the other kinds
 * know the ids, and call protections_leave.
 *
 * Thread: the writer for the functions with a transaction, else any.
 * Errors: those of the store and of keys.  Owns: nothing.
 */
#ifndef SERVICE_CORE_PROTECTIONS_H
#define SERVICE_CORE_PROTECTIONS_H

#include "call.h"

#define PROTECTION_PEOPLE 2

struct protection_kind {
	const char *prefix, *name;
	size_t n_people;
	bool ends_by_itself; /* the daemon removes such an item once it is needless */
};
/* Returns NULL if the item is no protection. */
const struct protection_kind *protections_kind(const char *item);

struct protection_people {
	const char *gallery, *ids[PROTECTION_PEOPLE];
};
/*
 * Writes the audit entry of a change, before the change is made. Empty content means a removal. The
 * content must hold no subject id.
 */
int protections_leave(const struct service *service, struct db_txn *txn, const char *item,
		      struct protection_people people, struct bytes content) BM_MUST_CHECK;
/* The same for a message, or with NULL for a removal. */
int protections_leave_message(const struct service *service, struct db_txn *txn, const char *item,
			      struct protection_people people,
			      const ProtobufCMessage *message) BM_MUST_CHECK;
/* Appends an entry that has its people and its `replay` already. */
int protections_append(const struct service *service, struct db_txn *txn, const char *gallery,
		       const Biomatch__V1__ProtectionChange *change,
		       Biomatch__V1__AuditEntry entry) BM_MUST_CHECK;
/* Reads an entry's change. Returns BM_ETEMPLATE unless it was sealed here for that entry. */
int protections_unseal(const struct service *service, const Biomatch__V1__AuditEntry *entry,
		       struct arena *arena, Biomatch__V1__ProtectionChange **out) BM_MUST_CHECK;
/* Returns the checksum of an item as a ProtectionChange has it; 0 if it is missing or damaged. */
int protections_checksum(const struct service *service, struct db_txn *txn, const char *item,
			 uint64_t *out) BM_MUST_CHECK;

#endif
