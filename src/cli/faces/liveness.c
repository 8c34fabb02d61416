/* liveness show, accept, withdraw: the thresholds of the endpoints. */
#include <stdio.h>

#include "biomatch/v1/liveness_service.pb-c.h"
#include "cli/command.h"

#define LIVENESS_CELL 96

static const char *liveness_threshold_text(const Biomatch__V1__LearntThreshold *threshold,
					   const char *none, char out[LIVENESS_CELL])
{
	char share[64];

	if (!threshold)
		return none;
	snprintf(out, LIVENESS_CELL, "%.3g refers %s", (double)threshold->threshold,
		 share_text(threshold->referred, "", share));
	return out;
}

static const char *liveness_in_force(const Biomatch__V1__CameraGroup *row, char out[LIVENESS_CELL])
{
	if (row->accepted)
		snprintf(out, LIVENESS_CELL, "%.3g%s", (double)row->accepted->threshold,
			 *row->endpoint ? "" : " or more");
	else if (row->uncommissioned && row->uncommissioned < row->endpoints)
		snprintf(out, LIVENESS_CELL, "%u of %u NOT COMMISSIONED", row->uncommissioned,
			 row->endpoints);
	else
		return "NOT COMMISSIONED";
	return out;
}

static void liveness_print_groups(Biomatch__V1__CameraGroup *const *groups, size_t n)
{
	struct table *table = table_new(4);
	char target[16], accepted[LIVENESS_CELL];

	table_add(table, "purpose", "cameras", "target", "in force", NULL);
	for (size_t i = 0; i < n; i++) {
		snprintf(target, sizeof(target), "%g %%", 100 * groups[i]->target);
		table_add(table, groups[i]->purpose, groups[i]->cameras, target,
			  liveness_in_force(groups[i], accepted), NULL);
	}
	table_print(table);
	table_free(table);
}

static void liveness_add_endpoint(struct table *table, const Biomatch__V1__CameraGroup *row)
{
	char people[16], median[16], needed[32], accepted[LIVENESS_CELL], learnt[LIVENESS_CELL];

	snprintf(people, sizeof(people), "%u", row->people);
	snprintf(median, sizeof(median), "%.3g", (double)row->median);
	snprintf(needed, sizeof(needed), "needs %u more", row->people_needed);
	table_add(table, row->endpoint, liveness_in_force(row, accepted), people,
		  row->people ? median : "-", liveness_threshold_text(row->learnt, needed, learnt),
		  NULL);
}

static void liveness_print_notes(const Biomatch__V1__CameraGroup *row)
{
	if (row->is_dim)
		print_fact("dim", "%s: people look much less live than at its neighbours",
			   row->endpoint);
	if (*row->drift)
		print_fact("drifted", "%s refers %s people than when it was commissioned",
			   row->endpoint, row->drift);
	if (*row->accepted_for)
		print_fact("renamed", "%s keeps the threshold that was accepted for %s",
			   row->endpoint, row->accepted_for);
}

static void liveness_print_endpoints(const Biomatch__V1__CameraList *list)
{
	struct table *table = table_new(5);

	putchar('\n');
	table_add(table, "endpoint", "in force", "people", "median", "proposed", NULL);
	for (size_t i = 0; i < list->n_endpoints; i++)
		liveness_add_endpoint(table, list->endpoints[i]);
	table_print(table);
	table_free(table);
	for (size_t i = 0; i < list->n_endpoints; i++)
		liveness_print_notes(list->endpoints[i]);
}

static void liveness_print(Biomatch__V1__CameraGroup *const *groups, size_t n,
			   const Biomatch__V1__CameraList *list)
{
	if (!n) {
		puts("No cameras learn a threshold: no purpose has pad_bpcer, or no endpoint has "
		     "used one.");
		return;
	}
	liveness_print_groups(groups, n);
	if (!list)
		return;
	if (list->n_endpoints)
		liveness_print_endpoints(list);
	if (list->n_endpoints < list->total)
		print_fact("not listed", "%zu endpoints; name a site or SITE/CLASS to see them",
			   list->total - list->n_endpoints);
}

int run_liveness_show(struct cli *cli)
{
	static const struct method method = {WIRE_RPC(LivenessService, MeasureLiveness)};
	Biomatch__V1__MeasureLivenessRequest request = BIOMATCH__V1__MEASURE_LIVENESS_REQUEST__INIT;
	const Biomatch__V1__MeasureLivenessResponse *answer;
	ProtobufCMessage *reply;
	int result;

	request.purpose = (char *)(uintptr_t)cli->options.purpose;
	request.cameras = cli->options.n_args ? cli->options.args[0] : request.cameras;
	result = cli_call(cli, &method, &request.base, &reply);
	if (result || cli->options.json)
		return result ?: print_json(reply);
	answer = WIRE_AS(MeasureLivenessResponse, reply);
	liveness_print(answer->groups, answer->n_groups, answer->list);
	return EXIT_DONE;
}

static int liveness_print_accepted(const struct cli *cli,
				   const Biomatch__V1__AcceptLivenessResponse *answer)
{
	const Biomatch__V1__CameraList *list = answer->list;
	const size_t all = list ? list->total : 0, accepted = list ? list->changed : 0;
	const int result = accepted && accepted == all ? EXIT_DONE : EXIT_REFER;

	if (cli->options.json)
		return print_json(&answer->base) ?: result;
	liveness_print(answer->groups, answer->n_groups, list);
	print_fact("accepted", "%zu of %zu%s", accepted, all,
		   accepted < all ? "; the others need more people" : "");
	print_receipt(answer->receipt);
	return result;
}

int run_liveness_accept(struct cli *cli)
{
	static const struct method method = {WIRE_RPC(LivenessService, AcceptLiveness)};
	Biomatch__V1__AcceptLivenessRequest request = BIOMATCH__V1__ACCEPT_LIVENESS_REQUEST__INIT;
	char id[REQUEST_ID_LEN + 1];
	ProtobufCMessage *reply;
	int result = cli_request_id(cli, id, &request.request_id);

	request.purpose = (char *)(uintptr_t)cli->options.purpose;
	request.cameras = cli->options.n_args ? cli->options.args[0] : request.cameras;
	request.force = cli->options.force;
	if (!result)
		result = cli_call(cli, &method, &request.base, &reply);
	return result ?: liveness_print_accepted(cli, WIRE_AS(AcceptLivenessResponse, reply));
}

static void liveness_print_withdrawn(const ProtobufCMessage *reply)
{
	const Biomatch__V1__WithdrawLivenessResponse *answer =
		WIRE_AS(WithdrawLivenessResponse, reply);

	liveness_print(answer->groups, answer->n_groups, answer->list);
	print_receipt(answer->receipt);
}

const struct call liveness_withdraw = {
	.method = {WIRE_RPC(LivenessService, WithdrawLiveness)},
	.arguments = {"cameras"},
	.print = liveness_print_withdrawn,
};
