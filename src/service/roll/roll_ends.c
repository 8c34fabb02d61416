/* The ends of the endpoints' certificates, and of the estate's groups. */
#include <inttypes.h>

#include "policy/members.h"
#include "roll_state.h"
#include "watch/alerts/ends.h"

struct roll_ending {
	const struct policy *policy;
	struct ends *list;
};

/*
 * A renewal helps a gate only once the gate has it. Others, such as a timer, may not connect for
 * months, so the CA's record is believed.
 */
static void roll_add_holder(void *ctx, const struct sightings_holder *holder)
{
	const struct roll_ending *ending = ctx;
	const bool serves = policy_serves_travellers(ending->policy, holder->uri);
	const bool is_shown = holder->shown.until_ms >
			      (serves || holder->is_connected ? 0 : holder->issued.until_ms);
	const struct sighted *cert = is_shown ? &holder->shown : &holder->issued;
	struct policy_endpoint endpoint;

	/* A daemon of 1.4.0 reports no lifetime, and warns of its own endpoints. */
	if (!cert->lifetime_ms || policy_endpoint_parse(holder->uri, &endpoint) ||
	    (policy_has_estate(ending->policy) && policy_why_unlisted(ending->policy, holder->uri)))
		return;
	ends_add(ending->list,
		 &(struct ends_thing){.what = cert->is_personal ? ENDS_PERSON : ENDS_ENDPOINT,
				      .group = endpoint.class,
				      .name = holder->uri,
				      .ends_ms = cert->until_ms,
				      .lifetime_ms = cert->lifetime_ms,
				      .stops_travellers = serves && holder->is_connected});
}

/* Returns whether another group takes over all numbers of a post on the day of its end. */
static bool roll_is_continued(const struct policy *policy, const struct policy_post *post)
{
	struct policy_post next;

	for (size_t at = 0; policy_next_post(policy, post->until_ms, &at, &next);) {
		if (!strcmp(next.site, post->site) && !strcmp(next.class, post->class) &&
		    next.first <= post->first &&
		    next.first + next.count >= post->first + post->count)
			return true;
	}
	return false;
}

static void roll_add_posts(const struct policy *policy, struct ends *list)
{
	char name[ENDS_NAME_MAX];
	struct policy_post post;

	for (size_t at = 0; policy_next_post(policy, list->now_ms, &at, &post);) {
		if (post.until_ms == INT64_MAX || roll_is_continued(policy, &post))
			continue;
		snprintf(name, sizeof(name), "%s/%s %" PRIu64 "-%" PRIu64, post.site, post.class,
			 post.first, post.first + post.count - 1);
		ends_add(list, &(struct ends_thing){.what = ENDS_ESTATE,
						    .group = post.class,
						    .name = name,
						    .ends_ms = post.until_ms});
	}
}

void roll_list_ends(struct service *service, struct ends *list)
{
	struct policy_ref *ref = service_ref_policy(service);
	struct roll_ending ending = {ref->policy, list};

	issued_refresh(service);
	sightings_each(service->roll->sightings, roll_add_holder, &ending);
	roll_add_posts(ref->policy, list);
	policy_unref(ref);
}
