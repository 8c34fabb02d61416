/* ListRestores: for an administrator, who may not query the audit log. */
#include "base/clock.h"
#include "recovery.h"
#include "service/core/awaited.h"
#include "store/audit/search.h"

#define RESTORES_PAGE     100
#define RESTORES_RECEIPTS 500
#define RESTORES_NS       (500 * CLOCK_NS_PER_MS)

static int restores_prepare(struct service_call *call)
{
	return call_allow(call, call_text(call, "purpose"), NULL);
}

static int restores_take(void *ctx, struct bytes entry)
{
	struct service_call *call = ctx;
	Biomatch__V1__ListRestoresResponse *out = call->state;
	uint8_t *copy;

	if (out->n_entries == RESTORES_PAGE)
		return AUDIT_PAGE_FULL;
	copy = (uint8_t *)arena_strndup(&call->arena, (const char *)entry.data, entry.len);
	out->entries[out->n_entries++] = (ProtobufCBinaryData){entry.len, copy};
	return copy ? 0 : BM_ENOMEM;
}

static int restores_look_up(struct service_call *call, struct db_txn *txn, ProtobufCBinaryData *out)
{
	const Biomatch__V1__ListRestoresRequest *request = CALL_REQUEST(call, ListRestores);
	int error;

	if (request->n_receipts > RESTORES_RECEIPTS)
		return call_failf(call, BM_EINVAL, "receipts", "at most %d receipts a call",
				  RESTORES_RECEIPTS);
	*out = (ProtobufCBinaryData){request->n_receipts, call_alloc(call, request->n_receipts)};
	error = out->data ? 0 : BM_ENOMEM;
	for (size_t i = 0; !error && i < out->len; i++) {
		const Biomatch__V1__Receipt *receipt = request->receipts[i];
		bool is_logged;

		if (!receipt->sequence || receipt->hash.len != AUDIT_HASH_LEN)
			return call_fail(call, BM_EINVAL, "receipts",
					 "a receipt has a number and a hash of 32 bytes");
		error = recovery_log_has(txn, receipt, &is_logged);
		out->data[i] = is_logged;
	}
	return error;
}

static int restores_describe_loss(struct service_call *call, struct db_txn *txn,
				  Biomatch__V1__ListRestoresResponse *out)
{
	const struct audit_replay_due due = audit_replay_due(txn);

	out->awaits_replay = awaited_warning(call->service, txn);
	out->after_promotion = audit_awaits_after_promotion(due);
	if (!out->awaits_replay || !due.since_ms)
		return 0;
	out->lost_since = call_message(call, &google__protobuf__timestamp__descriptor);
	if (!out->lost_since)
		return BM_ENOMEM;
	wire_set_time(out->lost_since, due.since_ms);
	return 0;
}

static int restores_read(struct service_call *call, struct outcome *outcome)
{
	const Biomatch__V1__ListRestoresRequest *request = CALL_REQUEST(call, ListRestores);
	Biomatch__V1__ListRestoresResponse *out = call->state;
	char *operation = (char *)(uintptr_t)AUDIT_RESTORE;
	const struct audit_filter filter = {.from_ms = INT64_MIN,
					    .before_ms = INT64_MAX,
					    .operations = &operation,
					    .n_operations = 1};
	struct audit_search search = {.filter = &filter,
				      .take = restores_take,
				      .ctx = call,
				      .next = request->first,
				      .max_looks = UINT64_MAX,
				      .until_ns = clock_monotonic_ns() + RESTORES_NS};
	struct db_txn txn;
	int error;

	biomatch__v1__list_restores_response__init(out);
	out->entries = call_alloc(call, RESTORES_PAGE * sizeof(*out->entries));
	error = out->entries ? db_begin_read(call->service->options.db, &txn) : BM_ENOMEM;
	if (error)
		return error;
	error = request->n_receipts ? restores_look_up(call, &txn, &out->has_receipts)
				    : audit_search(&txn, &search);
	if (!error)
		error = restores_describe_loss(call, &txn, out);
	db_abort(&txn);
	out->repeats_protections = true;
	out->next = search.next;
	outcome->response = &out->base;
	outcome->listed = out->n_entries;
	outcome->listed_from = request->first;
	return error;
}

const struct rpc list_restores_rpc = {
	RPC_OF(RecoveryService, ListRestores),
	.operation = POLICY_ADMIN,
	.audit = true,
	.state_size = sizeof(Biomatch__V1__ListRestoresResponse),
	.prepare = restores_prepare,
	.read = restores_read,
};
