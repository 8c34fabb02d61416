/*
 * No node before VERSION_OLDEST_PEER may run beside this one. If the old node is there first, this
 * one does not join. If it comes later, step 5 of the schema refuses it. Without that step it can
 * only be reported, because the nodes that serve must go on.
 */
#include <stdio.h>
#include <sys/param.h>

#include "base/clock.h"
#include "base/log.h"
#include "base/version.h"
#include "handle.h"

#define OLD_NODES_LOGS_APART_NS (60 * CLOCK_NS_PER_SEC)

static const char old_nodes_select[] =
	"SELECT " NODE_COLUMNS " FROM biomatch.node n WHERE n.version <> '" NODE_RETIRED "'";

static bool old_nodes_may_run(const struct sharedlog_node *node, int64_t within_ms)
{
	return version_is_too_old(node->version) && !node->has_stopped &&
	       node->silent_ms < within_ms;
}

static void old_nodes_explain(const struct sharedlog_node *node, char out[SHAREDLOG_ERROR_MAX])
{
	snprintf(out, SHAREDLOG_ERROR_MAX,
		 "node %s runs %s, but %s needs " VERSION_OLDEST_PEER
		 " or later beside it; " VERSION_PEER_STEP,
		 node->name, node->version, bm_version);
}

/*
 * Only a commit that began after the first look shows that a node runs. An earlier one may be the
 * last of a node that was killed. Sessions prove nothing: those of a lost machine stay for minutes,
 * and those of releases before 1.4.0 do not name their node.
 */
int old_nodes_refuse(struct sharedlog *log, int64_t *deadline_ns)
{
	const int64_t end_ns = clock_monotonic_ns() + NODE_STOPPED_MS * CLOCK_NS_PER_MS;
	char why[SHAREDLOG_ERROR_MAX];
	int64_t since_us = 0;

	for (;;) {
		int64_t now_us = 0;
		PGresult *rows = NULL;
		const int error = pg_query(&log->pg, old_nodes_select, NULL, *deadline_ns, &rows);

		if (error)
			return error;
		for (int i = 0; i < PQntuples(rows) && !log->has_met_old_node; i++) {
			const struct sharedlog_node node = node_of_row(log, rows, i, 0);

			if (!old_nodes_may_run(&node, SHAREDLOG_SILENT_MS))
				continue;
			now_us = MAX(now_us, node.seen_us + 1000 * node.silent_ms);
			log->has_met_old_node = since_us && node.seen_us > since_us;
			old_nodes_explain(&node, why);
		}
		PQclear(rows);
		if (log->has_met_old_node)
			return pg_fail(&log->pg, why);
		if (!now_us || clock_monotonic_ns() >= end_ns)
			return 0;
		since_us = since_us ?: now_us;
		(void)poll(NULL, 0, NODE_LOOK_MS);
		*deadline_ns = MAX(*deadline_ns, clock_monotonic_ns() + NODE_ANSWER_NS);
	}
}

bool sharedlog_has_met_old_node(const struct sharedlog *log)
{
	return log->has_met_old_node;
}

void old_nodes_report(struct sharedlog *log, const struct sharedlog_view *view)
{
	char why[SHAREDLOG_ERROR_MAX];

	for (size_t i = 1; i < view->n_nodes; i++) {
		if (!old_nodes_may_run(&view->nodes[i], NODE_STOPPED_MS) ||
		    clock_monotonic_ns() < log->old_node_quiet_ns)
			continue;
		log->old_node_quiet_ns = clock_monotonic_ns() + OLD_NODES_LOGS_APART_NS;
		old_nodes_explain(&view->nodes[i], why);
		log_error("node_too_old", "reason=%s", why);
	}
}
