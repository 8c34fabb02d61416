/*
 * Recovery: repeats the erasures and protections that a restore has undone. The caller brings the
 * lost entries of the audit log, which name subjects only by pseudonyms. The patrol finds damaged
 * records.
 *
 * Page: docs/recovery.md
 * Tests: e2e/recovery_test e2e/protections_test e2e/fire_test e2e/lost_holds_test
 */
#include "service/core/feature.h"
#include "store/gallery/patrol.h"

extern const struct rpc list_restores_rpc, find_pseudonyms_rpc, repeat_erasures_rpc;

static const struct rpc *const rpcs[] = {&list_restores_rpc, &find_pseudonyms_rpc,
					 &repeat_erasures_rpc, NULL};

static int recovery_open(struct service *service)
{
	jobs_add(service->jobs, &gallery_patrol_job, service->options.store);
	return 0;
}

const struct feature recovery_feature = {.rpcs = rpcs, .open = recovery_open};
