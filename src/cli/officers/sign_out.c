/* sign-out and end-sign-in: an officer ends a session, or an administrator ends an officer's. */
#include "biomatch/v1/officer_service.pb-c.h"
#include "cli/command.h"

static const struct method sign_out_method = {WIRE_RPC(OfficerService, SignOut)};

int run_sign_out(struct cli *cli)
{
	const Biomatch__V1__SignOutRequest request = BIOMATCH__V1__SIGN_OUT_REQUEST__INIT;
	const Biomatch__V1__SignOutResponse *response;
	ProtobufCMessage *reply;
	char text[8192];
	int result;

	if (!cli->options.session)
		return cli_fail(
			cli, EXIT_USAGE,
			&(struct failure){
				.message = "nobody is signed in: BIOMATCH_SESSION is not set"});
	result = cli_call(cli, &sign_out_method, &request.base, &reply);
	if (result)
		return result;
	if (cli->options.json)
		return print_json(reply);
	response = WIRE_AS(SignOutResponse, reply);
	text_clean(*response->url ? response->url : response->warning, text, sizeof(text));
	print_fact("signed out", "now unset BIOMATCH_SESSION");
	print_fact("provider", "%s", text);
	print_receipt(response->receipt);
	return EXIT_DONE;
}

static void sign_out_print_ended(const ProtobufCMessage *reply)
{
	print_fact("ended",
		   "any session with exactly this id or name; the provider decides about new ones");
	print_receipt(WIRE_AS(EndSignInResponse, reply)->receipt);
}

const struct call end_sign_in = {
	.method = {WIRE_RPC(OfficerService, EndSignIn)},
	.arguments = {"signed_out"},
	.print = sign_out_print_ended,
};
