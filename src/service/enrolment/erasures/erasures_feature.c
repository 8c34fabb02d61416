/*
 * FindErasures tells an import who and what was erased. It asks the marks (core/marks.h).
 *
 * Page: docs/import.md
 * Tests: e2e/import_test e2e/marks_test
 */
#include "marking.h"
#include "service/core/feature.h"
#include "service/core/marks.h"

static int erasures_open(struct service *service)
{
	service->marking = marking_new();
	return service->marking ? 0 : BM_ENOMEM;
}

static void erasures_close(struct service *service)
{
	marking_free(service->marking);
}

extern const struct rpc find_erasures_rpc;

static const struct rpc *const rpcs[] = {&find_erasures_rpc, NULL};

const struct feature erasures_feature = {
	.rpcs = rpcs,
	.jobs = FEATURE_JOBS(&marking_job, &marks_expiry_job),
	.open = erasures_open,
	.close = erasures_close,
};
