#include "cutting.h"

#include <sys/param.h>

#include "base/clock.h"
#include "service/replication/notices/roster.h"
#include "store/sharedlog/cut.h"
#include "watch/metrics/scrape.h"

#define CUTTING_WAIT_NS (2 * CLOCK_NS_PER_SEC)
/* An older backup or copy shows that its job has stopped. The dated key there still has time. */
#define CUTTING_STALE_MS (3 * CLOCK_DAY_MS)

/* Each node has at most one cause, and the schema is a further one. docs/runbook.md lists them. */
#define CUTTING_HOLDS (SHAREDLOG_MAX_NODES + 1)
struct cutting_holds {
	size_t n;
	struct {
		char node[68];
		const char *cause;
	} list[CUTTING_HOLDS];
};

struct cutting {
	pthread_mutex_t lock;
	struct cutting_holds holds;
};

struct cutting_plan {
	uint64_t kept, copied; /* the oldest kept backup, and the newest confirmed one */
	uint64_t keep_ms;
	bool can_cut;
	struct cutting_holds holds;
};

static void cutting_hold(struct cutting_holds *holds, const char *node, const char *cause)
{
	if (!cause || holds->n == CUTTING_HOLDS)
		return;
	snprintf(holds->list[holds->n].node, sizeof(holds->list[0].node), "%s", node);
	holds->list[holds->n++].cause = cause;
}

/* Returns NULL if the node does not hold the cut up. */
static const char *cutting_find_cause(const struct roster_node *node, const struct cut_view *log)
{
	const struct roster_backups *backups = &node->state.backups;
	const int64_t now_ms = clock_wall_ms(), stale_ms = now_ms - CUTTING_STALE_MS;
	const bool is_due = log->first_ms && log->first_ms < now_ms - (int64_t)backups->keep_ms;

	if (!roster_fresh_ms(node))
		return "away";
	if (!backups->keep_ms)
		return "keeps_all";
	/* One node's backups are enough. But those that a node has must be able to catch up. */
	if (backups->oldest_ms == INT64_MAX)
		return NULL;
	if (backups->newest_ms < stale_ms)
		return "no_backup";
	if (backups->copy.began_ms && (backups->copy.began_ms < stale_ms || !log->has_place))
		return "no_copy";
	return is_due && backups->position < MAX(log->base, 1) ? "old_backup" : NULL;
}

static int cutting_add_node(struct cutting_plan *plan, struct sharedlog *log,
			    const struct roster_node *node, int64_t deadline_ns)
{
	const struct roster_backups *backups = &node->state.backups;
	const struct kept_place *copy = &backups->copy.place;
	struct cut_view view;
	const int error = cut_look(log, copy->sequence, copy->hash, deadline_ns, &view);

	if (error)
		return error;
	cutting_hold(&plan->holds, node->name, cutting_find_cause(node, &view));
	if (backups->oldest_ms != INT64_MAX)
		plan->kept = MIN(plan->kept, backups->position);
	if (view.has_place)
		plan->copied = MAX(plan->copied, copy->sequence);
	plan->keep_ms = MAX(plan->keep_ms, backups->keep_ms);
	plan->can_cut = view.can_cut;
	return 0;
}

static int cutting_make_plan(struct service *service, struct cutting_plan *plan)
{
	const int64_t deadline_ns = clock_monotonic_ns() + CUTTING_WAIT_NS;
	const struct service_cluster *cluster = &service->options.cluster;
	struct arena arena = {0};
	struct roster roster;
	int error = roster_read(service, deadline_ns, &arena, &roster);

	for (size_t i = 0; !error && i < roster.n; i++) {
		if (!roster.nodes[i].is_retired)
			error = cutting_add_node(plan, cluster->log, &roster.nodes[i], deadline_ns);
	}
	arena_deinit(&arena);
	if (!plan->copied && !plan->holds.n)
		cutting_hold(&plan->holds, cluster->node,
			     plan->kept == UINT64_MAX ? "no_backup" : "no_copy");
	if (!plan->can_cut)
		cutting_hold(&plan->holds, cluster->node, "schema");
	return error;
}

static int cutting_run_job(struct job_step *step)
{
	struct service *service = step->ctx;
	struct cutting_plan plan = {.kept = UINT64_MAX};
	const int error = roster_is_joined(service) ? cutting_make_plan(service, &plan) : BM_ELOG;

	if (error)
		return error;
	pthread_mutex_lock(&service->cutting->lock);
	service->cutting->holds = plan.holds;
	pthread_mutex_unlock(&service->cutting->lock);
	if (plan.holds.n)
		return 0;
	return cut_step(service->options.cluster.log, MIN(plan.kept, plan.copied), plan.keep_ms,
			clock_monotonic_ns() + CUTTING_WAIT_NS);
}

void cutting_write_metrics(struct service *service, struct scrape *out)
{
	struct cutting *cutting = service->cutting;

	if (!cutting)
		return;
	pthread_mutex_lock(&cutting->lock);
	for (size_t i = 0; i < cutting->holds.n; i++)
		metric_log_cut_held(out, cutting->holds.list[i].node, cutting->holds.list[i].cause,
				    1);
	pthread_mutex_unlock(&cutting->lock);
}

int cutting_open(struct service *service)
{
	static const struct job job = {
		.name = "log_cut", .place = JOB_THREAD, .step = cutting_run_job};

	if (!service->options.cluster.log || !service->options.cluster.keep_ms)
		return 0;
	service->cutting = calloc(1, sizeof(*service->cutting));
	if (!service->cutting)
		return BM_ENOMEM;
	pthread_mutex_init(&service->cutting->lock, NULL);
	jobs_add(service->jobs, &job, service);
	return 0;
}

void cutting_close(struct service *service)
{
	if (service->cutting)
		pthread_mutex_destroy(&service->cutting->lock);
	free(service->cutting);
}
