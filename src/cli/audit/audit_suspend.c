/* The commands `audit suspend` and `audit resume`. */
#include "cli/command.h"

static void audit_print_suspend(const ProtobufCMessage *reply)
{
	print_fact("pruning", "suspended until `biomatch audit resume`");
	print_receipt(WIRE_AS(SuspendPruningResponse, reply)->receipt);
}

const struct call audit_suspend = {
	.method = {WIRE_RPC(AdminService, SuspendPruning)},
	.print = audit_print_suspend,
};

static void audit_print_resume(const ProtobufCMessage *reply)
{
	print_fact("pruning", "allowed");
	print_receipt(WIRE_AS(ResumePruningResponse, reply)->receipt);
}

const struct call audit_resume = {
	.method = {WIRE_RPC(AdminService, ResumePruning)},
	.print = audit_print_resume,
};
