#include "posts.h"

#include <string.h>

#include "loaded.h"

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
					    .until_ms = group->until_ms,
					    .any_site = group->any_site,
					    .duty = POLICY_OFFICE};
		if (estate_serves(policy, group))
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
	return group && estate_serves(policy, group);
}
