/*
 * Revocation lists in the store, so that they reach every node and outlast their files.
 *
 * Page: docs/operate.md
 * Tests: e2e/revocation_test e2e/revocation_shared_test
 */
#include "service/core/feature.h"
#include "stored_lists.h"

extern const struct rpc get_revocations_rpc, offer_revocations_rpc;
extern const struct job offer_lists_job;

static const struct rpc *const rpcs[] = {&get_revocations_rpc, &offer_revocations_rpc, NULL};

static void revocations_tick(struct service *service)
{
	/* After a failure, the next tick tries again. */
	(void)!stored_lists_load(service);
}

const struct feature revocations_feature = {
	.rpcs = rpcs,
	.jobs = FEATURE_JOBS(&stored_lists_job, &offer_lists_job),
	.open = stored_lists_load,
	.tick = revocations_tick,
};
