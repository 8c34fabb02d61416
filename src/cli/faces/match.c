/* verify, compare, verify-document, analyse, extract. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/bytes.h"
#include "base/file.h"
#include "cli/core/document.h"
#include "cli/core/print_step.h"
#include "net/wire/wire.h"

static const struct method verify_method = {WIRE_RPC(MatchingService, Verify)};
static const struct method compare_method = {WIRE_RPC(MatchingService, Compare)};
static const struct method verify_document_method = {WIRE_RPC(MatchingService, VerifyDocument)};
static const struct method analyse_method = {WIRE_RPC(AnalysisService, Analyse)};
static const struct method extract_method = {WIRE_RPC(AnalysisService, Extract)};

int decision_exit(Biomatch__V1__Decision decision)
{
	switch (decision) {
	case BIOMATCH__V1__DECISION__DECISION_MATCH:
		return EXIT_DONE;
	case BIOMATCH__V1__DECISION__DECISION_NO_MATCH:
		return EXIT_NO;
	default:
		return EXIT_REFER;
	}
}

void print_decision(Biomatch__V1__Decision decision)
{
	print_fact("decision", "%s",
		   enum_text(&biomatch__v1__decision__descriptor, (int)decision, "DECISION_"));
}

static void match_print_renew(bool renew, Biomatch__V1__Reason reason)
{
	if (renew)
		print_fact("renew", "%s; enrol a new reference",
			   reason == BIOMATCH__V1__REASON__REASON_REFERENCE_TOO_OLD
				   ? "the reference is too old"
				   : "the reference is poor, or a good picture matched narrowly");
}

static void match_print_verified(const Biomatch__V1__VerifyResponse *r, int64_t elapsed_us)
{
	print_decision(r->decision);
	print_reason("reason", r->reason);
	print_hint(r->hint);
	if (*r->case_id)
		print_fact("case", "%s", r->case_id);
	match_print_renew(r->renew, r->reason);
	print_band(r->band);
	if (*r->encounter_id)
		print_fact("encounter", "%s", r->encounter_id);
	print_raw(r->raw);
	print_basis(r->basis, "FMR");
	print_report("probe", r->probe);
	print_step(r->next);
	print_times(r->times, elapsed_us);
	print_receipt(r->receipt);
}

int run_verify(struct cli *cli)
{
	Biomatch__V1__VerifyRequest request = BIOMATCH__V1__VERIFY_REQUEST__INIT;
	const Biomatch__V1__VerifyResponse *response;
	ProtobufCMessage *reply;
	struct document_ages ages;
	struct capture capture;
	int result = capture_read(&cli->options, cli->options.args[2], &capture);

	if (result)
		return cli_fail_file(cli, "read the picture", result);
	request.purpose = (char *)cli->options.purpose;
	request.gallery = cli->options.args[0];
	request.subject_id = cli->options.args[1];
	request.probe = &capture.message;
	request.age = document_age(&cli->options, &ages);
	result = cli_call(cli, &verify_method, &request.base, &reply);
	capture_free(&capture);
	if (result)
		return result;
	response = WIRE_AS(VerifyResponse, reply);
	result = decision_exit(response->decision);
	if (!cli->options.json)
		match_print_verified(response, cli->elapsed_us);
	else if (print_json(reply))
		result = EXIT_LOCAL;
	return annotate_write(cli, response->decision, response->reason, &cli->options.args[2],
			      (const Biomatch__V1__ProbeReport *const[]){response->probe}, 1)
		       ? EXIT_LOCAL
		       : result;
}

static void match_print_compared(const Biomatch__V1__CompareResponse *r, int64_t elapsed_us)
{
	print_decision(r->decision);
	print_reason(r->reason_is_reference ? "second file" : "first file", r->reason);
	print_hint(r->hint);
	if (*r->case_id)
		print_fact("case", "%s", r->case_id);
	match_print_renew(r->renew, r->reason);
	print_band(r->band);
	print_raw(r->raw);
	print_basis(r->basis, "FMR");
	print_report("first file", r->probe);
	print_report("second file", r->reference);
	print_step(r->next);
	print_times(r->times, elapsed_us);
	print_receipt(r->receipt);
}

int run_compare(struct cli *cli)
{
	Biomatch__V1__CompareRequest request = BIOMATCH__V1__COMPARE_REQUEST__INIT;
	const Biomatch__V1__CompareResponse *response;
	ProtobufCMessage *reply;
	struct probe probe, reference;
	struct document_ages ages;
	int result = probe_read(cli->options.args[0], &probe);

	if (result)
		return cli_fail_file(cli, "read the first file", result);
	result = probe_read(cli->options.args[1], &reference);
	if (result) {
		probe_free(&probe);
		return cli_fail_file(cli, "read the second file", result);
	}
	request.purpose = (char *)cli->options.purpose;
	request.probe = &probe.message;
	request.reference = &reference.message;
	request.age = document_age(&cli->options, &ages);
	request.reference_captured_at = document_time(cli->options.captured_s, &ages);
	result = cli_call(cli, &compare_method, &request.base, &reply);
	probe_free(&probe);
	probe_free(&reference);
	if (result)
		return result;
	response = WIRE_AS(CompareResponse, reply);
	result = decision_exit(response->decision);
	if (!cli->options.json)
		match_print_compared(response, cli->elapsed_us);
	else if (print_json(reply))
		result = EXIT_LOCAL;
	return annotate_write(cli, response->decision, response->reason, cli->options.args,
			      (const Biomatch__V1__ProbeReport *const[]){response->probe,
									 response->reference},
			      2)
		       ? EXIT_LOCAL
		       : result;
}

/* Both verdicts must hold; a document that nobody could judge is for a person to look at. */
static int match_document_exit(const Biomatch__V1__VerifyDocumentResponse *response)
{
	const int face = decision_exit(response->face->decision);

	if (response->document->authentic || face == EXIT_NO)
		return face;
	return response->document->result ==
			       BIOMATCH__V1__DOCUMENT_RESULT__DOCUMENT_RESULT_UNDETERMINED
		       ? EXIT_REFER
		       : EXIT_NO;
}

