#include "posts.h"

#include <string.h>
#include <sys/param.h>

#include "base/parse.h"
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

static bool posts_is_proxied(const struct policy *policy, const char *class)
{
	for (size_t i = 0; i < policy->n_purposes; i++) {
		const struct policy_purpose *p = &policy->purposes[i];

		if (p->proxied && policy_lists(p->classes, p->n_classes, class))
			return true;
	}
	return false;
}

static uint32_t posts_count_listed(const struct policy *policy, const struct policy_endpoint *peer)
{
	uint64_t number, n = 0;
	bool serves = false;

	if (parse_uint(peer->number, 1, UINT64_MAX, &number))
		return 0;
	for (size_t i = 0; i < policy->n_groups; i++) {
		const struct estate_group *group = &policy->groups[i];

		if (strcmp(group->site, peer->site) != 0 || strcmp(group->class, peer->class) != 0)
			continue;
		n += group->count - MIN(group->n_retired, group->count - 1);
		serves = serves || (estate_lists(group, number) && estate_serves(policy, group));
	}
	return serves ? (uint32_t)MIN(n, POLICY_PEERS_UNKNOWN - 1) : 0;
}

uint32_t policy_count_peers(const struct policy *policy, const struct policy_endpoint *peer)
{
	const struct estate_group any = {.class = peer->class, .supplier = ""};
	uint32_t n;

	if (strcmp(peer->deployment, policy->deployment) != 0)
		return 0;
	if (policy->n_groups)
		n = posts_count_listed(policy, peer);
	else
		n = estate_serves(policy, &any) ? POLICY_PEERS_UNKNOWN : 0;
	return n && posts_is_proxied(policy, peer->class) ? 1 : n;
}
