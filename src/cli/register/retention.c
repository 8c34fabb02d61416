#include <inttypes.h>

#include "cli/command.h"

static void retention_print(const ProtobufCMessage *reply)
{
	const Biomatch__V1__RunRetentionResponse *r = WIRE_AS(RunRetentionResponse, reply);

	print_fact("erased", "%u encounter%s%s", r->erased, r->erased == 1 ? "" : "s",
		   r->more ? "; more have expired, run it again" : "");
	print_receipt(r->receipt);
}

const struct call retention_run = {
	.method = {WIRE_RPC(AdminService, RunRetention)},
	.print = retention_print,
};
