/*
 * The policy in force: reloads, and versions that two persons approve.
 *
 * Page: docs/operate.md
 * Tests: e2e/policy_test e2e/reload_test e2e/slips_test e2e/start_test e2e/stored_policy_test
 */
#include <stdlib.h>

#include "policy/review.h"
#include "service/core/feature.h"
#include "versions.h"
#include "watch/metrics/scrape.h"

extern const struct rpc propose_policy_rpc, approve_policy_rpc, get_policy_rpc, list_policies_rpc,
	reload_rpc, preview_reload_rpc;

static const struct rpc *const rpcs[] = {
	&propose_policy_rpc,
	&approve_policy_rpc,
	&get_policy_rpc,
	&list_policies_rpc,
	&reload_rpc,
	&preview_reload_rpc,
	NULL,
};

/* The review is made anew, because galleries are created and deleted while the policy stays. */
static void policy_write_metrics(struct service *service, struct scrape *out)
{
	struct policy_ref *ref = service_ref_policy(service);
	struct policy_review review = {0};

	if (atomic_load(&ref->is_confirmed) ||
	    !service_review_under(service->options.store, ref->policy, NULL, &review))
		metric_policy_doubts(out, (double)review.doubts);
	free(review.text);
	metric_policy_unapproved(out, versions_is_file(service, ref));
	policy_unref(ref);
}

const struct feature policy_feature = {
	.rpcs = rpcs,
	.jobs = FEATURE_JOBS(&first_policy_job, &policy_entry_job),
	.open = versions_open,
	.listening = versions_listening,
	.tick = versions_tick,
	.close = versions_close,
	.write_metrics = policy_write_metrics,
};
