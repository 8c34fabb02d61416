/* enrol: one file here, a folder in import/. */
#include <stdio.h>
#include <string.h>

#include "biomatch/v1/case_service.pb-c.h"
#include "cli/core/document.h"
#include "cli/core/print_step.h"

static void enrol_print_comparison(const Biomatch__V1__CompareResponse *r)
{
	print_fact("comparison", "%s%s",
		   enum_text(&biomatch__v1__decision__descriptor, (int)r->decision, "DECISION_"),
		   r->reason_is_reference ? ", because of the document's picture" : "");
	print_band(r->band);
	print_raw(r->raw);
	print_basis(r->basis, "FMR");
	print_report("photograph", r->reference);
}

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
	if (r->document)
		document_print_verdict(r->document);
	if (r->comparison)
		enrol_print_comparison(r->comparison);
	print_basis(r->basis, "FPIR");
	print_report("picture", r->probe);
	if (r->capture)
		print_report("capture", r->capture);
	print_step(r->next);
	print_times(r->times, elapsed_us);
	print_receipt(r->receipt);
	if (r->n_candidates)
		putchar('\n');
	print_candidates(r->candidates, r->n_candidates);
}

static int enrol_print(const struct cli *cli, const ProtobufCMessage *reply)
{
	const Biomatch__V1__EnrolResponse *r = WIRE_AS(EnrolResponse, reply);

	if (!cli->options.json)
		enrol_print_enrolled(r, cli->elapsed_us);
	else if (print_json(reply))
		return EXIT_LOCAL;
	return r->outcome == BIOMATCH__V1__ENROL_OUTCOME__ENROL_OUTCOME_CREATED ? EXIT_DONE
										: EXIT_REFER;
}

/* The service remembers an answer for a day, and does not say when it repeats one. */
enum enrol_next {
	ENROL_PRINT,     /* the answer is current */
	ENROL_SEND_SAME, /* the service recognises the request, and returns the verdict's outcome */
	ENROL_SEND_NAMED, /* the first request id names the encounter, so that it is stored once */
};

/* A case of an older release keeps no write. Its face is stored when it is sent after SAME. */
static enum enrol_next enrol_after_case(struct cli *cli, const Biomatch__V1__EnrolResponse *r)
{
	Biomatch__V1__AwaitCaseRequest request = BIOMATCH__V1__AWAIT_CASE_REQUEST__INIT;
	const Biomatch__V1__AwaitCaseResponse *verdict = NULL;
	struct biomatch_status status;
	ProtobufCMessage *reply;

	request.purpose = (char *)(uintptr_t)cli->options.purpose;
	request.case_id = r->case_id;
	request.wait_ms = 1;
	if (!biomatch_client_call(cli->client, WIRE_CALL(CaseService, AwaitCase, &request),
				  cli->options.timeout_ms, &cli->arena, &reply, &status) &&
	    status.code == GRPC_OK)
		verdict = WIRE_AS(AwaitCaseResponse, reply);
	if (verdict && !verdict->finding)
		return ENROL_PRINT;
	if (verdict && verdict->write)
		return ENROL_SEND_SAME;
	return r->reason == BIOMATCH__V1__REASON__REASON_FACES_DIFFER ? ENROL_SEND_NAMED
								      : ENROL_PRINT;
}

/*
 * A refusal may be from before its cause was removed. A failed comparison is not sent again,
 * because that would use a second attempt.
 */
static enum enrol_next enrol_after_answer(struct cli *cli, const ProtobufCMessage *reply,
					  const struct biomatch_status *status)
{
	const Biomatch__V1__EnrolResponse *r = WIRE_AS(EnrolResponse, reply);

	if (status->code != GRPC_OK)
		return !strcmp(status->reason, bm_error_reason(BM_EERASED)) ? ENROL_SEND_NAMED
									    : ENROL_PRINT;
	if (r->outcome == BIOMATCH__V1__ENROL_OUTCOME__ENROL_OUTCOME_CREATED)
		return ENROL_PRINT;
	if (*r->case_id)
		return enrol_after_case(cli, r);
	if (r->reason == BIOMATCH__V1__REASON__REASON_PHOTOGRAPH_DIFFERS ||
	    (r->comparison && r->comparison->decision != BIOMATCH__V1__DECISION__DECISION_MATCH))
		return ENROL_PRINT;
	return ENROL_SEND_NAMED;
}

