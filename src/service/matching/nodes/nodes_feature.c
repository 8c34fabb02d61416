/*
 * Searches that the nodes of a cluster share.
 *
 * Page: docs/machines.md
 * Tests: e2e/cluster_test e2e/old_nodes_test
 */
#include "nodes.h"
#include "service/core/feature.h"

extern const struct rpc greet_rpc, search_rows_rpc;

static const struct rpc *const rpcs[] = {
	&greet_rpc,
	&search_rows_rpc,
	NULL,
};

static int nodes_start(struct service *service)
{
	return nodes_open(service, &service->nodes);
}

static void nodes_stop(struct service *service)
{
	nodes_close(service->nodes);
}

const struct feature nodes_feature = {
	.rpcs = rpcs,
	.open = nodes_start,
	.close = nodes_stop,
};
