/*
 * RetireNode. The retirement and its entry are one transaction of the shared log: the entry ends
 * the retired node's own audit log. This node signs it, so the last receipts there can be proven.
 */
#include "base/clock.h"
#include "biomatch/v1/admin_service.pb-c.h"
#include "evidence.h"
#include "service/core/audit_entry.h"
#include "service/core/times.h"
#include "store/sharedlog/chains.h"

#define RETIRE_COMMIT_NS (5 * CLOCK_NS_PER_SEC)

struct retirement {
	Biomatch__V1__RetireNodeResponse out;
	Biomatch__V1__Receipt wire_head;
	struct audit_receipt head;
};

static int retire_prepare(struct service_call *call)
{
	const int error = call_allow(call, call_text(call, "purpose"), NULL);

	call->item.priority = BATCH_BULK;
	return error
		       ?: call_check_text(call, "node", call_text(call, "node"), 1,
					  AUDIT_NODE_LEN - 1);
}

/* Only the shared log can tell that a node exists. The copies merely suggest another name. */
static int retire_refuse_name(struct service_call *call, const char *node)
{
	struct evidence *evidence;
	size_t index;
	const int error = evidence_open(call, EVIDENCE_CHANGES, &evidence)
				  ?: evidence_find(evidence, node, &index);

	evidence_close(evidence);
	return error
		       ?: call_fail(call, BM_EINVAL, "node",
				    "the shared log does not have this node");
}

static int retire_end_chain(struct service_call *call, const struct sharedlog_node *chain)
{
	const struct service_options *options = &call->service->options;
	struct retirement *retirement = call->state;
	Biomatch__V1__AuditEntry entry;
	struct bytes ending[2];
	int error = audit_entry_make(call);

	if (error)
		return error;
	entry = *call->entry;
	entry.operation = (char *)(uintptr_t)AUDIT_RETIREMENT;
	entry.time = time_to_wire(call, clock_wall_ms());
	if (retirement->out.entries_lost)
		entry.outcome = (char *)(uintptr_t) "LOST";
	error = entry.time ? audit_make_ending(options->keys, entry, clock_wall_ms(),
					       &retirement->head, &call->arena, ending)
			   : BM_ENOMEM;
	return error
		       ?: chains_retire(options->cluster.log, chain, ending, retirement->head.hash,
					clock_monotonic_ns() + RETIRE_COMMIT_NS);
}

/* The retirement itself adds two entries. */
static int retire_chain(struct service_call *call, const struct sharedlog_node *chain)
{
	struct retirement *retirement = call->state;
	const uint64_t shipped = chain->last - (chain->is_retired ? 2 : 0);

	if (!chain->id)
		return retire_refuse_name(call, call_text(call, "node"));
	retirement->head.sequence = chain->last;
	memcpy(retirement->head.hash, chain->hash, AUDIT_HASH_LEN);
	retirement->out.entries_lost = !chain->has_stopped || chain->written > shipped;
	if (call_should_stop(call))
		return BM_ECANCELLED;
	return chain->is_retired ? 0 : retire_end_chain(call, chain);
}

static int retire_node(struct service_call *call, struct outcome *outcome)
{
	struct retirement *retirement = call->state;
	const char *node = call_text(call, "node");
	struct sharedlog_node chain;
	int error = call->service->audit_copies ? 0 : retire_refuse_name(call, node);

	biomatch__v1__retire_node_response__init(&retirement->out);
	outcome->about_node = node;
	if (!error && !evidence_is_of_other(call->service, node))
		error = BM_ELOCKED;
	if (!error)
		error = chains_await_end(call->service->options.cluster.log, node, &chain)
				?: retire_chain(call, &chain);
	if (error == BM_ELOCKED)
		return call_fail(call, BM_EINVAL, "node",
				 "that node is running; stop its daemon, and ask another node");
	biomatch__v1__receipt__init(&retirement->wire_head);
	retirement->wire_head.sequence = retirement->head.sequence;
	retirement->wire_head.hash = (ProtobufCBinaryData){AUDIT_HASH_LEN, retirement->head.hash};
	retirement->out.head = &retirement->wire_head;
	outcome->response = &retirement->out.base;
	return error;
}

const struct rpc retire_node_rpc = {
	RPC_OF(AdminService, RetireNode),        .operation = POLICY_ADMIN, .audit = true,
	.state_size = sizeof(struct retirement), .prepare = retire_prepare, .read = retire_node,
};
