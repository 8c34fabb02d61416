/*
 * A second model: staged, compared with the first, and put in its place without a stop.
 *
 * Page: docs/operate.md
 * Tests: loopback/models_test e2e/models_test
 */
#include "service/core/feature.h"
#include "staging.h"

extern const struct rpc stage_model_rpc, drop_model_rpc, get_models_rpc, cut_over_model_rpc,
	roll_back_model_rpc;

static const struct rpc *const rpcs[] = {
	&stage_model_rpc,    &drop_model_rpc,      &get_models_rpc,
	&cut_over_model_rpc, &roll_back_model_rpc, NULL,
};

static int models_open(struct service *service)
{
	return staging_open(service, &service->staging);
}

static void models_tick(struct service *service)
{
	staging_tick(service->staging);
}

static void models_close(struct service *service)
{
	staging_close(service->staging);
}

const struct feature models_feature = {
	.rpcs = rpcs,
	.jobs = FEATURE_JOBS(&staging_walk_job),
	.open = models_open,
	.tick = models_tick,
	.drain = staging_drain,
	.close = models_close,
	.claim_answered = staging_offer_claim,
	.reference_stored = staging_put,
};
