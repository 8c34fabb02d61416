/*
 * The warm standby: a daemon that follows another one's change log.
 *
 * Page: docs/machines.md
 * Tests: unit/writer/role_test e2e/standby_test e2e/role_test e2e/went_back_test
 * e2e/old_peer_test e2e/rolling_upgrade_test e2e/switchover_test loopback/handover_test
 */
#include <math.h>

#include "base/clock.h"
#include "feeder.h"
#include "pair.h"
#include "service/core/feature.h"
#include "watch/metrics/scrape.h"

extern const struct rpc stream_changes_rpc, promote_standby_rpc;

static const struct rpc *const rpcs[] = {
	&stream_changes_rpc,
	&promote_standby_rpc,
	NULL,
};

static int standby_open(struct service *service)
{
	int error = pair_open(service, &service->pair);

	return error ? error : feeder_open(service, &service->feeder);
}

static void standby_listening(struct service *service)
{
	pair_listening(service->pair);
}

static void standby_tick(struct service *service)
{
	pair_tick(service->pair);
}

/* After a start only the store knows when the standby was in step, by a clock that may be moved. */
static double standby_lag_seconds(const struct writer *writer, int64_t in_step_ms)
{
	int64_t ms = writer_age_ms(writer);

	if (ms >= 0)
		return (double)ms / 1000;
	ms = clock_wall_ms() - in_step_ms;
	return in_step_ms && ms > 0 ? (double)ms / 1000 : INFINITY;
}

static void standby_write_metrics(struct service *service, struct scrape *out)
{
	static const char *const roles[] = {WRITER_ROLES};
	const enum writer_role role = writer_role(service->options.writer);
	const struct follow_state state = pair_look(service->pair);

	for (unsigned i = 0; i < sizeof(roles) / sizeof(roles[0]); i++)
		metric_role(out, roles[i], role == i);
	metric_followers(out, feeder_streams(service->feeder));
	if (role != WRITER_FOLLOWS)
		return;
	metric_standby_connected(out, state.is_connected);
	metric_standby_leaderless(out, state.is_leaderless);
	metric_standby_lag_changes(out, state.knows_lag ? (double)state.lag : NAN);
	metric_standby_lag_seconds(out,
				   standby_lag_seconds(service->options.writer, state.in_step_ms));
}

static void standby_drain(struct service *service)
{
	/* A change after the end of the streams would part this store from its standby. */
	jobs_stop(service->jobs);
	pair_drain(service->pair);
	feeder_drain(service->feeder);
}

static void standby_close(struct service *service)
{
	feeder_close(service->feeder);
	pair_close(service->pair);
}

static bool standby_has_peer(const struct service *service)
{
	return service->options.leader.target || feeder_streams(service->feeder);
}

const struct feature standby_feature = {
	.has_peer = standby_has_peer,
	.rpcs = rpcs,
	.open = standby_open,
	.listening = standby_listening,
	.tick = standby_tick,
	.drain = standby_drain,
	.close = standby_close,
	.write_metrics = standby_write_metrics,
};
