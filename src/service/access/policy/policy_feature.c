/*
 * The policy in force: reloads, and versions that two persons approve.
 *
 * Page: docs/operate.md
 * Tests: e2e/policy_test e2e/reload_test e2e/slips_test e2e/stored_policy_test
 */
#include "service/core/feature.h"
#include "versions.h"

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

const struct feature policy_feature = {
	.rpcs = rpcs,
	.jobs = FEATURE_JOBS(&first_policy_job, &policy_entry_job),
	.open = versions_open,
	.listening = versions_listening,
	.tick = versions_tick,
	.close = versions_close,
};
