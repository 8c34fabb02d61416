/* The counts from which a month's error rates follow. */
#include <unistd.h>

#include "all_nodes.h"
#include "rate_counts.h"
#include "service/core/afterwork.h"
#include "service/core/feature.h"
#include "service/replication/notices/notices.h"

/* People in a group whose rates are shown. */
#define ERROR_RATES_LEAST 10

/* "2026-11" */
static bool error_rates_is_month(const char *text)
{
	static const char shape[] = "0000-00";
	size_t i = 0;

	while (shape[i] && (shape[i] == '-' ? text[i] == '-' : text[i] >= '0' && text[i] <= '9'))
		i++;
	return !shape[i] && !text[i];
}

static int error_rates_prepare(struct service_call *call)
{
	const Biomatch__V1__GetErrorRatesRequest *request = CALL_REQUEST(call, GetErrorRates);
	int error = call_allow(call, request->purpose, NULL);

	if (!error && !error_rates_is_month(request->month))
		error = call_fail(call, BM_EINVAL, "month", "a month is written as in 2026-11");
	return error;
}

/* The name by which a cluster knows this daemon, else its machine's. */
static char *error_rates_node(struct service_call *call)
{
	const char *node = call->service->options.cluster.node;
	char host[256] = "";

	if (!node && !gethostname(host, sizeof(host) - 1))
		node = host;
	return node ? arena_strndup(&call->arena, node, strlen(node)) : NULL;
}

/* Of a few people, a group's rates would say something about each of them. */
static int error_rates_hide_few(struct service_call *call, Biomatch__V1__GetErrorRatesResponse *out)
{
	struct rates_cell *cell = call_alloc(call, sizeof(*cell));
	size_t n = 0;

	if (!cell)
		return BM_ENOMEM;
	for (size_t i = 0; i < out->n_counts; i++) {
		const ProtobufCBinaryData *counts = &out->counts[i]->counts;
		struct rates_figure fnmr = {0};

		if (*out->counts[i]->attribute) {
			int error = rates_unpack((struct bytes){counts->data, counts->len}, cell);

			if (error)
				return error;
			rates_fnmr(cell, RATES_AS_DECIDED, &fnmr);
			if (fnmr.people < ERROR_RATES_LEAST)
				continue;
		}
		out->counts[n++] = out->counts[i];
	}
	out->n_counts = n;
	return 0;
}

/* In a field of their own, so that whoever adds up the counts meets none twice. */
static int error_rates_part_ages(struct service_call *call,
				 Biomatch__V1__GetErrorRatesResponse *out)
{
	size_t n = 0;

	out->by_reference_age = call_alloc(call, out->n_counts * sizeof(*out->by_reference_age));
	if (!out->by_reference_age)
		return BM_ENOMEM;
	for (size_t i = 0; i < out->n_counts; i++) {
		if (!strcmp(out->counts[i]->attribute, RATE_SAMPLE_REFERENCE_AGE))
			out->by_reference_age[out->n_by_reference_age++] = out->counts[i];
		else
			out->counts[n++] = out->counts[i];
	}
	out->n_counts = n;
	return 0;
}

static bool error_rates_wants_all(const struct service_call *call)
{
	const Biomatch__V1__GetErrorRatesRequest *request = CALL_REQUEST(call, GetErrorRates);

	return request->all_nodes && call->service->ledger;
}

static int error_rates_cover(struct service_call *call, struct db_txn *txn,
			     Biomatch__V1__GetErrorRatesResponse *out)
{
	struct all_nodes *all = call->state;
	int error = coverage_add_pair(call->service, txn, &all->coverage);

	if (!error && error_rates_wants_all(call))
		error = all_nodes_add(call, all, out);
	else if (call->service->ledger)
		all->coverage.has_unknown = true;
	return error ?: coverage_to_wire(call, &all->coverage, &out->coverage);
}

static int error_rates_await(struct service_call *call, struct outcome *outcome)
{
	(void)outcome;
	afterwork_await(call->service);
	return error_rates_wants_all(call) ? all_nodes_read(call, call->state) : 0;
}

/* On the writer's thread, since what is counted reaches the store there. */
static int error_rates_read(struct service_call *call, struct db_txn *txn, struct outcome *outcome)
{
	const Biomatch__V1__GetErrorRatesRequest *request = CALL_REQUEST(call, GetErrorRates);
	Biomatch__V1__GetErrorRatesResponse *out =
		call_message(call, &biomatch__v1__get_error_rates_response__descriptor);
	int error = out ? rate_counts_read(call, txn, request->month, out) : BM_ENOMEM;

	if (!error)
		error = FEATURES_ASK(call->service, month_report, call, txn, request->month,
				     &out->base);
	if (error)
		return error;
	out->node = error_rates_node(call);
	error = out->node ? error_rates_cover(call, txn, out) : BM_ENOMEM;
	if (!error && (!request->by_series || error_rates_wants_all(call)))
		error = all_nodes_join_series(call, out);
	if (!error)
		error = error_rates_hide_few(call, out);
	if (!error)
		error = error_rates_part_ages(call, out);
	if (error)
		return error;
	outcome->response = &out->base;
	outcome->listed = out->n_counts;
	return 0;
}

const struct rpc get_error_rates_rpc = {
	RPC_OF(AdminService, GetErrorRates),
	.operation = POLICY_REPORT,
	.state_size = sizeof(struct all_nodes),
	.audit = true,
	.prepare = error_rates_prepare,
	.read = error_rates_await,
	.read_pool = notices_pool,
	.apply = error_rates_read,
};
