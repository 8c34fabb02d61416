/*
 * The calls by which an operator sees, accepts and withdraws thresholds. A read thread works out
 * the changes and the answer, so that the writer only has to store them.
 */
#include "service/core/audit_entry.h"
#include "summary.h"

/* An answer with this many endpoints stays within WIRE_MAX_FIELDS. */
#define COMMISSION_MAX_LISTED 400

enum commission_action {
	COMMISSION_SHOW,
	COMMISSION_ACCEPT,
	COMMISSION_FORCE,
	COMMISSION_WITHDRAW
};

struct commission {
	enum commission_action action;
	struct overview overview;
	Biomatch__V1__CameraGroup **groups;
	size_t n_groups;
	Biomatch__V1__CameraList *list;
	const Biomatch__V1__CameraGroup *borrower; /* the last one; NULL before the first */
};

static int commission_prepare(struct service_call *call, enum commission_action action)
{
	*(struct commission *)call->state = (struct commission){.action = action};
	return call_check_text(call, "cameras", call_text(call, "cameras"), 0,
			       POLICY_CAMERAS_LEN - 1)
		       ?: call_allow(call, call_text(call, "purpose"), NULL);
}

/*
 * With `force`, an endpoint with too few people uses the scores of all endpoints with the same
 * cameras.
 */
static int commission_borrow(struct commission *commission, Biomatch__V1__CameraGroup *row)
{
	const Biomatch__V1__CameraGroup *last = commission->borrower;

	commission->borrower = row;
	if (!last || strcmp(last->cameras, row->cameras) != 0)
		return overview_learn_together(&commission->overview, row->cameras, row->target,
					       &row->learnt);
	row->learnt = last->learnt;
	return 0;
}

static int commission_propose(struct commission *commission, struct overview_endpoint *one)
{
	const bool is_forced = commission->action == COMMISSION_FORCE;
	Biomatch__V1__CameraGroup *row = &one->row;

	if (row->people >= (is_forced ? OVERVIEW_SOME_PEOPLE : PROPOSAL_PEOPLE))
		return overview_learn(&commission->overview, one->odds, row->people, row->target,
				      &row->learnt);
	return is_forced ? commission_borrow(commission, row) : 0;
}

static void commission_plan(enum commission_action action, struct overview_endpoint *one)
{
	Biomatch__V1__CameraGroup *row = &one->row;

	if (action == COMMISSION_WITHDRAW)
		row->changed = row->accepted || one->is_damaged;
	else
		row->changed = action != COMMISSION_SHOW && row->learnt;
	if (!row->changed)
		return;
	row->accepted = action == COMMISSION_WITHDRAW ? NULL : row->learnt;
	row->accepted_for = row->drift = (char *)(uintptr_t) "";
	one->has_item = true;
}

static int commission_list_groups(struct service_call *call, struct commission *commission)
{
	struct summary *line;
	int error = summary_make(&commission->overview, &line, &commission->n_groups);

	commission->groups =
		call_alloc(call, (commission->n_groups + 1) * sizeof(*commission->groups));
	if (!commission->groups)
		return BM_ENOMEM;
	for (size_t i = 0; !error && line; line = line->next) {
		Biomatch__V1__CameraGroup *row = commission->groups[i++] = &line->row;

		if (commission->action == COMMISSION_WITHDRAW) {
			row->changed = line->changed || row->accepted;
			row->accepted = NULL;
		} else {
			row->changed = line->all && line->changed == line->all;
		}
		error = overview_learn_together(&commission->overview, row->cameras, row->target,
						&row->learnt);
	}
	return error;
}

static bool commission_needs_attention(const Biomatch__V1__CameraGroup *row)
{
	return row->is_dim || *row->drift || *row->accepted_for;
}

