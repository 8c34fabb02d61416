/*
 * Members: the single endpoints that the estate lists, for today or for a later day.
 *
 * Thread: any.  Errors: none.  Owns: nothing; texts belong to the policy.
 */
#ifndef POLICY_MEMBERS_H
#define POLICY_MEMBERS_H

#include "policy.h"

#define POLICY_URI_LEN 256

struct policy_member {
	char uri[POLICY_URI_LEN];
	const char *site, *class;
	uint64_t number;
	bool serves_travellers;
	size_t group;
};

/* Steps to the next member. The walk begins with all zeros, and meets each name once. */
bool policy_next_member(const struct policy *policy, struct policy_member *member);
/* Returns false for a name that the walk does not meet, unless its group has any_site. */
bool policy_find_member(const struct policy *policy, const char *uri, struct policy_member *out);
/* Returns why the service refuses this name today, or NULL if it accepts the name. */
const char *policy_why_unlisted(const struct policy *policy, const char *uri);
/* Finds the first name that has the operation admin. Without an estate, its site is head-office. */
bool policy_find_administrator(const struct policy *policy, char out[POLICY_URI_LEN]);

/*
 * Returns whether every call of a purpose needs an authenticated person. If the purpose also has
 * desk work, only that does: machines may share such a purpose with officers.
 */
bool policy_is_personal(const struct policy_purpose *purpose);

#endif
