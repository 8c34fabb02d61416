/* The calls by which an operator sees, accepts and withdraws thresholds. */
#include <stdlib.h>

#include "period.h"
#include "service/core/audit_entry.h"
#include "service/core/times.h"

struct commission {
	int64_t from_ms, before_ms; /* of the period; the first is 0 if there is none */
	struct camera_groups groups;
};

static int commission_prepare(struct service_call *call, const Google__Protobuf__Timestamp *from,
			      const Google__Protobuf__Timestamp *before)
{
	struct commission *commission = call->state;
	int error = call_check_text(call, "cameras", call_text(call, "cameras"), 0,
				    POLICY_CAMERAS_LEN - 1);

	if (!error)
		error = call_allow(call, call_text(call, "purpose"), NULL);
	if (!error)
		error = time_from_wire(call, "from", from, 0, &commission->from_ms);
	if (!error)
		error = time_from_wire(call, "before", before, INT64_MAX, &commission->before_ms);
	if (!error && commission->from_ms >= commission->before_ms)
		error = call_fail(call, BM_EINVAL, "before", "the period ends before it begins");
	return error;
}

static int commission_by_name(const void *one, const void *other)
{
	const Biomatch__V1__CameraGroup *const *a = one, *const *b = other;

	return strcmp((*a)->purpose, (*b)->purpose) ?: strcmp((*a)->cameras, (*b)->cameras);
}

static int commission_read(struct service_call *call, struct outcome *outcome)
{
	struct commission *commission = call->state;
	struct camera_groups *groups = &commission->groups;
	int error;

	(void)outcome;
	*groups = camera_groups_of_call(call, call_text(call, "cameras"));
	error = camera_groups_list(groups);
	if (!error && commission->from_ms)
		error = period_learn(call, commission->from_ms, commission->before_ms, groups);
	if (error)
		return error;
	if (!groups->n && *groups->only)
		return call_fail(call, BM_EINVAL, "cameras",
				 "no such cameras learn a threshold; 'biomatch liveness show' "
				 "lists those that do");
	qsort(groups->list, groups->n, sizeof(*groups->list), commission_by_name);
	return 0;
}

static void commission_list(const struct commission *commission,
			    Biomatch__V1__CameraGroup ***groups, size_t *n, struct outcome *outcome)
{
	*groups = commission->groups.list;
	*n = outcome->listed = commission->groups.n;
}

/* Puts a threshold into force, or the lenient one for NULL, and enters that in the audit log. */
static int commission_change(struct service_call *call, struct db_txn *txn,
			     Biomatch__V1__CameraGroup *group, Biomatch__V1__LearntThreshold *to)
{
	const struct commission *commission = call->state;
	Biomatch__V1__AuditLiveness liveness = BIOMATCH__V1__AUDIT_LIVENESS__INIT;
	Biomatch__V1__AuditEntry entry = BIOMATCH__V1__AUDIT_ENTRY__INIT;
	char *reasons[] = {(char *)(uintptr_t)(to ? "accepted" : "withdrawn"), group->cameras};

	group->accepted = to;
	group->changed = true;
	liveness.threshold = to ? to->threshold : call->pack->liveness_lenient;
	liveness.networks = (char *)(uintptr_t)call->pack->liveness_id;
	liveness.cameras = group->cameras;
	entry.liveness = &liveness;
	entry.endpoint = call->client.uri;
	entry.purpose = group->purpose;
	entry.target_rate = group->target;
	entry.compared = group->people;
	entry.reasons = reasons;
	entry.n_reasons = 2;
	return camera_group_write(&commission->groups, txn, group)
		       ?: audit_entry_leave(call->service, txn, "liveness", NULL, NULL, entry);
}

static int commission_prepare_measure(struct service_call *call)
{
	const Biomatch__V1__MeasureLivenessRequest *request = (const void *)call->request.message;

	return commission_prepare(call, request->from, request->before);
}

