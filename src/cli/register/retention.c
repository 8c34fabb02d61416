#include <inttypes.h>

#include "cli/command.h"

static void retention_print(const ProtobufCMessage *reply)
{
	const Biomatch__V1__RunRetentionResponse *r = (const void *)reply;

	print_fact("erased", "%u encounter%s%s", r->erased, r->erased == 1 ? "" : "s",
		   r->more ? "; more have expired, run it again" : "");
	print_receipt(r->receipt);
}

const struct call retention_run = {
	.method = {"/biomatch.v1.AdminService/RunRetention",
		   &biomatch__v1__run_retention_response__descriptor, false},
	.request = &biomatch__v1__run_retention_request__descriptor,
	.print = retention_print,
};