static int match_print_verified_document(const struct cli *cli, const ProtobufCMessage *reply)
{
	const Biomatch__V1__VerifyDocumentResponse *r = WIRE_AS(VerifyDocumentResponse, reply);

	if (!r->document || !r->face)
		return EXIT_REFER;
	if (cli->options.json) {
		if (print_json(reply))
			return EXIT_LOCAL;
	} else {
		document_print_verdict(r->document);
		match_print_compared(r->face, cli->elapsed_us);
		print_step(r->next);
		print_receipt(r->receipt);
	}
	return match_document_exit(r);
}

int run_verify_document(struct cli *cli)
{
	Biomatch__V1__VerifyDocumentRequest request = BIOMATCH__V1__VERIFY_DOCUMENT_REQUEST__INIT;
	const struct options *o = &cli->options;
	Biomatch__V1__Document chip = BIOMATCH__V1__DOCUMENT__INIT;
	ProtobufCMessage *reply;
	struct document_ages ages;
	struct probe probe;
	int result = document_read_chip(cli, o->args[0], o->args[1], &chip);

	if (result)
		goto out;
	result = probe_read(o->args[2], &probe);
	if (result) {
		result = cli_fail_file(cli, "read the picture", result);
		goto out;
	}
	request.purpose = (char *)o->purpose;
	request.dg2 = chip.dg2;
	request.sod = chip.sod;
	request.dg1 = chip.dg1;
	request.age = document_age(o, &ages);
	request.reference_captured_at = document_time(o->captured_s, &ages);
	request.probe = &probe.message;
	result = cli_call(cli, &verify_document_method, &request.base, &reply);
	probe_free(&probe);
	if (!result)
		result = match_print_verified_document(cli, reply);
out:
	document_free_chip(&chip);
	return result;
}

static void match_print_faces(const Biomatch__V1__ProbeReport *report)
{
	struct table *table = table_new(5);

	table_add(table, "face", "left, top", "size", "confidence", "eye distance", NULL);
	for (size_t i = 0; i < report->n_faces; i++) {
		const Biomatch__V1__Face *face = report->faces[i];
		char number[24], at[48] = "", size[48] = "", confidence[24], eyes[24];

		snprintf(number, sizeof(number), "%zu", i + 1);
		if (face->box) {
			snprintf(at, sizeof(at), "%.0f, %.0f", (double)face->box->x,
				 (double)face->box->y);
			snprintf(size, sizeof(size), "%.0f x %.0f", (double)face->box->width,
				 (double)face->box->height);
		}
		snprintf(confidence, sizeof(confidence), "%.3f", (double)face->confidence);
		snprintf(eyes, sizeof(eyes), "%.0f", (double)face->inter_eye_distance);
		table_add(table, number, at, size, confidence, eyes, NULL);
	}
	if (report->n_faces) {
		putchar('\n');
		table_print(table);
	}
	table_free(table);
}

/* Reads the only picture of a request; gives the exit code of a failure. */
static int match_picture_read(const struct cli *cli, struct probe *probe)
{
	int error = probe_read(cli->options.args[0], probe);

	if (error)
		return cli_fail_file(cli, "read the picture", error);
	if (probe->message.kind_case == BIOMATCH__V1__PROBE__KIND_IMAGE)
		return EXIT_DONE;
	probe_free(probe);
	return cli_fail(cli, EXIT_LOCAL,
			&(struct failure){.message = "the file is a template; give a picture"});
}

static void match_print_quality(const Biomatch__V1__AnalyseResponse *response)
{
	if (response->pose)
		print_fact("pose", "yaw %.0f, roll %.0f degrees", (double)response->pose->yaw,
			   (double)response->pose->roll);
	for (size_t i = 0; i < response->n_quality; i++)
		print_fact(i ? "" : "quality", "%3u %s", response->quality[i]->value,
			   enum_text(&biomatch__v1__quality_component__descriptor,
				     (int)response->quality[i]->component, "QUALITY_COMPONENT_"));
	for (size_t i = 0, n = 0; i < response->n_ofiq; i++) {
		const Biomatch__V1__OfiqComponent *c = response->ofiq[i];

		if (c->value >= 0)
			print_fact(n++ ? "" : "OFIQ", "%3d %s (%g)", c->value, c->name,
				   (double)c->native);
	}
}

