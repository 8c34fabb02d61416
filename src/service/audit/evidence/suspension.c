/* An auditor suspends all pruning. The suspension is an item, so it reaches every daemon. */
#include "biomatch/v1/admin_service.pb-c.h"
#include "pruning.h"
#include "service/core/call.h"
#include "service/core/items.h"

/* Stores have it under this name, among the orders to prune. */
#define SUSPENSION_ITEM "audit-pruned/suspended"

bool pruning_is_suspended(struct db_txn *txn)
{
	return items_have(txn, SUSPENSION_ITEM) || txn->error;
}

static int suspension_prepare(struct service_call *call)
{
	return call_allow(call, call_text(call, "purpose"), NULL)
		       ?: call_check_request_id(call, call_text(call, "request_id"));
}

static int suspension_begin(struct service_call *call, struct db_txn *txn, struct outcome *outcome)
{
	outcome->response = call_message(call, &biomatch__v1__suspend_pruning_response__descriptor);
	if (!outcome->response)
		return BM_ENOMEM;
	return items_put(call->service, txn, SUSPENSION_ITEM, NULL, 0,
			 bytes_of_text(call->client.uri));
}

static int suspension_end(struct service_call *call, struct db_txn *txn, struct outcome *outcome)
{
	outcome->response = call_message(call, &biomatch__v1__resume_pruning_response__descriptor);
	if (!outcome->response)
		return BM_ENOMEM;
	return pruning_is_suspended(txn) ? items_remove(call->service, txn, SUSPENSION_ITEM) : 0;
}

const struct rpc suspend_pruning_rpc = {
	RPC_OF(AdminService, SuspendPruning),
	.operation = POLICY_AUDIT,
	.shared = true,
	.audit = true,
	.prepare = suspension_prepare,
	.apply = suspension_begin,
};

const struct rpc resume_pruning_rpc = {
	RPC_OF(AdminService, ResumePruning),
	.operation = POLICY_AUDIT,
	.shared = true,
	.audit = true,
	.prepare = suspension_prepare,
	.apply = suspension_end,
};
