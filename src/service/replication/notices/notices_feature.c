/*
 * Notices: the nodes of a cluster tell each other what they use and what they have counted.
 *
 * Page: docs/machines.md
 * Tests: e2e/notices_test
 */
#include "notices.h"
#include "service/cluster.h"
#include "service/core/feature.h"
#include "store/sharedlog/sharedlog.h"
#include "watch/metrics/scrape.h"

static int notices_open_with_figures(struct service *service)
{
	const int error = notices_open(service);

	if (service->notices)
		notices_add_topic(service, ROSTER_FIGURES, &figures_topic);
	return error;
}

static const struct rpc *const rpcs[] = {NULL};

/* The first node is this one. */
static void notices_write_metrics(struct service *service, struct scrape *out)
{
	struct sharedlog_node nodes[SHAREDLOG_MAX_NODES];
	const size_t n = writer_nodes(service->options.writer, nodes);

	for (size_t i = 1; i < n; i++) {
		const struct service_node node = service_node(service, nodes[i].name);

		metric_node_differs(out, nodes[i].name, "policy", node.policy_differs);
		metric_node_differs(out, nodes[i].name, "pack", node.pack_differs);
	}
}

const struct feature notices_feature = {
	.rpcs = rpcs,
	.open = notices_open_with_figures,
	.listening = notices_start,
	.tick = notices_start,
	.drain = notices_stop,
	.close = notices_close,
	.write_metrics = notices_write_metrics,
};
