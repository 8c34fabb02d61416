#include "base/clock.h"
#include "feeder.h"

static int promote_prepare(struct service_call *call)
{
	const Biomatch__V1__PromoteStandbyRequest *request = (const void *)call->request.message;
	int error = call_allow(call, request->purpose, NULL);

	return error ? error : call_check_request_id(call, request->request_id);
}

static int promote_apply(struct service_call *call, struct db_txn *txn, struct outcome *outcome)
{
	Biomatch__V1__PromoteStandbyResponse *out =
		call_message(call, &biomatch__v1__promote_standby_response__descriptor);
	struct changes_place *head = call->state;
	enum writer_role role = writer_role_in(call->service->options.writer, txn);
	int error;

	if (!out)
		return BM_ENOMEM;
	if (role == WRITER_LEADS)
		return call_fail(call, BM_EEXISTS, NULL, "this daemon leads already");
	if (role == WRITER_SUPERSEDED)
		return BM_ESUPERSEDED;
	changes_set_role(txn, CHANGES_PROMOTED);
	error = changes_raise_epoch(txn, call->service->options.keys, clock_wall_ms());
	if (!error)
		error = changes_head(txn, head);
	if (error)
		return error;
	out->head = call_message(call, &biomatch__v1__change_place__descriptor);
	if (!out->head)
		return BM_ENOMEM;
	place_to_wire(head, out->head);
	outcome->response = &out->base;
	return 0;
}

const struct rpc promote_standby_rpc = {
	.path = "/biomatch.v1.AdminService/PromoteStandby",
	.operation = POLICY_ADMIN,
	.request = &biomatch__v1__promote_standby_request__descriptor,
	.state_size = sizeof(struct changes_place),
	.audit = true,
	.prepare = promote_prepare,
	.apply = promote_apply,
};