static int commission_list_endpoints(struct service_call *call, struct commission *commission)
{
	const struct overview *overview = &commission->overview;
	Biomatch__V1__CameraList *list = call_message(call, &biomatch__v1__camera_list__descriptor);
	Biomatch__V1__CameraGroup **rows = call_alloc(call, COMMISSION_MAX_LISTED * sizeof(*rows));

	if (!list || !rows)
		return BM_ENOMEM;
	list->endpoints = rows;
	list->total = (uint32_t)overview->n;
	for (size_t i = 0; i < overview->n; i++) {
		Biomatch__V1__CameraGroup *row = &overview->endpoints[i].row;

		list->changed += row->changed != 0;
		if (list->n_endpoints < COMMISSION_MAX_LISTED &&
		    (overview->n <= COMMISSION_MAX_LISTED || commission_needs_attention(row)))
			rows[list->n_endpoints++] = row;
	}
	commission->list = list;
	return 0;
}

static int commission_read(struct service_call *call, struct outcome *outcome)
{
	struct commission *commission = call->state;
	struct overview *overview = &commission->overview;
	int error;

	(void)outcome;
	*overview = (struct overview){.from = thresholds_of_call(call),
				      .only = call_text(call, "cameras")};
	error = overview_load(overview);
	for (size_t i = 0; !error && i < overview->n; i++) {
		error = commission_propose(commission, &overview->endpoints[i]);
		commission_plan(commission->action, &overview->endpoints[i]);
	}
	if (!error)
		error = commission_list_groups(call, commission);
	if (!error && !commission->n_groups && *overview->only)
		return call_fail(call, BM_EINVAL, "cameras",
				 "no such cameras learn a threshold; 'biomatch liveness show' "
				 "lists those that do");
	return error ?: commission_list_endpoints(call, commission);
}

/* Puts a threshold into force, or the default for NULL, and enters that in the audit log. */
static int commission_change(struct service_call *call, struct db_txn *txn,
			     const Biomatch__V1__CameraGroup *row,
			     const Biomatch__V1__LearntThreshold *to)
{
	Biomatch__V1__AuditLiveness liveness = BIOMATCH__V1__AUDIT_LIVENESS__INIT;
	Biomatch__V1__AuditEntry entry = BIOMATCH__V1__AUDIT_ENTRY__INIT;
	char *reasons[] = {(char *)(uintptr_t)(to ? "accepted" : "withdrawn"), row->cameras,
			   row->endpoint};

	liveness.threshold = to ? to->threshold : call->pack->liveness_lenient;
	liveness.score = to ? to->median : 0;
	liveness.networks = (char *)(uintptr_t)call->pack->liveness_id;
	liveness.cameras = row->cameras;
	entry.liveness = &liveness;
	entry.endpoint = call->client.uri;
	entry.purpose = row->purpose;
	entry.target_rate = row->target;
	entry.compared = row->people;
	entry.reasons = reasons;
	entry.n_reasons = *row->endpoint ? 3 : 2;
	return thresholds_apply(call->service, txn, &entry, to ? to->referred : NULL)
		       ?: audit_entry_leave(call->service, txn, "liveness", NULL, NULL, entry);
}

static int commission_prepare_measure(struct service_call *call)
{
	return commission_prepare(call, COMMISSION_SHOW);
}

static int commission_measure(struct service_call *call, struct outcome *outcome)
{
	const struct commission *commission = call->state;
	Biomatch__V1__MeasureLivenessResponse *out =
		call_message(call, &biomatch__v1__measure_liveness_response__descriptor);
	const int error = out ? commission_read(call, outcome) : BM_ENOMEM;

	if (error)
		return error;
	out->groups = commission->groups;
	out->n_groups = outcome->listed = commission->n_groups;
	out->list = commission->list;
	outcome->response = &out->base;
	return 0;
}

const struct rpc measure_liveness_rpc = {
	RPC_OF(LivenessService, MeasureLiveness), .operation = POLICY_CALIBRATE,
	.state_size = sizeof(struct commission),  .audit = true,
	.prepare = commission_prepare_measure,    .read = commission_measure,
};

static int commission_prepare_accept(struct service_call *call)
{
	const Biomatch__V1__AcceptLivenessRequest *request = CALL_REQUEST(call, AcceptLiveness);
	const enum commission_action action = request->force ? COMMISSION_FORCE : COMMISSION_ACCEPT;

	return commission_prepare(call, action) ?: call_check_request_id(call, request->request_id);
}

