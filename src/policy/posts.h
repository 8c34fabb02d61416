/*
 * Posts: the groups of the estate that are in service, and when they have to be connected.
 *
 * Thread: any.
 * Errors: none.
 * Owns: nothing; texts and lists belong to the policy.
 */
#ifndef POLICY_POSTS_H
#define POLICY_POSTS_H

#include "policy.h"

enum policy_duty {
	POLICY_OPEN,      /* it serves travellers, and has to be connected now */
	POLICY_CLOSED,    /* outside its hours */
	POLICY_IRREGULAR, /* it opens on demand */
	POLICY_OFFICE,    /* it serves no travellers */
};

struct policy_post {
	const char *site, *class;
	uint64_t first, count; /* of its numbers, the retired ones included */
	const uint64_t *retired;
	size_t n_retired;
	int64_t until_ms; /* INT64_MAX if it does not end */
	bool any_site;    /* its endpoints may name any site of the estate */
	enum policy_duty duty;
};

/* Walks the posts at a time. *at begins at 0. A site and class may have several. */
bool policy_next_post(const struct policy *policy, int64_t now_ms, size_t *at,
		      struct policy_post *out);
/* Returns whether another group takes over all numbers of a post on the day of its end. */
bool policy_continues_post(const struct policy *policy, const struct policy_post *post);
/* Returns whether the estate lists the endpoint, and it serves travellers. */
bool policy_serves_travellers(const struct policy *policy, const char *peer_uri);
/*
 * Returns whether a class is that of administrators, or gets decisions only as bulk work.
 * A class without purposes is no office, because a mistake may have taken them away.
 */
bool policy_is_office(const struct policy *policy, const char *class);
/*
 * Returns how many endpoints of a site and class can be told apart, on whichever days. That is 1
 * behind a proxy, and POLICY_PEERS_UNKNOWN if the estate lists none.
 */
#define POLICY_PEERS_UNKNOWN UINT32_MAX
uint32_t policy_count_peers(const struct policy *policy, const char *site, const char *class);
/* Returns the longest time that a traveller should wait for an officer. */
uint64_t policy_max_wait_ms(const struct policy *policy);
/* Returns false if the policy does not state the sites' time zone. */
bool policy_utc_offset(const struct policy *policy, int *minutes);

#endif
