#include "posts.h"

#include <string.h>
#include <sys/param.h>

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

bool policy_continues_post(const struct policy *policy, const struct policy_post *post)
{
	struct estate_search search =
		estate_search(policy, post->site, post->class, post->first, post->first);

	for (const struct estate_group *next; (next = estate_next(&search));) {
		if (next->from_ms <= post->until_ms && post->until_ms < next->until_ms &&
		    next->first + next->count >= post->first + post->count)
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

static bool posts_is_proxied(const struct policy *policy, const char *class)
{
	for (size_t i = 0; i < policy->n_purposes; i++) {
		const struct policy_purpose *p = &policy->purposes[i];

		if (p->proxied && policy_lists(p->classes, p->n_classes, class))
			return true;
	}
	return false;
}

uint32_t policy_count_peers(const struct policy *policy, const char *site, const char *class)
{
	const uint64_t n = estate_count_post(policy, site, class);

	if (posts_is_proxied(policy, class))
		return 1;
	return n ? (uint32_t)MIN(n, POLICY_PEERS_UNKNOWN - 1) : POLICY_PEERS_UNKNOWN;
}
