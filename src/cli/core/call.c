/* Commands that are one call: the request is made of purpose, request id and arguments. */
#include <stdlib.h>

#include "cli/command.h"

static int call_fill(const struct cli *cli, ProtobufCMessage *request,
		     char room[REQUEST_ID_LEN + 1])
{
	char *id;
	int result = cli_request_id(cli, room, &id);

	cli_set_text(request, "request_id", id);
	cli_set_text(request, "purpose", cli->options.purpose);
	for (size_t i = 0; cli->call->arguments[i]; i++)
		cli_set_text(request, cli->call->arguments[i], cli->options.args[i]);
	return result;
}

int run_call(struct cli *cli)
{
	const struct call *call = cli->call;
	ProtobufCMessage *reply, *request = malloc(call->method.request->sizeof_message);
	char id[REQUEST_ID_LEN + 1];
	int result;

	if (!request)
		return cli_fail_file(cli, "make the request", BM_ENOMEM);
	protobuf_c_message_init(call->method.request, request);
	result = call_fill(cli, request, id);
	if (result == EXIT_DONE)
		result = cli_call(cli, &call->method, request, &reply);
	free(request);
	if (result)
		return result;
	if (cli->options.json)
		return print_json(reply);
	call->print(reply);
	return EXIT_DONE;
}
