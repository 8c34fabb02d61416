/* Asks for the checkpoint with which an export or an archive ends. */
#include "audit.h"
#include "net/wire/wire.h"

static const struct method checkpoint_method = {WIRE_RPC(AdminService, CreateAuditCheckpoint)};

static const char *audit_explain_limit(const char *limited_by)
{
	static const char *const texts[][2] = {
		{"age", "the entries that are younger than keep_audit"},
		{"for_ever", "all entries: the policy has no age in keep_audit"},
		{"backups", "the entries that a replay onto the oldest kept backup needs"},
		{"suspension", "all entries: an auditor has suspended pruning"},
		{"cut_off", "all entries: the daemon is cut off, and may have missed a suspension"},
		{"old_node",
		 "all entries: a node has never reported its backups; start or retire it"},
	};

	for (size_t i = 0; i < sizeof(texts) / sizeof(*texts); i++) {
		if (!strcmp(limited_by, texts[i][0]))
			return texts[i][1];
	}
	return *limited_by ? "the entries that are not due" : NULL;
}

static int audit_check_signed(const struct cli *cli, const struct audit_signed *head)
{
	const struct options *o = &cli->options;

	if (o->nightly && !head->limit)
		return audit_failf(cli, EXIT_USAGE, 0,
				   "--nightly needs a purpose with the operation archive alone; "
				   "this one would take entries of any age");
	if ((o->node || o->all_nodes) && !head->n_nodes)
		return audit_failf(cli, EXIT_SERVICE, 0, "--target is not a node of a cluster");
	if (!o->node && !o->all_nodes && !o->nightly && head->n_nodes > 1)
		fprintf(stderr,
			"biomatch: this is the log of one node of %zu; --all-nodes covers them "
			"all\n",
			head->n_nodes);
	if (head->is_earlier)
		fputs("biomatch: this node has not signed its newest entries, so they are left "
		      "out. Try again when it runs, or retire it\n",
		      stderr);
	return head->checkpoint.len || head->limit
		       ? EXIT_DONE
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
	response = WIRE_AS(CreateAuditCheckpointResponse, reply);
	*out = (struct audit_signed){
		.checkpoint = {response->checkpoint.data, response->checkpoint.len},
		.is_earlier = response->is_earlier,
		.limit = audit_explain_limit(response->limited_by),
		.nodes = response->nodes,
		.n_nodes = response->n_nodes};
	result = audit_check_signed(cli, out);
	if (result || !out->checkpoint.len)
		return result;
	error = wire_unpack(&biomatch__v1__audit_entry__descriptor, &cli->arena, out->checkpoint,
			    &head);
	if (error)
		return cli_fail_file(cli, "read the checkpoint", error);
	out->sequence = ((const Biomatch__V1__AuditEntry *)head)->sequence;
	return EXIT_DONE;
}
