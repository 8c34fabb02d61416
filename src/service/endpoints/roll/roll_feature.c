/*
 * The roll: which endpoints of the estate are certified and connected, at any daemon.
 *
 * Page: docs/operate.md
 * Tests: unit/policy/hours_test e2e/roll_test
 */
#include <stdlib.h>

#include "base/log.h"
#include "roll_state.h"
#include "service/core/feature.h"

static const struct rpc *const rpcs[] = {&exchange_as_node_rpc, &exchange_as_standby_rpc, NULL};

void service_note_connection(struct service *service, const char *uri, const struct sighted *shown,
			     bool began)
{
	struct policy_endpoint endpoint;

	if (!policy_endpoint_parse(uri, &endpoint) &&
	    sightings_connect(service->roll->sightings, uri, shown, began))
		log_warning("connection_not_noted", "endpoint=%s", uri);
}

bool service_keeps_connection(struct service *service, const char *uri)
{
	struct policy_ref *ref = service_ref_policy(service);
	const bool serves = policy_serves_travellers(ref->policy, uri);

	policy_unref(ref);
	return serves && sightings_connections(service->roll->sightings, uri) == 1;
}

static int roll_open(struct service *service)
{
	struct roll *roll = service->roll = calloc(1, sizeof(*roll));

	if (!roll)
		return BM_ENOMEM;
	pthread_mutex_init(&roll->reading, NULL);
	roll->sightings = sightings_new();
	return roll->sightings ? exchange_start(service) : BM_ENOMEM;
}

static void roll_close(struct service *service)
{
	struct roll *roll = service->roll;

	if (!roll)
		return;
	exchange_stop(service);
	sightings_free(roll->sightings);
	pthread_mutex_destroy(&roll->reading);
	free(roll);
}

const struct feature roll_feature = {
	.rpcs = rpcs,
	.open = roll_open,
	.close = roll_close,
	.list_ends = roll_list_ends,
};
