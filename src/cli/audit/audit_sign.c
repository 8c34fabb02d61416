/* Asks for the checkpoint with which an export or an archive ends. */
#include "audit.h"
#include "net/wire/wire.h"

static const struct method checkpoint_method = {
	"/biomatch.v1.AdminService/CreateAuditCheckpoint",
	&biomatch__v1__create_audit_checkpoint_response__descriptor, false};

/* An earlier version would ignore the node, and answer with its own log. */
static int audit_check_signed(const struct cli *cli, const struct audit_signed *head)
{
	const struct options *o = &cli->options;

	if ((o->node || o->all_nodes) && !head->n_nodes)
		return audit_failf(cli, EXIT_SERVICE, 0,
				   "--target is not a node of a cluster, or is too old to answer "
				   "for the others");
	if (!o->node && !o->all_nodes && head->n_nodes > 1)
		fprintf(stderr,
			"biomatch: this is the log of one node of %zu; --all-nodes covers them "
			"all\n",
			head->n_nodes);
	if (head->is_earlier)
		fputs("biomatch: this node has not signed its newest entries, so they are left "
		      "out. Try again when it runs and is upgraded, or retire it\n",
		      stderr);
	return head->checkpoint.len ? EXIT_DONE
				    : audit_failf(cli, EXIT_REFER, 0, "%s has no signed entry yet",
						  audit_node(cli));
}

int audit_sign(struct cli *cli, struct audit_signed *out)
{
	Biomatch__V1__CreateAuditCheckpointRequest request =
		BIOMATCH__V1__CREATE_AUDIT_CHECKPOINT_REQUEST__INIT;
	const Biomatch__V1__CreateAuditCheckpointResponse *response;
	ProtobufCMessage *reply, *head;
	char id[REQUEST_ID_LEN + 1];
	int error, result = cli_request_id(cli, id, &request.request_id);

	if (result)
		return result;
	request.purpose = (char *)cli->options.purpose;
	request.node = audit_node(cli);
	result = cli_call(cli, &checkpoint_method, &request.base, &reply);
	if (result)
		return result;
	response = (const Biomatch__V1__CreateAuditCheckpointResponse *)reply;
	*out = (struct audit_signed){
		.checkpoint = {response->checkpoint.data, response->checkpoint.len},
		.is_earlier = response->is_earlier,
		.nodes = response->nodes,
		.n_nodes = response->n_nodes};
	result = audit_check_signed(cli, out);
	if (result)
		return result;
	error = wire_unpack(&biomatch__v1__audit_entry__descriptor, &cli->arena, out->checkpoint,
			    &head);
	if (error)
		return cli_fail_file(cli, "read the checkpoint", error);
	out->sequence = ((const Biomatch__V1__AuditEntry *)head)->sequence;
	return EXIT_DONE;
}
