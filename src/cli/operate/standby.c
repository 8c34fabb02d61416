#include <inttypes.h>

#include "cli/command.h"

static void standby_print_promoted(const Biomatch__V1__PromoteStandbyResponse *r)
{
	char when[32];

	if (r->head)
		print_fact("leads", "in epoch %" PRIu64 ", from change %" PRIu64 " on",
			   r->head->epoch, r->head->sequence);
	time_format(r->in_step_at, when);
	if (r->in_step_at)
		print_fact("in step", "last at %s", when);
	else if (*r->forced_despite)
		print_fact("in step", "never");
	if (r->missing_changes)
		print_fact("missing", "at least %" PRIu64 " changes", r->missing_changes);
	if (*r->forced_despite)
		print_fact("forced", "despite %s", r->forced_despite);
	if (*r->history)
		print_fact("history", "%s", r->history);
	if (r->awaits_replay) {
		time_format(r->lost_since, when);
		print_fact("replay due", "erasures and enrolments since %s may be missing",
			   r->lost_since ? when : "an unknown time");
		print_fact("next",
			   "run `biomatch audit replay` with the former leader's audit feed");
	}
	print_receipt(r->receipt);
}

int run_standby_promote(struct cli *cli)
{
	static const struct method method = {WIRE_RPC(AdminService, PromoteStandby)};
	Biomatch__V1__PromoteStandbyRequest request = BIOMATCH__V1__PROMOTE_STANDBY_REQUEST__INIT;
	char id[REQUEST_ID_LEN + 1];
	ProtobufCMessage *reply;
	int result = cli_request_id(cli, id, &request.request_id);

	request.purpose = (char *)(uintptr_t)cli->options.purpose;
	request.force = cli->options.force;
	if (!result)
		result = cli_call(cli, &method, &request.base, &reply);
	if (result)
		return result;
	if (cli->options.json)
		return print_json(reply);
	standby_print_promoted(WIRE_AS(PromoteStandbyResponse, reply));
	return EXIT_DONE;
}
