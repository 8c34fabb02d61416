/* Which cameras an endpoint has, and which threshold of liveness a purpose states for them. */
#include "cameras.h"

#include <inttypes.h>
#include <string.h>

#include "base/clock.h"
#include "base/parse.h"
#include "loaded.h"

/* How closely an entry names a group; 0 if it is for others. */
static int cameras_rank(const struct policy_pad_threshold *entry, const struct estate_group *group)
{
	if ((entry->class && strcmp(entry->class, group->class) != 0) ||
	    (entry->supplier && strcmp(entry->supplier, group->supplier) != 0))
		return 0;
	return (entry->supplier ? 2 : 0) + (entry->class ? 1 : 0);
}

static void cameras_of_group(const struct estate_group *group, struct policy_cameras *out)
{
	snprintf(out->name, sizeof(out->name), "%s/%s%s%s%s%s", group->site, group->class,
		 *group->supplier ? "/" : "", group->supplier, *group->camera ? ":" : "",
		 group->camera);
	out->endpoints =
		group->count > group->n_retired ? (unsigned)(group->count - group->n_retired) : 0;
	out->judge_liveness = group->judges_liveness;
}

static void cameras_describe(const struct policy_purpose *purpose, const struct estate_group *group,
			     struct policy_cameras *out)
{
	const struct policy_pad_thresholds *all = &purpose->pad_thresholds;
	int best = 0;

	cameras_of_group(group, out);
	out->threshold = purpose->pad_threshold;
	for (size_t i = 0; i < all->n; i++) {
		const int rank = cameras_rank(&all->list[i], group);

		if (rank > best) {
			best = rank;
			out->threshold = all->list[i].threshold;
		}
	}
}

void policy_cameras_of(const struct policy *policy, const struct policy_purpose *purpose,
		       const char *peer_uri, struct policy_cameras *out)
{
	struct policy_endpoint peer = {0};
	const struct estate_group unlisted = {
		.site = peer.site, .class = peer.class, .supplier = "", .camera = ""};
	const struct estate_group *group =
		policy_endpoint_parse(peer_uri, &peer) ? NULL : estate_find(policy, &peer);

	cameras_describe(purpose, group ? group : &unlisted, out);
}

bool policy_next_cameras(const struct policy *policy, const struct policy_purpose *purpose,
			 size_t *at, struct policy_cameras *out)
{
	const int64_t now_ms = clock_wall_ms();

	while (*at < policy->n_groups) {
		const struct estate_group *group = &policy->groups[(*at)++];

		if (now_ms < group->from_ms || now_ms >= group->until_ms ||
		    !policy_is_for(purpose, group->class, group->supplier))
			continue;
		cameras_describe(purpose, group, out);
		if (out->endpoints)
			return true;
	}
	return false;
}

bool policy_has_estate(const struct policy *policy)
{
	return policy->n_groups;
}

int policy_endpoint_name(const char *peer_uri, char out[POLICY_ENDPOINT_LEN])
{
	struct policy_endpoint peer;
	const int error = policy_endpoint_parse(peer_uri, &peer);
	uint64_t number;

	if (error)
		return error;
	if (!parse_uint(peer.number, 0, UINT64_MAX, &number))
		snprintf(peer.number, sizeof(peer.number), "%" PRIu64, number);
	snprintf(out, POLICY_ENDPOINT_LEN, "%s/%s/%s", peer.site, peer.class, peer.number);
	return 0;
}

const struct policy_purpose *policy_next_learner(const struct policy *policy, const char *endpoint,
						 size_t *at, struct policy_cameras *out)
{
	struct policy_endpoint peer = {0};
	const struct estate_group unlisted = {
		.site = peer.site, .class = peer.class, .supplier = "", .camera = ""};
	const struct estate_group *group;
	char uri[2 * POLICY_ENDPOINT_LEN];

	snprintf(uri, sizeof(uri), "biomatch://%s/%s", policy->deployment, endpoint);
	if (policy_endpoint_parse(uri, &peer))
		return NULL;
	group = policy->n_groups ? estate_find(policy, &peer) : &unlisted;
	while (group && !group->judges_liveness && *at < policy->n_purposes) {
		const struct policy_purpose *purpose = &policy->purposes[(*at)++];

		if (!purpose->pad_bpcer || purpose->rehearsal ||
		    !policy_is_for(purpose, group->class, group->supplier))
			continue;
		cameras_describe(purpose, group, out);
		if (!out->threshold)
			return purpose;
	}
	return NULL;
}

unsigned policy_count_cameras(const struct policy *policy, const char *cameras)
{
	const int64_t now_ms = clock_wall_ms();
	struct policy_endpoint post = {0};
	struct policy_cameras found;
	struct estate_search search;
	unsigned n = 0;

	if (sscanf(cameras, "%63[^/]/%63[^/:]", post.site, post.class) != 2)
		return 0;
	search = estate_search(policy, post.site, post.class, 0, UINT64_MAX);
	for (const struct estate_group *group; (group = estate_next(&search));) {
		if (now_ms < group->from_ms || now_ms >= group->until_ms)
			continue;
		cameras_of_group(group, &found);
		if (!strcmp(found.name, cameras))
			n += found.endpoints;
	}
	return n;
}

bool policy_are_neighbours(const char *one, const char *other)
{
	size_t len = strcspn(one, "/");

	if (one[len])
		len += 1 + strcspn(one + len + 1, "/:");
	return !strncmp(one, other, len) && strchr("/:", other[len]);
}
