/* sign-in: an officer signs in with the office's provider on any device, and gets a session here.
 */
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "biomatch/v1/officer_service.pb-c.h"
#include "cli/command.h"

static const struct method begin_method = {WIRE_RPC(OfficerService, BeginSignIn)};
static const struct method finish_method = {WIRE_RPC(OfficerService, FinishSignIn)};

/* The service ends the wait after ten minutes. */
static int sign_in_wait(struct cli *cli, const Biomatch__V1__BeginSignInResponse *begun,
			ProtobufCMessage **reply)
{
	Biomatch__V1__FinishSignInRequest request = BIOMATCH__V1__FINISH_SIGN_IN_REQUEST__INIT;
	struct biomatch_status status;
	int result;

	request.ticket = begun->ticket;
	do {
		sleep(begun->interval_s);
		result = cli_try(cli, &finish_method, &request.base, reply, &status);
	} while (!result && !strcmp(status.reason, bm_error_reason(BM_ESIGNINPENDING)));
	return result || status.code == GRPC_OK ? result
						: cli_fail_status(cli, &finish_method, &status);
}

/* Standard output has the session alone, so that a shell can keep it. */
int run_sign_in(struct cli *cli)
{
	const Biomatch__V1__BeginSignInRequest request = BIOMATCH__V1__BEGIN_SIGN_IN_REQUEST__INIT;
	const Biomatch__V1__BeginSignInResponse *begun;
	const Biomatch__V1__FinishSignInResponse *finished;
	char text[1024], code[128];
	ProtobufCMessage *reply;
	int result = cli_call(cli, &begin_method, &request.base, &reply);

	if (result)
		return result;
	begun = WIRE_AS(BeginSignInResponse, reply);
	text_clean(begun->url, text, sizeof(text));
	text_clean(begun->user_code, code, sizeof(code));
	fprintf(stderr, "Open %s and enter the code %s\n", text, code);
	result = sign_in_wait(cli, begun, &reply);
	if (result)
		return result;
	if (cli->options.json)
		return print_json(reply);
	finished = WIRE_AS(FinishSignInResponse, reply);
	if (finished->officer) {
		text_clean(finished->officer->name, text, sizeof(text));
		fprintf(stderr, "Signed in as %s, rank %u\n", text, finished->officer->rank);
	}
	puts(finished->session);
	return EXIT_DONE;
}
