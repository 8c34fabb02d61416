/*
 * What operators and auditors ask: health, reflection, backups and the audit log.
 *
 * Page: docs/data.md
 * Tests: loopback/health_test e2e/audit_test e2e/audit_follow_test e2e/backup_stream_test
 */
#include "backup.h"
#include "checkpoints.h"
#include "health.h"
#include "reflection.h"
#include "service/core/feature.h"

extern const struct rpc create_audit_checkpoint_rpc, export_audit_rpc, follow_audit_rpc,
	prune_audit_rpc, query_audit_rpc, backup_rpc, health_check_rpc, health_watch_rpc,
	reflection_rpc, reflection_alpha_rpc;

static const struct rpc *const rpcs[] = {
	&create_audit_checkpoint_rpc,
	&export_audit_rpc,
	&follow_audit_rpc,
	&prune_audit_rpc,
	&query_audit_rpc,
	&backup_rpc,
	&health_check_rpc,
	&health_watch_rpc,
	&reflection_rpc,
	&reflection_alpha_rpc,
	NULL,
};

static int admin_open(struct service *service)
{
	int error = reflection_open(&service->reflection);

	checkpoints_start(service);
	return error ? error : backup_open(service, &service->backup);
}

static void admin_tick(struct service *service)
{
	health_notify(service, false);
	checkpoints_tick(service);
}

static void admin_drain(struct service *service)
{
	health_notify(service, true);
	backup_drain(service->backup);
}

static void admin_close(struct service *service)
{
	backup_close(service->backup);
	reflection_close(service->reflection);
}

const struct feature admin_feature = {
	.rpcs = rpcs,
	.open = admin_open,
	.tick = admin_tick,
	.drain = admin_drain,
	.close = admin_close,
	.write_metrics = backup_write_metrics,
};