/* Sends the request under a new id. */
static int enrol_send_anew(struct cli *cli, struct enrolment *e, enum enrol_next next)
{
	Biomatch__V1__EnrolResponse stored = BIOMATCH__V1__ENROL_RESPONSE__INIT;
	Biomatch__V1__EnrolRequest request = e->message;
	struct biomatch_status status;
	char id[REQUEST_ID_LEN + 1];
	ProtobufCMessage *reply;
	int result = cli_request_id(cli, id, &request.request_id);

	if (next == ENROL_SEND_NAMED && !cli->options.encounter)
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
	enum enrol_next next;
	int result = given ? 0 : request_id_of(&e->message.base, "", e->request_id);

	if (result)
		return cli_fail_file(cli, "pack the request", result);
	e->message.request_id = given ? given : e->request_id;
	result = cli_try(cli, &enrol_method, &e->message.base, &reply, &status);
	if (result)
		return result;
	next = given ? ENROL_PRINT : enrol_after_answer(cli, reply, &status);
	if (next != ENROL_PRINT)
		return enrol_send_anew(cli, e, next);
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

static int enrol_send_document(struct cli *cli, struct enrolment *e, struct document_ages *ages)
{
	const struct options *o = &cli->options;
	Biomatch__V1__Document document = BIOMATCH__V1__DOCUMENT__INIT;
	struct probe picture;
	int result = o->document ? probe_read(o->document, &picture) : 0;

	if (result)
		return cli_fail_file(cli, "read the document's picture", result);
	document.picture = o->document ? &picture.message : NULL;
	document.captured_at = document_time(o->issued_s, ages);
	e->message.document = &document;
	result = document_read_chip(cli, o->dg2, o->sod, &document) ?: enrol_send(cli, e);
	e->message.document = NULL;
	document_free_chip(&document);
	if (document.picture)
		probe_free(&picture);
	return result;
}

static int enrol_file(struct cli *cli)
{
	struct options *o = &cli->options;
	struct document_ages ages;
	struct enrolment e;
	struct probe probe;
	int result = probe_read(o->args[2], &probe);

	if (result)
		return cli_fail_file(cli, "read the picture", result);
	enrolment_init(&e, o, o->args[1], &probe);
	if (o->encounter)
		e.encounter.encounter_id = o->encounter;
	e.message.age = document_age(o, &ages);
	if (o->document || o->dg2)
		result = enrol_send_document(cli, &e, &ages);
	else
		result = o->capture ? enrol_send_application(cli, &e) : enrol_send(cli, &e);
	probe_free(&probe);
	return result;
}

/* Returns what is wrong with the options about a second picture, or NULL. */
static const char *enrol_check_document(const struct options *o)
{
	const bool has_document = o->document || o->dg2;

	if (!o->dg2 != !o->sod || (o->dg1 && !o->dg2))
		return "a chip needs both --dg2 and --sod";
	if ((o->document && o->dg2) || (has_document && o->capture))
		return "give only one of --document, --dg2 and --capture";
	if (has_document)
		return o->n_args == 2 ? "--document and --dg2 are for one file" : NULL;
	if (o->issued_s)
		return "--issued needs --document or --dg2";
	return o->age && !o->capture ? "--age needs --document, --dg2 or --capture" : NULL;
}

int run_enrol(struct cli *cli)
{
	struct options *o = &cli->options;
	const char *wrong = enrol_check_document(o);

	if (o->types.n > 1 || o->sites.n > 1)
		wrong = "an encounter has one --type and one --site";
	else if (o->n_args == 2 && (o->encounter || o->request_id))
		wrong = "--encounter and --request-id are for one file";
	else if (o->n_args == 2 && o->capture)
		wrong = "--capture is for one file";
	else if (o->n_args == 3 && (o->list || o->dry_run))
		wrong = "--list and --dry-run are for a folder";
	else if (o->flat && (o->n_args == 3 || o->list))
		wrong = "--flat is for a folder without a --list";
	else if (o->n_args == 3 && o->enrol_erased)
		wrong = "--enrol-erased is for a folder; one file is enrolled without it";
	else if (o->n_args == 3 && o->confirm)
		wrong = "--confirm is for a folder";
	else if (!o->list && (o->columns.n || o->dates || o->encoding))
		wrong = "--column, --dates and --encoding describe a --list";
	if (wrong)
		return cli_fail(cli, EXIT_USAGE, &(struct failure){.message = wrong});
	return o->n_args == 2 ? run_import(cli) : enrol_file(cli);
}
