/* liveness show, accept, withdraw: the thresholds of each kind of camera and place. */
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
	snprintf(out, LIVENESS_CELL, "%.6g refers %s", (double)threshold->threshold,
		 share_text(threshold->referred, "", share));
	return out;
}

static void liveness_add_row(struct table *table, const Biomatch__V1__CameraGroup *group)
{
	char target[16], people[64], needed[16], accepted[LIVENESS_CELL], learnt[LIVENESS_CELL];

	snprintf(target, sizeof(target), "%g %%", 100 * group->target);
	snprintf(people, sizeof(people), "%u (%u referred)", group->people, group->people_referred);
	snprintf(needed, sizeof(needed), "%u", group->people_needed);
	table_add(table, group->purpose, group->cameras, target,
		  liveness_threshold_text(group->accepted, "NOT COMMISSIONED", accepted), people,
		  needed, liveness_threshold_text(group->learnt, "-", learnt), NULL);
}

static void liveness_print(Biomatch__V1__CameraGroup *const *groups, size_t n, bool has_period)
{
	struct table *table;

	if (!n) {
		puts("No cameras learn a threshold: no purpose has pad_bpcer, or no endpoint has "
		     "used one.");
		return;
	}
	table = table_new(has_period ? 7 : 4);
	table_add(table, "purpose", "cameras", "target", "in force", "people", "more needed",
		  "learnt", NULL);
	for (size_t i = 0; i < n; i++)
		liveness_add_row(table, groups[i]);
	table_print(table);
	table_free(table);
}

int run_liveness_show(struct cli *cli)
{
	static const struct method method = {"/biomatch.v1.LivenessService/MeasureLiveness",
					     &biomatch__v1__measure_liveness_response__descriptor,
					     false};
	Biomatch__V1__MeasureLivenessRequest request = BIOMATCH__V1__MEASURE_LIVENESS_REQUEST__INIT;
	const Biomatch__V1__MeasureLivenessResponse *answer;
	ProtobufCMessage *reply;
	struct filter period;
	int result;

	filter_init(&period, &cli->options);
	request.purpose = (char *)(uintptr_t)cli->options.purpose;
	request.cameras = cli->options.n_args ? cli->options.args[0] : request.cameras;
	request.from = period.message.captured_from;
	request.before = period.message.captured_before;
	result = cli_call(cli, &method, &request.base, &reply);
	if (result || cli->options.json)
		return result ?: print_json(reply);
	answer = (const void *)reply;
	liveness_print(answer->groups, answer->n_groups, request.from);
	return EXIT_DONE;
}

static int liveness_print_accepted(const struct cli *cli,
				   const Biomatch__V1__AcceptLivenessResponse *answer)
{
	size_t accepted = 0;
	int result;

	for (size_t i = 0; i < answer->n_groups; i++)
		accepted += answer->groups[i]->changed != 0;
	result = accepted && accepted == answer->n_groups ? EXIT_DONE : EXIT_REFER;
	if (cli->options.json)
		return print_json(&answer->base) ?: result;
	liveness_print(answer->groups, answer->n_groups, true);
	print_fact("accepted", "%zu of %zu%s", accepted, answer->n_groups,
		   accepted < answer->n_groups ? "; the others need more people" : "");
	print_receipt(answer->receipt);
	return result;
}

int run_liveness_accept(struct cli *cli)
{
	static const struct method method = {"/biomatch.v1.LivenessService/AcceptLiveness",
					     &biomatch__v1__accept_liveness_response__descriptor,
					     false};
	Biomatch__V1__AcceptLivenessRequest request = BIOMATCH__V1__ACCEPT_LIVENESS_REQUEST__INIT;
	char id[REQUEST_ID_LEN + 1];
	ProtobufCMessage *reply;
	struct filter period;
	int result = cli_request_id(cli, id, &request.request_id);

	filter_init(&period, &cli->options);
	request.purpose = (char *)(uintptr_t)cli->options.purpose;
	request.cameras = cli->options.n_args ? cli->options.args[0] : request.cameras;
	request.force = cli->options.force;
	request.from = period.message.captured_from;
	request.before = period.message.captured_before;
	if (!result)
		result = cli_call(cli, &method, &request.base, &reply);
	return result ?: liveness_print_accepted(cli, (const void *)reply);
}

static void liveness_print_withdrawn(const ProtobufCMessage *reply)
{
	const Biomatch__V1__WithdrawLivenessResponse *answer = (const void *)reply;

	liveness_print(answer->groups, answer->n_groups, false);
	print_receipt(answer->receipt);
}

const struct call liveness_withdraw = {
	.method = {"/biomatch.v1.LivenessService/WithdrawLiveness",
		   &biomatch__v1__withdraw_liveness_response__descriptor, false},
	.request = &biomatch__v1__withdraw_liveness_request__descriptor,
	.arguments = {"cameras"},
	.print = liveness_print_withdrawn,
};
