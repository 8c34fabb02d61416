/*
 * Versions of the policy, where two persons decide about it: as the store has them, and which one
 * is in force.
 */
#ifndef SERVICE_POLICY_VERSIONS_H
#define SERVICE_POLICY_VERSIONS_H

#include "biomatch/v1/policy_service.pb-c.h"
#include "service/core/call.h"
#include "service/stored_policy.h"

/* From an approval to the moment when every daemon changes: all have heard of it by then. */
#define VERSIONS_LEAD_MS 2000

int versions_open(struct service *service) BM_MUST_CHECK;
void versions_close(struct service *service);
/* Stores the first version before the daemon is ready, if it may write by then. */
void versions_listening(struct service *service);
/* Makes ready what comes into force next; on the thread of service_tick alone. */
void versions_tick(struct service *service);
/* These store the first version, and enter in the audit log when a version has come into force. */
extern const struct job first_policy_job, policy_entry_job;

/* The history as it is stored, oldest first; empty where there is none yet. */
int versions_read(const struct gallery_store *store, struct db_txn *txn, struct arena *arena,
		  Biomatch__V1__ListPoliciesResponse **out) BM_MUST_CHECK;
/* Text and difference of a version. BM_EPOLICYUNKNOWN. */
int versions_read_text(const struct gallery_store *store, struct db_txn *txn, struct arena *arena,
		       uint64_t number, Biomatch__V1__GetPolicyResponse **out) BM_MUST_CHECK;
/* The writer's thread: stores the history, or a new version's text. */
int versions_write(const struct service *service, struct db_txn *txn,
		   const Biomatch__V1__ListPoliciesResponse *history) BM_MUST_CHECK;
int versions_write_text(const struct service *service, struct db_txn *txn, uint64_t number,
			const Biomatch__V1__GetPolicyResponse *text) BM_MUST_CHECK;
/* Removes the oldest version of a history, one that was never approved first. */
int versions_drop_one(const struct service *service, struct db_txn *txn,
		      Biomatch__V1__ListPoliciesResponse *history) BM_MUST_CHECK;

/* NULL where there is none of the number, or none approved. */
Biomatch__V1__PolicyVersion *versions_find(const Biomatch__V1__ListPoliciesResponse *history,
					   uint64_t number);
Biomatch__V1__PolicyVersion *
versions_last_approved(const Biomatch__V1__ListPoliciesResponse *history);
/* Where a version stands now. */
Biomatch__V1__PolicyState versions_state(const Biomatch__V1__ListPoliciesResponse *history,
					 const Biomatch__V1__PolicyVersion *version,
					 int64_t now_ms);

/* Returns whether this policy is a file that stands in for its version. */
bool versions_is_file(const struct service *service, const struct policy_ref *ref);
/* Returns whether the loader refuses the options of a stored text, with any pack. */
bool stored_policy_has_other_language(const char *text);

#endif
