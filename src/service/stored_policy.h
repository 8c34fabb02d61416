/*
 * Which policy a daemon uses under two_persons.
 *
 * It is the version that the store has in force, unless this release refuses that version's
 * options. A stored text is never rewritten, because two persons approved it. So the file then
 * stands in, but only if it has the same `version`: no two approved texts of one language share a
 * name, and any other file may bring rights back that were taken away.
 *
 * Thread: main's.  Errors: BM_ECONF with a message, BM_ENOMEM, and those of reading the store.
 */
#ifndef SERVICE_STORED_POLICY_H
#define SERVICE_STORED_POLICY_H

#include "biomatch/arena.h"
#include "policy/policy.h"

struct gallery_store;
struct service;

/* Enough for the arena of stored_policy_read. */
#define STORED_POLICY_MEMORY ((size_t)16 << 20)

struct stored_policy {
	uint64_t number; /* 0 if no version is in force; the rest is then unset */
	const char *version, *text;
	bool has_scheduled; /* an approved version will replace it */
};

/* Reads the version in force into the arena. */
int stored_policy_read(struct gallery_store *store, struct arena *arena,
		       struct stored_policy *out) BM_MUST_CHECK;
/* Loads the version, or else a copy of the file if that may stand in. `file` may be NULL. */
int stored_policy_load(const struct stored_policy *stored, const struct policy *file,
		       const struct pack *pack, struct policy **out, bool *is_file,
		       char message[POLICY_MESSAGE_LEN]) BM_MUST_CHECK;

/* Copies the text of the policy in use, which the caller frees. *out is NULL if it is `known`. */
int service_copy_policy(struct service *service, const char *known, char **out) BM_MUST_CHECK;

/* Returns whether a version has come into force for which no file stands in yet, and one must. */
bool service_wants_policy_file(struct service *service);
/* Checks that the file may stand in for that version, and returns the version's number. */
int service_check_policy_file(struct service *service, const struct policy *file, uint64_t *number,
			      char message[POLICY_MESSAGE_LEN]) BM_MUST_CHECK;
/* Lets the file stand in. Returns BM_EPOLICYOVER if another version has come into force since. */
int service_use_policy_file(struct service *service, const struct policy *file, uint64_t number,
			    char message[POLICY_MESSAGE_LEN]) BM_MUST_CHECK;
/*
 * Returns whether the daemon has to stop, and says why: it began without a stored version, and its
 * file cannot stand in for the one that it has got from its peers.
 */
bool service_lacks_policy(struct service *service, char message[POLICY_MESSAGE_LEN]);

#endif
