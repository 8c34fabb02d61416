#include "evidence.h"

#include <sys/param.h>

#include "base/clock.h"
#include "service/core/names.h"
#include "store/sharedlog/chains.h"

/* After this time, the answer names the nodes that are late. */
#define EVIDENCE_WAIT_NS (3 * CLOCK_NS_PER_SEC)

static struct copies_reach evidence_wanted(const struct service_call *call,
					   enum evidence_reach reach)
{
	const int64_t now_ns = clock_monotonic_ns();
	const int64_t before_ns[] = {
		[EVIDENCE_CHANGES] = COPIES_NEVER,
		[EVIDENCE_RECENT] = now_ns - SHAREDLOG_SILENT_MS * CLOCK_NS_PER_MS,
		[EVIDENCE_ALL] = now_ns,
	};

	return (struct copies_reach){writer_position(call->service->options.writer),
				     before_ns[reach]};
}

/* Another node's log that cannot be read is missing from the answer, and does not fail it. */
static int evidence_add(struct evidence *evidence, const struct copies_use *use)
{
	struct coverage *coverage = &evidence->coverage;
	const size_t i = evidence->logs.n;
	const int error = use->db ? db_begin_read(use->db, &evidence->txns[i]) : BM_EIO;

	if (error || !use->is_current)
		coverage->missing[coverage->n_missing++] = use->node;
	if (error) {
		copies_end_use(evidence->call->service->audit_copies, use, error == BM_ECORRUPT);
		return use->copy ? 0 : error;
	}
	evidence->uses[i] = *use;
	evidence->logs.at[evidence->logs.n++] =
		(struct audit_log){.node = use->node, .txn = &evidence->txns[i]};
	if (!use->copy)
		evidence->txn = &evidence->txns[i];
	return 0;
}

static int evidence_add_nodes(struct evidence *evidence, enum evidence_reach reach)
{
	const struct service_call *call = evidence->call;
	const struct copies_reach wanted = evidence_wanted(call, reach);
	const int64_t now_ns = clock_monotonic_ns(), now_ms = clock_wall_ms();
	struct copies_use uses[AUDIT_MAX_LOGS];
	int64_t until_ns = now_ns;
	int error = 0;
	size_t n;

	copies_await(call->service->audit_copies, wanted,
		     now_ns + MIN(EVIDENCE_WAIT_NS, (call->client.deadline_ns - now_ns) / 2));
	evidence->knows_all_nodes = copies_use(call->service->audit_copies, wanted, uses, &n);
	for (size_t i = 0; i < n; i++) {
		const int failed = evidence_add(evidence, &uses[i]);

		if (failed)
			error = failed;
		if (uses[i].is_current && reach == EVIDENCE_RECENT)
			until_ns = MIN(until_ns, uses[i].before_ns);
	}
	evidence->coverage.has_unknown =
		!evidence->knows_all_nodes && !evidence->coverage.n_missing;
	if (until_ns < now_ns)
		evidence->coverage.until_ms = now_ms - (now_ns - until_ns) / CLOCK_NS_PER_MS - 1;
	return error;
}

int evidence_open(struct service_call *call, enum evidence_reach reach, struct evidence **out)
{
	const struct service *service = call->service;
	const struct copies_use own = {.node = "", .db = service->options.db, .is_current = true};
	struct evidence *evidence = call_alloc(call, sizeof(*evidence));
	int error;

	*out = evidence;
	if (!evidence)
		return BM_ENOMEM;
	evidence->call = call;
	error = service->audit_copies ? evidence_add_nodes(evidence, reach)
				      : evidence_add(evidence, &own);
	return error ?: coverage_add_pair(service, evidence->txn, &evidence->coverage);
}

void evidence_close(struct evidence *evidence)
{
	for (size_t i = 0; evidence && i < evidence->logs.n; i++) {
		const struct audit_log *log = &evidence->logs.at[i];
		const bool is_damaged = log->has_met_damage || log->txn->error == BM_ECORRUPT;

		db_abort(log->txn);
		copies_end_use(evidence->call->service->audit_copies, &evidence->uses[i],
			       is_damaged);
	}
}

bool evidence_is_of_other(const struct service *service, const char *node)
{
	return *node &&
	       (!service->audit_copies || strcmp(node, service->options.cluster.node) != 0);
}

int evidence_find(struct evidence *evidence, const char *node, size_t *index)
{
	const struct coverage *coverage = &evidence->coverage;
	const char *known[AUDIT_MAX_LOGS + 1] = {0};
	struct service_call *call = evidence->call;

	for (*index = 0; *index < evidence->logs.n; ++*index) {
		const struct audit_log *log = &evidence->logs.at[*index];

		if (*node ? !strcmp(node, log->node) : log->txn == evidence->txn)
			return 0;
		known[*index] = log->node;
	}
	if (!call->service->audit_copies)
		return call_fail(call, BM_EINVAL, "node", "this daemon is not a node of a cluster");
	for (size_t i = 0; i < coverage->n_missing; i++) {
		if (!strcmp(node, coverage->missing[i]))
			return call_fail(call, BM_ELOG, "node", "its log is not copied here yet");
	}
	return call_check_text(call, "node", node, 1, AUDIT_NODE_LEN - 1)
		       ?: names_refuse(call, "node",
				       evidence->knows_all_nodes
					       ? "no node is called"
					       : "this node cannot list all nodes now, and knows "
						 "none called",
				       node, known);
}
