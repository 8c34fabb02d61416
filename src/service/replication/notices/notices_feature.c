/*
 * Notices: the nodes of a cluster tell each other what they use and what they have counted.
 *
 * Page: docs/machines.md
 * Tests: e2e/notices_test
 */
#include "notices.h"
#include "service/core/feature.h"

static int notices_open_with_figures(struct service *service)
{
	const int error = notices_open(service);

	if (service->notices)
		notices_add_topic(service, ROSTER_FIGURES, &figures_topic);
	return error;
}

static const struct rpc *const rpcs[] = {NULL};

const struct feature notices_feature = {
	.rpcs = rpcs,
	.open = notices_open_with_figures,
	.listening = notices_start,
	.tick = notices_start,
	.drain = notices_stop,
	.close = notices_close,
};
