/*
 * Commissioning: each endpoint gets a liveness threshold from the scores of its own recent people.
 * Only an operator's call changes a threshold.
 *
 * Page: docs/border.md#commission-the-cameras
 * Tests: unit/service/commissioning_test e2e/commissioning_test
 */
#include "honest.h"
#include "summary.h"

extern const struct rpc measure_liveness_rpc, accept_liveness_rpc, withdraw_liveness_rpc;

static const struct rpc *const rpcs[] = {&measure_liveness_rpc, &accept_liveness_rpc,
					 &withdraw_liveness_rpc, NULL};

static int commissioning_report(const struct overview *overview, struct service_commissions *out)
{
	struct summary *line;
	const int error = summary_make(overview, &line, &out->n_groups);

	if (error)
		return error;
	out->groups = arena_alloc(overview->from.arena, (out->n_groups + 1) * sizeof(*out->groups));
	out->dim = arena_alloc(overview->from.arena, (overview->n + 1) * sizeof(*out->dim));
	if (!out->groups || !out->dim)
		return BM_ENOMEM;
	for (size_t i = 0; line; line = line->next)
		out->groups[i++] = (struct service_commission){
			.purpose = line->row.purpose,
			.cameras = line->row.cameras,
			.uncommissioned = line->row.endpoints ? line->row.uncommissioned
							      : line->row.uncommissioned > 0,
			.refers_more = line->referring_more,
			.refers_fewer = line->referring_fewer,
		};
	out->n_dim = 0;
	for (size_t i = 0; i < overview->n; i++) {
		if (overview->endpoints[i].row.is_dim)
			out->dim[out->n_dim++] = overview->endpoints[i].row.endpoint;
	}
	return 0;
}

int service_commissions(struct service *service, struct arena *arena,
			struct service_commissions *out)
{
	struct policy_ref *policy = service_ref_policy(service);
	struct overview overview = {.from = {.service = service,
					     .policy = policy->policy,
					     .pack = service_pack(service),
					     .arena = arena},
				    .only = ""};
	int error = overview_load(&overview);

	if (!error)
		error = commissioning_report(&overview, out);
	policy_unref(policy);
	return error;
}

const struct feature commissioning_feature = {
	.rpcs = rpcs,
	.jobs = FEATURE_JOBS(&scores_job),
	.open = scores_open,
	.drain = scores_drain,
	.close = scores_close,
	.call_ends = honest_note_call,
	.case_decided = honest_note_case,
	.liveness_calibrate = thresholds_find,
};
