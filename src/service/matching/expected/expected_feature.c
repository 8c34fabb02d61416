/*
 * Expected travellers: lists that a search covers instead of the whole gallery.
 *
 * Page: docs/decisions.md#lists-of-travellers
 * Tests: e2e/expected_test
 */
#include "lists.h"
#include "service/core/feature.h"

extern const struct rpc expect_rpc, list_expected_rpc;

static const struct rpc *const rpcs[] = {&expect_rpc, &list_expected_rpc, NULL};

const struct feature expected_feature = {
	.rpcs = rpcs,
	.jobs = FEATURE_JOBS(&old_lists_job),
};