/* A file that breaks a rule would be printed by mistake, so it is not written. */
static int match_write_portrait(const struct cli *cli,
				const Biomatch__V1__AnalyseResponse *response)
{
	int error;

	if (!cli->options.portrait || !response->usable)
		return EXIT_DONE;
	if (!response->portrait)
		return cli_fail(
			cli, EXIT_SERVICE,
			&(struct failure){.message = "this service cuts no portraits; upgrade it"});
	error = file_write_new(cli->options.portrait, response->portrait->data.data,
			       response->portrait->data.len, 0600);
	return error ? cli_fail_file(cli, "write the portrait", error) : EXIT_DONE;
}

static void match_print_portrait(const Biomatch__V1__AnalyseResponse *response)
{
	const Biomatch__V1__Portrait *portrait = response->portrait;

	if (!portrait || portrait->n_corners != 4)
		return;
	print_fact("portrait", "%u x %u, from %.0f,%.0f to %.0f,%.0f, turned by %.1f degrees%s",
		   portrait->width, portrait->height, (double)portrait->corners[0]->x,
		   (double)portrait->corners[0]->y, (double)portrait->corners[2]->x,
		   (double)portrait->corners[2]->y, (double)portrait->angle,
		   response->usable ? "" : "; not written");
}

int run_analyse(struct cli *cli)
{
	Biomatch__V1__AnalyseRequest request = BIOMATCH__V1__ANALYSE_REQUEST__INIT;
	const Biomatch__V1__AnalyseResponse *response;
	ProtobufCMessage *reply;
	struct probe probe;
	int result = match_picture_read(cli, &probe);

	if (result)
		return result;
	request.purpose = (char *)cli->options.purpose;
	request.image = &probe.image;
	request.cut_portrait = cli->options.portrait != NULL;
	result = cli_call(cli, &analyse_method, &request.base, &reply);
	probe_free(&probe);
	if (result)
		return result;
	response = WIRE_AS(AnalyseResponse, reply);
	result = match_write_portrait(cli, response);
	if (result)
		return result;
	result = response->usable ? EXIT_DONE : EXIT_REFER;
	if (annotate_write(cli,
			   response->usable ? BIOMATCH__V1__DECISION__DECISION_UNSPECIFIED
					    : BIOMATCH__V1__DECISION__DECISION_REFER,
			   response->reason, cli->options.args,
			   (const Biomatch__V1__ProbeReport *const[]){response->report}, 1))
		return EXIT_LOCAL;
	if (cli->options.json)
		return print_json(reply) ? EXIT_LOCAL : result;
	print_fact("usable", "%s", response->usable ? "yes" : "no");
	print_reason("reason", response->reason);
	print_hint(response->hint);
	match_print_portrait(response);
	print_report("picture", response->report);
	print_times(response->times, cli->elapsed_us);
	if (response->report)
		match_print_faces(response->report);
	match_print_quality(response);
	return result;
}

int template_write(const struct cli *cli, const char *path, const Biomatch__V1__Template *template_)
{
	size_t magic = strlen(TEMPLATE_MAGIC), len = 0;
	uint8_t *packed = NULL, *file = NULL;
	int error;

	if (!template_)
		return cli_fail(cli, EXIT_SERVICE,
				&(struct failure){.message = "the reply holds no template"});
	error = wire_pack(&template_->base, &packed, &len);

	if (!error) {
		file = malloc(magic + len);
		error = file ? 0 : BM_ENOMEM;
	}
	if (!error) {
		memcpy(file, TEMPLATE_MAGIC, magic);
		memcpy(file + magic, packed, len);
		error = file_write_new(path, file, magic + len, 0600);
		bytes_wipe(file, magic + len);
	}
	bytes_discard(packed, len);
	free(file);
	return error ? cli_fail_file(cli, "write the template", error) : EXIT_DONE;
}

int run_extract(struct cli *cli)
{
	Biomatch__V1__ExtractRequest request = BIOMATCH__V1__EXTRACT_REQUEST__INIT;
	const Biomatch__V1__ExtractResponse *response;
	ProtobufCMessage *reply;
	struct probe probe;
	int result = match_picture_read(cli, &probe);

	if (result)
		return result;
	request.purpose = (char *)cli->options.purpose;
	request.image = &probe.image;
	result = cli_call(cli, &extract_method, &request.base, &reply);
	probe_free(&probe);
	if (result)
		return result;
	response = WIRE_AS(ExtractResponse, reply);
	result = template_write(cli, cli->options.args[1], response->template_);
	if (result)
		return result;
	if (cli->options.json)
		return print_json(reply);
	print_fact("template", "%zu bytes, model %s", response->template_->data.len,
		   response->template_->model);
	print_report("picture", response->report);
	print_times(response->times, cli->elapsed_us);
	return EXIT_DONE;
}
