/*
 * The warm standby: a daemon that follows another one's change log.
 *
 * Page: docs/standby.md
 * Tests: e2e/standby_test
 */
#include "feeder.h"
#include "follow.h"
#include "service/core/feature.h"

extern const struct rpc stream_changes_rpc, promote_standby_rpc;

static const struct rpc *const rpcs[] = {
	&stream_changes_rpc,
	&promote_standby_rpc,
	NULL,
};

static int standby_open(struct service *service)
{
	int error = feeder_open(service, &service->feeder);

	return error ? error : follow_open(service, &service->follow);
}

static void standby_stat(struct service *service, struct service_stat *out)
{
	out->standbys = feeder_streams(service->feeder);
	out->changes_late_ms = feeder_late_ms(service->feeder);
	out->follows = follow_connected(service->follow);
	out->lag = follow_lag(service->follow);
}

static void standby_drain(struct service *service)
{
	feeder_drain(service->feeder);
}

static void standby_close(struct service *service)
{
	follow_close(service->follow);
	feeder_close(service->feeder);
}

const struct feature standby_feature = {
	.rpcs = rpcs,
	.open = standby_open,
	.stat = standby_stat,
	.drain = standby_drain,
	.close = standby_close,
};
