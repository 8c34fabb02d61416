/*
 * The upkeep of a shared log. Every node takes part, in jobs that no write waits for.
 *
 * Page: docs/machines.md
 * Tests: e2e/log_upkeep_test e2e/log_pages_test e2e/log_cut_test
 */
#include "base/clock.h"
#include "cutting.h"
#include "service/core/feature.h"
#include "service/replication/notices/roster.h"
#include "store/sharedlog/cut.h"
#include "store/sharedlog/servers.h"
#include "watch/alerts/ends.h"

/* Before the schema's first step, a statement may lock the log for this long. */
#define LOG_UPKEEP_WAIT_NS (2 * CLOCK_NS_PER_SEC)

static int64_t log_upkeep_deadline(void)
{
	return clock_monotonic_ns() + LOG_UPKEEP_WAIT_NS;
}

/* The last quarter of a key's time is for sealing the log under the next one. */
static int log_upkeep_renew(struct job_step *step)
{
	const struct service *service = step->ctx;
	const struct kept kept = kept_of_store(db_path(service->options.db));

	cut_note_dated_copy(service->options.cluster.log, kept_oldest_dated(&kept));
	if (!roster_is_joined(service))
		return BM_ELOG;
	return sharedlog_renew(service->options.cluster.log,
			       service->options.final_ms / 4 * INT64_C(3), log_upkeep_deadline());
}

static int log_upkeep_tidy(struct job_step *step)
{
	const struct service *service = step->ctx;

	if (!roster_is_joined(service))
		return BM_ELOG;
	servers_greet(service->options.cluster.log, log_upkeep_deadline());
	return sharedlog_tidy(service->options.cluster.log, log_upkeep_deadline());
}

static const struct job log_upkeep_jobs[] = {
	{.name = "dated_key", .place = JOB_THREAD, .step = log_upkeep_renew},
	{.name = "log_tidy", .place = JOB_THREAD, .step = log_upkeep_tidy},
};

static int log_upkeep_open(struct service *service)
{
	const size_t n = sizeof(log_upkeep_jobs) / sizeof(log_upkeep_jobs[0]);

	for (size_t i = 0; service->options.cluster.log && i < n; i++)
		jobs_add(service->jobs, &log_upkeep_jobs[i], service);
	return cutting_open(service);
}

static void log_upkeep_list_ends(struct service *service, struct ends *list)
{
	struct sharedlog *log = service->options.cluster.log;
	struct servers_certificate all[SERVERS_MAX];

	for (size_t i = log ? servers_list(log, all) : 0; i--;)
		ends_add(list, &(struct ends_thing){.what = ENDS_POSTGRESQL,
						    .group = all[i].name,
						    .name = all[i].name,
						    .ends_ms = all[i].ends_ms,
						    .lifetime_ms = all[i].lifetime_ms,
						    .stops_travellers = true});
}

extern const struct job log_sweep_job;

static const struct rpc *const rpcs[] = {NULL};

const struct feature log_upkeep_feature = {
	.rpcs = rpcs,
	.jobs = FEATURE_JOBS(&log_sweep_job),
	.open = log_upkeep_open,
	.close = cutting_close,
	.list_ends = log_upkeep_list_ends,
	.write_metrics = cutting_write_metrics,
};