static int commission_accept(struct service_call *call, struct db_txn *txn, struct outcome *outcome)
{
	const struct commission *commission = call->state;
	Biomatch__V1__AcceptLivenessResponse *out =
		call_message(call, &biomatch__v1__accept_liveness_response__descriptor);
	int error = out ? 0 : BM_ENOMEM;

	for (size_t i = 0; !error && i < commission->overview.n; i++) {
		const Biomatch__V1__CameraGroup *row = &commission->overview.endpoints[i].row;

		if (row->changed)
			error = commission_change(call, txn, row, row->accepted);
	}
	if (error)
		return error;
	out->groups = commission->groups;
	out->n_groups = outcome->listed = commission->n_groups;
	out->list = commission->list;
	outcome->response = &out->base;
	return 0;
}

const struct rpc accept_liveness_rpc = {
	RPC_OF(LivenessService, AcceptLiveness),
	.operation = POLICY_CALIBRATE,
	.officer = OFFICER_NEEDED,
	.state_size = sizeof(struct commission),
	.audit = true,
	.shared = true,
	.prepare = commission_prepare_accept,
	.read = commission_read,
	.apply = commission_accept,
};

static int commission_prepare_withdraw(struct service_call *call)
{
	const Biomatch__V1__WithdrawLivenessRequest *request = CALL_REQUEST(call, WithdrawLiveness);
	int error = commission_prepare(call, COMMISSION_WITHDRAW);

	if (!error && !*request->cameras)
		error = call_fail(call, BM_EMISSING, "cameras", "name a site, or its cameras");
	return error ?: call_check_request_id(call, request->request_id);
}

/* Another node may have accepted a threshold that the read thread has not seen. */
static int commission_withdraw_endpoint(struct service_call *call, struct db_txn *txn,
					const Biomatch__V1__CameraGroup *row)
{
	const struct thresholds from = thresholds_of_call(call);
	const Biomatch__V1__CameraGroup *stored = NULL;
	const int error = row->changed ? 0 : thresholds_read(&from, txn, row->endpoint, &stored);

	return row->changed || (stored && stored->accepted)
		       ? commission_change(call, txn, row, NULL)
		       : error;
}

/* A group's item stays unless its whole class is named, since renamed cameras may still use it. */
static bool commission_ends_group(const struct overview *overview, const char *cameras)
{
	const char *class = strchr(overview->only, '/');

	return overview_wants(overview, cameras) &&
	       (!class || !strpbrk(class + 1, "/:") || !policy_has_estate(overview->from.policy));
}

static int commission_withdraw(struct service_call *call, struct db_txn *txn,
			       struct outcome *outcome)
{
	const struct commission *commission = call->state;
	const struct overview *overview = &commission->overview;
	Biomatch__V1__WithdrawLivenessResponse *out =
		call_message(call, &biomatch__v1__withdraw_liveness_response__descriptor);
	int error = out ? 0 : BM_ENOMEM;

	for (size_t i = 0; !error && i < overview->n; i++)
		error = commission_withdraw_endpoint(call, txn, &overview->endpoints[i].row);
	for (const struct group_threshold *at = overview->from.groups; !error && at;
	     at = at->next) {
		if (commission_ends_group(overview, at->stored->cameras))
			error = commission_change(call, txn, at->stored, NULL);
	}
	if (error)
		return error;
	out->groups = commission->groups;
	out->n_groups = outcome->listed = commission->n_groups;
	out->list = commission->list;
	outcome->response = &out->base;
	return 0;
}

const struct rpc withdraw_liveness_rpc = {
	RPC_OF(LivenessService, WithdrawLiveness),
	.operation = POLICY_CALIBRATE,
	.officer = OFFICER_NEEDED,
	.state_size = sizeof(struct commission),
	.audit = true,
	.shared = true,
	.prepare = commission_prepare_withdraw,
	.read = commission_read,
	.apply = commission_withdraw,
};
