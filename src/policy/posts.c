#include "posts.h"

#include <string.h>

#include "loaded.h"

#define POSTS_DECISIONS                                                                            \
	(1u << POLICY_VERIFY | 1u << POLICY_COMPARE | 1u << POLICY_VERIFY_DOCUMENT |               \
	 1u << POLICY_IDENTIFY | 1u << POLICY_ENROL | 1u << POLICY_WALK)

/* A group serves travellers if people wait for its decisions, unless it also runs the service. */
static bool posts_serve(const struct policy *policy, const struct estate_group *group)
{
	uint32_t urgent = 0, bulk = 0;

	for (size_t i = 0; i < policy->n_purposes; i++) {
		const struct policy_purpose *p = &policy->purposes[i];

		if (p->rehearsal || !policy_is_for(p, group->class, group->supplier))
			continue;
		if (p->priority == BATCH_BULK)
			bulk |= p->operations;
		else
			urgent |= p->operations;
	}
	return urgent & POSTS_DECISIONS && !(bulk & 1u << POLICY_ADMIN);
}

bool policy_next_post(const struct policy *policy, int64_t now_ms, size_t *at,
		      struct policy_post *out)
{
	while (*at < policy->n_groups) {
		const struct estate_group *group = &policy->groups[(*at)++];

		if (now_ms < group->from_ms || now_ms >= group->until_ms)
			continue;
		*out = (struct policy_post){.site = group->site,
					    .class = group->class,
					    .first = group->first,
					    .count = group->count,
					    .retired = group->retired,
					    .n_retired = group->n_retired,
					    .duty = POLICY_OFFICE};
		if (posts_serve(policy, group))
			out->duty = hours_duty(&policy->opening, group->site, group->class, now_ms);
		return true;
	}
	return false;
}

bool policy_serves_travellers(const struct policy *policy, const char *peer_uri)
{
	const struct estate_group *group;
	struct policy_endpoint peer;

	if (policy_endpoint_parse(peer_uri, &peer) ||
	    strcmp(peer.deployment, policy->deployment) != 0)
		return false;
	group = estate_find(policy, &peer);
	return group && posts_serve(policy, group);
}
