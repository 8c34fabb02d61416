/* policy propose, rollback, approve, show, list: the policy, and how two persons change it. */
#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "base/conf/yaml.h"
#include "base/file.h"
#include "base/parse.h"
#include "biomatch/v1/policy_service.pb-c.h"
#include "cli/command.h"
#include "cli/core/policy_file.h"

static const struct method propose_method = {WIRE_RPC(PolicyService, ProposePolicy),
					     .missing_is_no = true};
static const struct method approve_method = {WIRE_RPC(PolicyService, ApprovePolicy),
					     .missing_is_no = true};
static const struct method get_method = {WIRE_RPC(PolicyService, GetPolicy), .missing_is_no = true};
static const struct method list_method = {WIRE_RPC(PolicyService, ListPolicies),
					  .missing_is_no = true};

static const char *policy_state_text(Biomatch__V1__PolicyState state)
{
	return enum_text(&biomatch__v1__policy_state__descriptor, (int)state, "POLICY_STATE_");
}

static int policy_number(const struct cli *cli, const char *text, uint64_t *out)
{
	return parse_uint(text, 1, UINT64_MAX, out)
		       ? cli_fail(cli, EXIT_USAGE,
				  &(struct failure){.message = "NUMBER is not a number from 1",
						    .hint = "biomatch policy list shows them"})
		       : EXIT_DONE;
}

/* Text of several lines, each clean for a terminal. */
static void policy_print_lines(const char *text, const char *before)
{
	char line[1024], clean[4 * sizeof(line)];

	while (*text) {
		size_t len = strcspn(text, "\n");

		snprintf(line, sizeof(line), "%.*s", (int)(len < sizeof(line) ? len : sizeof(line)),
			 text);
		text_clean(line, clean, sizeof(clean));
		printf("%s%s\n", before, clean);
		text += len + (text[len] == '\n');
	}
}

static void policy_print_decision(const char *what, const char *officer, const char *endpoint,
				  const Google__Protobuf__Timestamp *at)
{
	char when[32], who[4 * 64 + 1];

	if (!at)
		return;
	time_format(at, when);
	text_clean(officer, who, sizeof(who));
	if (*endpoint)
		print_fact(what, "%s by %s at %s", when, who, endpoint);
	else
		print_fact(what, "%s, as the service's first version", when);
}

static void policy_print_version(const Biomatch__V1__PolicyVersion *version)
{
	char when[32];

	if (version->number)
		print_fact("number", "%" PRIu64, version->number);
	print_fact("version", "%s, %s", version->version, policy_state_text(version->state));
	policy_print_decision("proposed", version->proposer, version->proposed_by,
			      version->proposed_at);
	policy_print_decision("approved", version->approver, version->approved_by,
			      version->approved_at);
	if (!version->active_from)
		return;
	time_format(version->active_from, when);
	print_fact("in force from", "%s", when);
}

static int policy_propose(struct cli *cli, Biomatch__V1__ProposePolicyRequest request)
{
	Google__Protobuf__Timestamp from = GOOGLE__PROTOBUF__TIMESTAMP__INIT;
	const Biomatch__V1__ProposePolicyResponse *response;
	char id[REQUEST_ID_LEN + 1];
	ProtobufCMessage *reply;
	int result = cli_request_id(cli, id, &request.request_id);

	request.purpose = (char *)(uintptr_t)cli->options.purpose;
	request.confirm = cli->options.confirm;
	from.seconds = cli->options.from_s;
	if (from.seconds)
		request.active_from = &from;
	if (!result)
		result = cli_call(cli, &propose_method, &request.base, &reply);
	if (result)
		return result;
	if (cli->options.json)
		return print_json(reply);
	response = WIRE_AS(ProposePolicyResponse, reply);
	policy_print_version(response->version);
	print_receipt(response->receipt);
	putchar('\n');
	policy_print_lines(response->difference, "");
	printf("\nAnother person approves it at another endpoint: biomatch policy approve %" PRIu64
	       "\n",
	       response->version->number);
	return EXIT_DONE;
}

