/*
 * Error rates in operation: every verification is counted, and compared with strangers.
 *
 * Page: docs/accuracy.md
 * Tests: loopback/rates_test e2e/report_test
 */
#include <stdlib.h>

#include "base/clock.h"
#include "groups.h"
#include "live_fmr.h"
#include "rate_counts.h"
#include "service/core/feature.h"
#include "watch/metrics/metrics.h"

extern const struct rpc get_error_rates_rpc;

static const struct rpc *const rpcs[] = {
	&get_error_rates_rpc,
	NULL,
};

static int rates_open(struct service *service)
{
	int error = ledger_open(service) ?: rate_counts_open(service, &service->rate_counts);

	if (error)
		return error;
	service->live_people = live_people_new();
	return service->live_people ? groups_open(&service->groups) : BM_ENOMEM;
}

static void rates_close(struct service *service)
{
	groups_close(service->groups);
	free(service->live_people);
	rate_counts_close(service->rate_counts);
	ledger_close(service);
}

static void rates_meet_strangers(struct service_call *call, struct gallery_snapshot *snapshot,
				 const struct claim *claim)
{
	const int64_t began_ns = clock_monotonic_ns();

	rate_sample_meet(snapshot, claim, call->sample);
	groups_compare(call, snapshot, claim, call->sample);
	live_choose(call, claim);
	metrics_observe(call->service->options.metrics, METRICS_STAGE_TIME,
			(const char *[]){"strangers"}, clock_monotonic_ns() - began_ns);
}

static void rates_claim_answered(struct service_call *call, struct gallery_snapshot *snapshot,
				 const struct claim *claim)
{
	if (!call->sample)
		return;
	if (snapshot)
		rates_meet_strangers(call, snapshot, claim);
	live_count(call, claim);
	rate_counts_count(call, call->sample);
	groups_note(call, call->sample);
}

const struct feature rates_feature = {
	.rpcs = rpcs,
	.jobs = FEATURE_JOBS(&rate_counts_job),
	.open = rates_open,
	.close = rates_close,
	.claim_answered = rates_claim_answered,
};
