#include "members.h"

#include <inttypes.h>
#include <string.h>
#include <sys/param.h>

#include "base/clock.h"
#include "base/parse.h"
#include "loaded.h"

static bool members_in_range(const struct estate_group *group, uint64_t number)
{
	return number >= group->first && number - group->first < group->count;
}

static bool members_has(const struct estate_group *group, uint64_t number)
{
	return estate_lists(group, number) && clock_latest_ms() < group->until_ms;
}

/* A later group may reuse the numbers of an earlier one. Returns n_groups if no group has it. */
static size_t members_first_group(const struct policy *policy, const char *site, const char *class,
				  uint64_t number)
{
	struct estate_search search = estate_search(policy, site, class, number, number);
	size_t first = policy->n_groups;

	for (const struct estate_group *group; (group = estate_next(&search));) {
		if (members_has(group, number))
			first = MIN(first, (size_t)(group - policy->groups));
	}
	return first;
}

/* Completes a member from its group and number. */
static void members_describe(const struct policy *policy, const char *site,
			     struct policy_member *member)
{
	const struct estate_group *group = &policy->groups[member->group];

	member->site = site;
	member->class = group->class;
	member->serves_travellers = estate_serves(policy, group);
	snprintf(member->uri, sizeof(member->uri), "biomatch://%s/%s/%s/%" PRIu64,
		 policy->deployment, site, group->class, member->number);
}

bool policy_next_member(const struct policy *policy, struct policy_member *member)
{
	while (member->group < policy->n_groups) {
		const struct estate_group *group = &policy->groups[member->group];

		member->number = MAX(member->number + 1, group->first);
		if (!members_in_range(group, member->number)) {
			member->group++;
			member->number = 0;
		} else if (members_first_group(policy, group->site, group->class, member->number) ==
			   member->group) {
			members_describe(policy, group->site, member);
			return true;
		}
	}
	return false;
}

bool policy_find_member(const struct policy *policy, const char *uri, struct policy_member *out)
{
	struct policy_endpoint peer;

	if (policy_endpoint_parse(uri, &peer) ||
	    parse_uint(peer.number, 1, UINT64_MAX, &out->number))
		return false;
	out->group =
		members_first_group(policy, estate_home(policy, &peer), peer.class, out->number);
	if (out->group == policy->n_groups)
		return false;
	members_describe(policy, estate_own_site(policy, peer.site) ?: "", out);
	return !strcmp(out->uri, uri);
}

/* Counts how many of class and number agree with the groups of a site, in this order. */
static unsigned members_agreement(const struct policy *policy, const char *site,
				  const struct policy_endpoint *peer)
{
	struct estate_search search;
	uint64_t number;

	if (!estate_count_post(policy, site, peer->class))
		return 0;
	if (parse_uint(peer->number, 1, UINT64_MAX, &number))
		return 1;
	search = estate_search(policy, site, peer->class, number, number);
	return estate_next(&search) ? 2 : 1;
}

const char *policy_why_unlisted(const struct policy *policy, const char *uri)
{
	static const char *const reasons[] = {
		"the estate does not list this site",
		"the estate does not list this class at this site",
		"the estate does not list this number",
		"the estate lists it as retired, or for other days",
	};
	struct policy_endpoint peer;
	unsigned here, anywhere;

	if (policy_endpoint_parse(uri, &peer))
		return "the name is not biomatch://DEPLOYMENT/SITE/CLASS/NUMBER";
	if (strcmp(peer.deployment, policy->deployment) != 0)
		return "the policy is for another deployment";
	if (!policy->n_groups || estate_find(policy, &peer))
		return NULL;
	if (!estate_own_site(policy, peer.site))
		return reasons[0];
	here = members_agreement(policy, peer.site, &peer);
	anywhere = members_agreement(policy, ESTATE_ANY_SITE, &peer);
	return reasons[1 + MAX(here, anywhere)];
}

static bool members_try_office(const struct policy *policy, const char *class,
			       char out[POLICY_URI_LEN])
{
	snprintf(out, POLICY_URI_LEN, "biomatch://%s/head-office/%s/1", policy->deployment, class);
	return policy_lets(policy, out, POLICY_ADMIN);
}

bool policy_find_administrator(const struct policy *policy, char out[POLICY_URI_LEN])
{
	struct policy_member member = {0};

	if (members_try_office(policy, "admin", out))
		return true;
	while (policy_next_member(policy, &member)) {
		memcpy(out, member.uri, POLICY_URI_LEN);
		if (policy_lets(policy, out, POLICY_ADMIN))
			return true;
	}
	for (size_t i = 0; i < policy->n_purposes; i++) {
		if (members_try_office(policy, policy->purposes[i].classes[0], out))
			return true;
	}
	return false;
}
