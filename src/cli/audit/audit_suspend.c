/* The commands `audit suspend` and `audit resume`. */
#include "cli/command.h"

static void audit_print_suspend(const ProtobufCMessage *reply)
{
	print_fact("pruning", "suspended until `biomatch audit resume`");
	print_receipt(((const Biomatch__V1__SuspendPruningResponse *)reply)->receipt);
}

const struct call audit_suspend = {
	.method = {"/biomatch.v1.AdminService/SuspendPruning",
		   &biomatch__v1__suspend_pruning_response__descriptor, false},
	.request = &biomatch__v1__suspend_pruning_request__descriptor,
	.print = audit_print_suspend,
};

static void audit_print_resume(const ProtobufCMessage *reply)
{
	print_fact("pruning", "allowed");
	print_receipt(((const Biomatch__V1__ResumePruningResponse *)reply)->receipt);
}

const struct call audit_resume = {
	.method = {"/biomatch.v1.AdminService/ResumePruning",
		   &biomatch__v1__resume_pruning_response__descriptor, false},
	.request = &biomatch__v1__resume_pruning_request__descriptor,
	.print = audit_print_resume,
};