static int commission_measure(struct service_call *call, struct outcome *outcome)
{
	Biomatch__V1__MeasureLivenessResponse *out =
		call_message(call, &biomatch__v1__measure_liveness_response__descriptor);
	int error = out ? commission_read(call, outcome) : BM_ENOMEM;

	if (error)
		return error;
	commission_list(call->state, &out->groups, &out->n_groups, outcome);
	outcome->response = &out->base;
	return 0;
}

const struct rpc measure_liveness_rpc = {
	.path = "/biomatch.v1.LivenessService/MeasureLiveness",
	.operation = POLICY_CALIBRATE,
	.request = &biomatch__v1__measure_liveness_request__descriptor,
	.state_size = sizeof(struct commission),
	.audit = true,
	.prepare = commission_prepare_measure,
	.read = commission_measure,
};

static int commission_prepare_accept(struct service_call *call)
{
	const Biomatch__V1__AcceptLivenessRequest *request = (const void *)call->request.message;
	int error = commission_prepare(call, request->from, request->before);

	if (!error && !request->from)
		error = call_fail(call, BM_EMISSING, "from",
				  "say when the supervised period began");
	return error ?: call_check_request_id(call, request->request_id);
}

static int commission_accept(struct service_call *call, struct db_txn *txn, struct outcome *outcome)
{
	const Biomatch__V1__AcceptLivenessRequest *request = (const void *)call->request.message;
	const struct commission *commission = call->state;
	Biomatch__V1__AcceptLivenessResponse *out =
		call_message(call, &biomatch__v1__accept_liveness_response__descriptor);
	int error = out ? 0 : BM_ENOMEM;

	for (size_t i = 0; !error && i < commission->groups.n; i++) {
		Biomatch__V1__CameraGroup *group = commission->groups.list[i];

		if (group->learnt && (request->force || !group->people_needed))
			error = commission_change(call, txn, group, group->learnt);
	}
	if (error)
		return error;
	commission_list(commission, &out->groups, &out->n_groups, outcome);
	outcome->response = &out->base;
	return 0;
}

const struct rpc accept_liveness_rpc = {
	.path = "/biomatch.v1.LivenessService/AcceptLiveness",
	.operation = POLICY_CALIBRATE,
	.officer = OFFICER_NEEDED,
	.request = &biomatch__v1__accept_liveness_request__descriptor,
	.state_size = sizeof(struct commission),
	.audit = true,
	.shared = true,
	.prepare = commission_prepare_accept,
	.read = commission_read,
	.apply = commission_accept,
};

static int commission_prepare_withdraw(struct service_call *call)
{
	const Biomatch__V1__WithdrawLivenessRequest *request = (const void *)call->request.message;
	int error = commission_prepare(call, NULL, NULL);

	if (!error && !*request->cameras)
		error = call_fail(call, BM_EMISSING, "cameras", "name a site, or its cameras");
	return error ?: call_check_request_id(call, request->request_id);
}

static int commission_withdraw(struct service_call *call, struct db_txn *txn,
			       struct outcome *outcome)
{
	const struct commission *commission = call->state;
	Biomatch__V1__WithdrawLivenessResponse *out =
		call_message(call, &biomatch__v1__withdraw_liveness_response__descriptor);
	int error = out ? 0 : BM_ENOMEM;

	for (size_t i = 0; !error && i < commission->groups.n; i++) {
		Biomatch__V1__CameraGroup *group = commission->groups.list[i];

		error = camera_group_read(&commission->groups, txn, group);
		if (!error && group->accepted)
			error = commission_change(call, txn, group, NULL);
	}
	if (error)
		return error;
	commission_list(commission, &out->groups, &out->n_groups, outcome);
	outcome->response = &out->base;
	return 0;
}

const struct rpc withdraw_liveness_rpc = {
	.path = "/biomatch.v1.LivenessService/WithdrawLiveness",
	.operation = POLICY_CALIBRATE,
	.officer = OFFICER_NEEDED,
	.request = &biomatch__v1__withdraw_liveness_request__descriptor,
	.state_size = sizeof(struct commission),
	.audit = true,
	.shared = true,
	.prepare = commission_prepare_withdraw,
	.read = commission_read,
	.apply = commission_withdraw,
};
