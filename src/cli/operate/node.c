/* The command `node retire`. */
#include "cli/cli.h"

int run_node_retire(struct cli *cli)
{
	static const struct method method = {WIRE_RPC(AdminService, RetireNode)};
	Biomatch__V1__RetireNodeRequest request = BIOMATCH__V1__RETIRE_NODE_REQUEST__INIT;
	const Biomatch__V1__RetireNodeResponse *response;
	char head[RECEIPT_LEN + 1];
	ProtobufCMessage *reply;
	int result;

	request.purpose = (char *)(uintptr_t)cli->options.purpose;
	request.node = cli->options.args[0];
	result = cli_call(cli, &method, &request.base, &reply);
	if (result || cli->options.json)
		return result ?: print_json(reply);
	response = WIRE_AS(RetireNodeResponse, reply);
	receipt_format(response->head, head);
	print_fact("retired", "%s; every node keeps its audit log", request.node);
	print_fact("head", "%s", head);
	if (response->entries_lost)
		print_fact("gap", "it did not stop in order, so its last decisions may be missing");
	print_receipt(response->receipt);
	return EXIT_DONE;
}
