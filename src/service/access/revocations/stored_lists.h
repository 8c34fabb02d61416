/*
 * Keeps the store and options.crls in step. A list is stored in one transaction, as the items
 * "crl/ID/0", "crl/ID/1" and so on. It is removed in the transaction that stores its replacement.
 */
#ifndef SERVICE_REVOCATIONS_STORED_LISTS_H
#define SERVICE_REVOCATIONS_STORED_LISTS_H

#include "base/crls.h"
#include "service/core/state.h"

#define STORED_LISTS_PART ((size_t)1 << 20)

/* Puts the stored lists in force that this daemon has not seen yet. */
int stored_lists_load(struct service *service) BM_MUST_CHECK;
/* As crls_next_shared, among the lists that the store lacks. */
bool stored_lists_next_missing(const struct service *service, struct db_txn *txn,
			       struct crl_id *id);

extern const struct job stored_lists_job;

#endif
