/* The command `cases undo-camera`. */
#include <stdio.h>

#include "biomatch/v1/case_service.pb-c.h"
#include "cli/command.h"

#define UNDO_CAMERA_TOKEN_LEN 256

/* Adds one page to the sum, and sets the request's token. The receipt lasts until the next page. */
static int undo_camera_page(struct cli *cli, Biomatch__V1__UndoCameraRequest request,
			    Biomatch__V1__UndoCameraResponse *sum)
{
	static const struct method method = {WIRE_RPC(CaseService, UndoCamera),
					     .missing_is_no = true};
	const Biomatch__V1__UndoCameraResponse *page;
	char id[REQUEST_ID_LEN + 1];
	ProtobufCMessage *reply;
	int result = cli_request_id(cli, id, &request.request_id);

	arena_reset(&cli->arena);
	if (!result)
		result = cli_call(cli, &method, &request.base, &reply);
	if (result)
		return result;
	page = WIRE_AS(UndoCameraResponse, reply);
	sum->suspicions += page->suspicions;
	sum->cases += page->cases;
	sum->cases_left += page->cases_left;
	sum->receipt = page->receipt;
	snprintf(request.page_token, UNDO_CAMERA_TOKEN_LEN, "%s", page->next_page_token);
	return EXIT_DONE;
}

static int undo_camera_print(const struct options *o, const Biomatch__V1__UndoCameraResponse *sum)
{
	if (o->json)
		return print_json(&sum->base);
	print_fact("suspicions", "%u %s", sum->suspicions, o->dry_run ? "would end" : "ended");
	print_fact("cases", "%u %s, %u left for officers", sum->cases,
		   o->dry_run ? "would close" : "closed", sum->cases_left);
	print_receipt(sum->receipt);
	return EXIT_DONE;
}

int run_cases_undo_camera(struct cli *cli)
{
	Biomatch__V1__UndoCameraRequest request = BIOMATCH__V1__UNDO_CAMERA_REQUEST__INIT;
	Biomatch__V1__UndoCameraResponse sum = BIOMATCH__V1__UNDO_CAMERA_RESPONSE__INIT;
	Google__Protobuf__Timestamp since = GOOGLE__PROTOBUF__TIMESTAMP__INIT, before = since;
	const struct options *o = &cli->options;
	char token[UNDO_CAMERA_TOKEN_LEN] = "";
	int result;

	if (!o->from_s)
		return cli_fail(
			cli, EXIT_USAGE,
			&(struct failure){.message = "when did the fault begin? Give --from=TIME"});
	since.seconds = o->from_s;
	before.seconds = o->before_s;
	request.purpose = (char *)(uintptr_t)o->purpose;
	request.endpoint = o->args[0];
	request.rank = o->rank;
	request.since = &since;
	request.before = o->before_s ? &before : NULL;
	request.dry_run = o->dry_run;
	request.page_token = token;
	do {
		result = undo_camera_page(cli, request, &sum);
	} while (!result && *token);
	return result ?: undo_camera_print(o, &sum);
}
