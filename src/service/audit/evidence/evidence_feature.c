/*
 * The audit logs of all nodes as one. Every node copies the others' logs from the shared log, so it
 * can answer for them, also for one that is lost or retired.
 *
 * Page: docs/machines.md
 * Tests: audit/logs_test e2e/evidence_test e2e/one_answer_test e2e/audit_nightly_test
 * e2e/audit_nightly_nodes_test
 */
#include "copies.h"
#include "due.h"
#include "pruning.h"
#include "service/core/feature.h"

static int evidence_start(struct service *service)
{
	const int error =
		service->options.cluster.log ? copies_open(service, &service->audit_copies) : 0;

	if (service->audit_copies) {
		jobs_add(service->jobs, &copies_job, service);
		jobs_add(service->jobs, &pruning_job, service);
	}
	return error;
}

static void evidence_stop(struct service *service)
{
	copies_close(service->audit_copies);
}

extern const struct rpc retire_node_rpc, suspend_pruning_rpc, resume_pruning_rpc;

static const struct rpc *const rpcs[] = {&retire_node_rpc, &suspend_pruning_rpc,
					 &resume_pruning_rpc, NULL};

const struct feature evidence_feature = {
	.rpcs = rpcs,
	.open = evidence_start,
	.close = evidence_stop,
	.write_metrics = due_write_metrics,
};