int run_policy_propose(struct cli *cli)
{
	Biomatch__V1__ProposePolicyRequest request = BIOMATCH__V1__PROPOSE_POLICY_REQUEST__INIT;
	char path[PATH_MAX], *text = NULL;
	uint8_t *data;
	size_t len;
	int error, result = policy_file_resolve(cli, cli->options.args[0], path);

	if (result)
		return result;
	error = file_read(path, YAML_MAX_BYTES, &data, &len);
	if (!error) {
		text = strndup((const char *)data, len);
		free(data);
		error = text ? 0 : BM_ENOMEM;
	}
	if (error == BM_EINVAL && errno == EFBIG)
		return cli_fail(
			cli, EXIT_LOCAL,
			&(struct failure){
				.message = "the policy has more than 1 MiB, so no daemon loads it",
				.hint = "remove comments, or join groups of the estate"});
	if (error)
		return cli_fail_file(cli, "read the policy", error);
	request.policy = text;
	result = policy_propose(cli, request);
	free(text);
	return result;
}

int run_policy_rollback(struct cli *cli)
{
	Biomatch__V1__ProposePolicyRequest request = BIOMATCH__V1__PROPOSE_POLICY_REQUEST__INIT;
	int result = policy_number(cli, cli->options.args[0], &request.earlier);

	return result ? result : policy_propose(cli, request);
}

int run_policy_approve(struct cli *cli)
{
	Biomatch__V1__ApprovePolicyRequest request = BIOMATCH__V1__APPROVE_POLICY_REQUEST__INIT;
	const Biomatch__V1__ApprovePolicyResponse *response;
	char id[REQUEST_ID_LEN + 1];
	ProtobufCMessage *reply;
	int result = policy_number(cli, cli->options.args[0], &request.number);

	if (!result)
		result = cli_request_id(cli, id, &request.request_id);
	request.purpose = (char *)(uintptr_t)cli->options.purpose;
	if (!result)
		result = cli_call(cli, &approve_method, &request.base, &reply);
	if (result)
		return result;
	if (cli->options.json)
		return print_json(reply);
	response = WIRE_AS(ApprovePolicyResponse, reply);
	policy_print_version(response->version);
	print_receipt(response->receipt);
	return EXIT_DONE;
}

int run_policy_show(struct cli *cli)
{
	Biomatch__V1__GetPolicyRequest request = BIOMATCH__V1__GET_POLICY_REQUEST__INIT;
	const Biomatch__V1__GetPolicyResponse *response;
	const struct options *o = &cli->options;
	ProtobufCMessage *reply;
	int result = o->n_args ? policy_number(cli, o->args[0], &request.number) : EXIT_DONE;

	request.purpose = (char *)(uintptr_t)o->purpose;
	if (!result)
		result = cli_call(cli, &get_method, &request.base, &reply);
	if (result)
		return result;
	if (o->json)
		return print_json(reply);
	response = WIRE_AS(GetPolicyResponse, reply);
	policy_print_version(response->version);
	if (*response->difference) {
		printf("\nWhat it changed:\n");
		policy_print_lines(response->difference, "  ");
	}
	if (*response->faults) {
		printf("\nIts text:\n");
		policy_print_lines(response->policy, "  ");
		printf("\nWhy the daemon cannot load it:\n");
		policy_print_lines(response->faults, "  ");
		if (response->n_purposes)
			printf("\nThe daemon's file stands in for it, with these purposes.\n");
	}
	for (size_t i = 0; i < response->n_purposes; i++) {
		printf("\n%s\n", response->purposes[i]->name);
		policy_print_lines(response->purposes[i]->settings, "  ");
	}
	return EXIT_DONE;
}

int run_policy_list(struct cli *cli)
{
	Biomatch__V1__ListPoliciesRequest request = BIOMATCH__V1__LIST_POLICIES_REQUEST__INIT;
	const Biomatch__V1__ListPoliciesResponse *response;
	struct table *table;
	ProtobufCMessage *reply;
	int result;

	request.purpose = (char *)(uintptr_t)cli->options.purpose;
	result = cli_call(cli, &list_method, &request.base, &reply);
	if (result)
		return result;
	if (cli->options.json)
		return print_json(reply);
	response = WIRE_AS(ListPoliciesResponse, reply);
	table = table_new(6);
	table_add(table, "number", "version", "state", "in force from", "proposer", "approver",
		  NULL);
	for (size_t i = 0; i < response->n_versions; i++) {
		const Biomatch__V1__PolicyVersion *version = response->versions[i];
		char number[24], from[32];

		snprintf(number, sizeof(number), "%" PRIu64, version->number);
		time_format(version->active_from, from);
		table_add(table, number, version->version, policy_state_text(version->state), from,
			  version->proposer, version->approver, NULL);
	}
	table_print(table);
	table_free(table);
	return EXIT_DONE;
}
