/* enrol: one file here, a folder in import/. */
#include <stdio.h>
#include <string.h>

#include "cli/cli.h"

static void enrol_print_enrolled(const Biomatch__V1__EnrolResponse *r, int64_t elapsed_us)
{
	print_fact("outcome", "%s",
		   enum_text(&biomatch__v1__enrol_outcome__descriptor, (int)r->outcome,
			     "ENROL_OUTCOME_"));
	print_reason(r->reason_is_capture ? "capture" : "reason", r->reason);
	print_hint(r->hint);
	if (*r->case_id)
		print_fact("case", "%s", r->case_id);
	if (*r->encounter_id)
		print_fact("encounter", "%s", r->encounter_id);
	if (r->image_kept)
		print_fact("picture", "kept");
	if (r->renew)
		print_fact("renew", "the picture is poor; enrol a better one when you can");
	print_further(r->faces_differ, r->superseded);
	print_basis(r->basis, "FPIR");
	print_report("picture", r->probe);
	if (r->capture)
		print_report("capture", r->capture);
	print_times(r->times, elapsed_us);
	print_receipt(r->receipt);
	if (r->n_candidates)
		putchar('\n');
	print_candidates(r->candidates, r->n_candidates);
}

static int enrol_print(const struct cli *cli, const ProtobufCMessage *reply)
{
	const Biomatch__V1__EnrolResponse *r = (const Biomatch__V1__EnrolResponse *)reply;

	if (!cli->options.json)
		enrol_print_enrolled(r, cli->elapsed_us);
	else if (print_json(reply))
		return EXIT_LOCAL;
	return r->outcome == BIOMATCH__V1__ENROL_OUTCOME__ENROL_OUTCOME_CREATED ? EXIT_DONE
										: EXIT_REFER;
}

/*
 * The service remembers an answer for a day, and does not say when it repeats one. A refusal may be
 * from before its cause was removed. A duplicate that has opened a case is left to the officer. A
 * face that differs opens no second case, and is stored once the officer has accepted it.
 */
static bool enrol_may_be_outdated(const ProtobufCMessage *reply,
				  const struct biomatch_status *status)
{
	const Biomatch__V1__EnrolResponse *r = (const Biomatch__V1__EnrolResponse *)reply;

	if (status->code != GRPC_OK)
		return !strcmp(status->reason, bm_error_reason(BM_EERASED));
	return r->outcome != BIOMATCH__V1__ENROL_OUTCOME__ENROL_OUTCOME_CREATED &&
	       (!*r->case_id || r->reason == BIOMATCH__V1__REASON__REASON_FACES_DIFFER);
}

/* Under a new request id. The first one names the encounter, so a repetition stores nothing more.
 */
static int enrol_send_anew(struct cli *cli, struct enrolment *e)
{
	Biomatch__V1__EnrolResponse stored = BIOMATCH__V1__ENROL_RESPONSE__INIT;
	Biomatch__V1__EnrolRequest request = e->message;
	struct biomatch_status status;
	char id[REQUEST_ID_LEN + 1];
	ProtobufCMessage *reply;
	int result = cli_request_id(cli, id, &request.request_id);

	if (!cli->options.encounter)
		e->encounter.encounter_id = e->request_id;
	if (!result)
		result = cli_try(cli, &enrol_method, &request.base, &reply, &status);
	if (result)
		return result;
	if (status.code == GRPC_OK)
		return enrol_print(cli, reply);
	if (status.code != GRPC_ALREADY_EXISTS || cli->options.encounter)
		return cli_fail_status(cli, &enrol_method, &status);
	stored.outcome = BIOMATCH__V1__ENROL_OUTCOME__ENROL_OUTCOME_CREATED;
	stored.encounter_id = e->request_id;
	return enrol_print(cli, &stored.base);
}

static int enrol_send(struct cli *cli, struct enrolment *e)
{
	char *given = cli->options.request_id;
	struct biomatch_status status;
	ProtobufCMessage *reply;
	int result = given ? 0 : request_id_of(&e->message.base, "", e->request_id);

	if (result)
		return cli_fail_file(cli, "pack the request", result);
	e->message.request_id = given ? given : e->request_id;
	result = cli_try(cli, &enrol_method, &e->message.base, &reply, &status);
	if (result)
		return result;
	if (!given && enrol_may_be_outdated(reply, &status))
		return enrol_send_anew(cli, e);
	return status.code == GRPC_OK ? enrol_print(cli, reply)
				      : cli_fail_status(cli, &enrol_method, &status);
}

static int enrol_send_application(struct cli *cli, struct enrolment *e)
{
	struct probe capture;
	int result = probe_read(cli->options.capture, &capture);

	if (result)
		return cli_fail_file(cli, "read the capture", result);
	e->message.capture = &capture.message;
	result = enrol_send(cli, e);
	e->message.capture = NULL;
	probe_free(&capture);
	return result;
}

static int enrol_file(struct cli *cli)
{
	struct options *o = &cli->options;
	struct enrolment e;
	struct probe probe;
	int result = probe_read(o->args[2], &probe);

	if (result)
		return cli_fail_file(cli, "read the picture", result);
	enrolment_init(&e, o, o->args[1], &probe);
	if (o->encounter)
		e.encounter.encounter_id = o->encounter;
	result = o->capture ? enrol_send_application(cli, &e) : enrol_send(cli, &e);
	probe_free(&probe);
	return result;
}

int run_enrol(struct cli *cli)
{
	struct options *o = &cli->options;
	const char *wrong = NULL;

	if (o->types.n > 1 || o->sites.n > 1)
		wrong = "an encounter has one --type and one --site";
	else if (o->n_args == 2 && (o->encounter || o->request_id))
		wrong = "--encounter and --request-id are for one file";
	else if (o->n_args == 2 && o->capture)
		wrong = "--capture is for one file";
	else if (o->n_args == 3 && (o->list || o->dry_run))
		wrong = "--list and --dry-run are for a folder";
	else if (!o->list && (o->columns.n || o->dates || o->encoding))
		wrong = "--column, --dates and --encoding describe a --list";
	if (wrong)
		return cli_fail(cli, EXIT_USAGE, &(struct failure){.message = wrong});
	return o->n_args == 2 ? run_import(cli) : enrol_file(cli);
}
