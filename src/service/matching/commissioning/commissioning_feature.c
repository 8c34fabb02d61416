/*
 * Commissioning: each endpoint gets a liveness threshold from the scores of its own recent people.
 * Only an operator's call changes a threshold.
 *
 * Page: docs/border.md#commission-the-cameras
 * Tests: unit/service/commissioning_test e2e/commissioning_test
 */
#include "base/log.h"
#include "honest.h"
#include "summary.h"
#include "watch/metrics/scrape.h"

extern const struct rpc measure_liveness_rpc, accept_liveness_rpc, withdraw_liveness_rpc;

static const struct rpc *const rpcs[] = {&measure_liveness_rpc, &accept_liveness_rpc,
					 &withdraw_liveness_rpc, NULL};

#define COMMISSIONING_MEMORY ((size_t)128 << 20)

static int commissioning_write_overview(const struct overview *overview, struct scrape *out)
{
	struct summary *line;
	size_t n;
	const int error = summary_make(overview, &line, &n);

	if (error)
		return error;
	for (; line; line = line->next) {
		const char *purpose = line->row.purpose, *cameras = line->row.cameras;

		/* Without an estate, the number of endpoints is not known. */
		metric_liveness_uncommissioned(out, purpose, cameras,
					       line->row.endpoints ? line->row.uncommissioned
								   : line->row.uncommissioned > 0);
		if (line->referring_more)
			metric_liveness_drift(out, purpose, cameras, "more", 1);
		if (line->referring_fewer)
			metric_liveness_drift(out, purpose, cameras, "fewer", 1);
	}
	for (size_t i = 0; i < overview->n; i++) {
		if (overview->endpoints[i].row.is_dim)
			metric_liveness_dim(out, overview->endpoints[i].row.endpoint, 1);
	}
	return 0;
}

static void commissioning_write_metrics(struct service *service, struct scrape *out)
{
	struct policy_ref *policy = service_ref_policy(service);
	struct arena arena;
	struct overview overview = {.from = {.service = service,
					     .policy = policy->policy,
					     .pack = service_pack(service),
					     .arena = &arena},
				    .only = ""};
	int error;

	arena_init(&arena, COMMISSIONING_MEMORY);
	error = overview_load(&overview) ?: commissioning_write_overview(&overview, out);
	if (error)
		log_error("thresholds_not_listed", "reason=%s", bm_error_reason(error));
	arena_deinit(&arena);
	policy_unref(policy);
}

const struct feature commissioning_feature = {
	.rpcs = rpcs,
	.jobs = FEATURE_JOBS(&scores_job),
	.open = scores_open,
	.drain = scores_drain,
	.close = scores_close,
	.call_ends = honest_note_call,
	.case_decided = honest_note_case,
	.write_metrics = commissioning_write_metrics,
};
