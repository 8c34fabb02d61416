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
#include "watch/metrics/scrape.h"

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

static void roll_write_site(const struct roll_site *site, struct scrape *out)
{
	metric_estate_site_away(out, site->name, site->is_away);
	for (const struct roll_group *group = site->groups; group; group = group->next) {
		const struct roll_counts *counts = &group->counts;

		metric_estate_expected(out, site->name, group->class, counts->expected);
		metric_estate_certified(out, site->name, group->class, counts->certified);
		metric_estate_connected(out, site->name, group->class, counts->connected);
		metric_estate_missing(out, site->name, group->class, counts->missing);
		metric_estate_waiting(out, site->name, group->class, counts->waiting);
		metric_estate_overdue(out, site->name, group->class, counts->overdue);
		metric_estate_longest_wait_seconds(out, site->name, group->class,
						   (double)counts->longest_wait_ms / 1000);
	}
}

static void roll_write_metrics(struct service *service, struct scrape *out)
{
	struct arena arena = {0};
	struct roll_table table;
	const int error = service_roll(service, &arena, &table);

	if (error) {
		log_error("estate_not_counted", "reason=%s", bm_error_reason(error));
	} else {
		for (const struct roll_site *site = table.sites; site; site = site->next)
			roll_write_site(site, out);
		metric_estate_partial(out, table.is_partial);
	}
	arena_deinit(&arena);
}

const struct feature roll_feature = {
	.rpcs = rpcs,
	.open = roll_open,
	.close = roll_close,
	.list_ends = roll_list_ends,
	.write_metrics = roll_write_metrics,
};
