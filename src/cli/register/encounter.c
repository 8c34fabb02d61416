/* encounter update, status, place, move, template. */
#include <stdio.h>
#include <string.h>

#include "cli/command.h"

static const struct method update_method = {WIRE_RPC(EnrolmentService, UpdateEncounter),
					    .missing_is_no = true};
static const struct method status_method = {WIRE_RPC(EnrolmentService, UpdateEncounterStatus),
					    .missing_is_no = true};
static const struct method galleries_method = {WIRE_RPC(EnrolmentService, UpdateEncounterGalleries),
					       .missing_is_no = true};
static const struct method template_method = {WIRE_RPC(EnrolmentService, ReadTemplate),
					      .missing_is_no = true};

/* The facts that the options name; the others stay as they are. */
static void encounter_fill(const struct options *o, Biomatch__V1__Encounter *encounter,
			   Google__Protobuf__Timestamp times[2])
{
	encounter->encounter_id = o->args[2];
	if (o->types.n)
		encounter->encounter_type = o->types.items[0];
	if (o->sites.n)
		encounter->site = o->sites.items[0];
	times[0].seconds = o->captured_s;
	times[1].seconds = o->expires_s;
	encounter->captured_at = o->captured_s ? &times[0] : NULL;
	encounter->expires_at = o->expires_s ? &times[1] : NULL;
}

static int encounter_print_update(const struct cli *cli, const ProtobufCMessage *reply)
{
	const Biomatch__V1__UpdateEncounterResponse *r = WIRE_AS(UpdateEncounterResponse, reply);
	int result = r->reason ? EXIT_REFER : EXIT_DONE;

	if (cli->options.json)
		return print_json(reply) ? EXIT_LOCAL : result;
	print_fact("outcome", "%s", r->reason ? "REFER" : "UPDATED");
	print_reason("reason", r->reason);
	print_hint(r->hint);
	if (r->image_kept)
		print_fact("picture", "kept");
	print_further(r->faces_differ, r->superseded);
	if (*r->case_id)
		print_fact("case", "%s", r->case_id);
	if (r->probe)
		print_report("picture", r->probe);
	print_times(r->times, cli->elapsed_us);
	print_receipt(r->receipt);
	return result;
}

int run_encounter_update(struct cli *cli)
{
	struct options *o = &cli->options;
	Biomatch__V1__UpdateEncounterRequest request = BIOMATCH__V1__UPDATE_ENCOUNTER_REQUEST__INIT;
	Biomatch__V1__Encounter encounter = BIOMATCH__V1__ENCOUNTER__INIT;
	Google__Protobuf__Timestamp times[2] = {GOOGLE__PROTOBUF__TIMESTAMP__INIT,
						GOOGLE__PROTOBUF__TIMESTAMP__INIT};
	char id[REQUEST_ID_LEN + 1];
	ProtobufCMessage *reply;
	struct probe probe;
	int result;

	if (o->types.n > 1 || o->sites.n > 1)
		return cli_fail(cli, EXIT_USAGE,
				&(struct failure){.message = "an encounter has one --type and one "
							     "--site"});
	result = cli_request_id(cli, id, &request.request_id);
	if (result)
		return result;
	encounter_fill(o, &encounter, times);
	request.purpose = (char *)o->purpose;
	request.gallery = o->args[0];
	request.subject_id = o->args[1];
	request.encounter = &encounter;
	if (o->n_args == 4) {
		result = probe_read(o->args[3], &probe);
		if (result)
			return cli_fail_file(cli, "read the picture", result);
		request.reference = &probe.message;
	}
	result = cli_call(cli, &update_method, &request.base, &reply);
	if (o->n_args == 4)
		probe_free(&probe);
	return result ? result : encounter_print_update(cli, reply);
}

int run_encounter_status(struct cli *cli)
{
	Biomatch__V1__UpdateEncounterStatusRequest request =
		BIOMATCH__V1__UPDATE_ENCOUNTER_STATUS_REQUEST__INIT;
	char *const *args = cli->options.args;
	char id[REQUEST_ID_LEN + 1];
	ProtobufCMessage *reply;
	int result;

	if (!strcmp(args[3], "active"))
		request.status = BIOMATCH__V1__ENCOUNTER_STATUS__ENCOUNTER_STATUS_ACTIVE;
	else if (!strcmp(args[3], "inactive"))
		request.status = BIOMATCH__V1__ENCOUNTER_STATUS__ENCOUNTER_STATUS_INACTIVE;
	else
		return cli_fail(cli, EXIT_USAGE,
				&(struct failure){.message = "a status is active or inactive"});
	result = cli_request_id(cli, id, &request.request_id);
	if (result)
		return result;
	request.purpose = (char *)cli->options.purpose;
	request.gallery = args[0];
	request.subject_id = args[1];
	request.encounter_id = args[2];
	result = cli_call(cli, &status_method, &request.base, &reply);
	if (result)
		return result;
	if (cli->options.json)
		return print_json(reply);
	print_fact("status", "%s", args[3]);
	print_further(WIRE_AS(UpdateEncounterStatusResponse, reply)->faces_differ, 0);
	print_receipt(WIRE_AS(UpdateEncounterStatusResponse, reply)->receipt);
	return EXIT_DONE;
}

int run_encounter_place(struct cli *cli)
{
	Biomatch__V1__UpdateEncounterGalleriesRequest request =
		BIOMATCH__V1__UPDATE_ENCOUNTER_GALLERIES_REQUEST__INIT;
	const Biomatch__V1__UpdateEncounterGalleriesResponse *response;
	struct options *o = &cli->options;
	char id[REQUEST_ID_LEN + 1];
	ProtobufCMessage *reply;
	int result = cli_request_id(cli, id, &request.request_id);

	if (result)
		return result;
	request.purpose = (char *)o->purpose;
	request.gallery = o->args[0];
	request.subject_id = o->args[1];
	request.encounter_id = o->args[2];
	request.galleries = o->args + 3;
	request.n_galleries = o->n_args - 3;
	result = cli_call(cli, &galleries_method, &request.base, &reply);
	if (result)
		return result;
	if (o->json)
		return print_json(reply);
	response = WIRE_AS(UpdateEncounterGalleriesResponse, reply);
	for (size_t i = 0; i < response->n_added; i++)
		print_fact("added to", "%s", response->added[i]);
	for (size_t i = 0; i < response->n_removed; i++)
		print_fact("removed from", "%s", response->removed[i]);
	print_further(response->faces_differ, 0);
	print_receipt(response->receipt);
	return EXIT_DONE;
}

static void encounter_print_moved(const ProtobufCMessage *reply)
{
	const Biomatch__V1__MoveEncounterResponse *r = WIRE_AS(MoveEncounterResponse, reply);

	print_fact("moved", "the encounter");
	print_fact("left", "%u%s", r->encounters_left,
		   r->encounters_left ? "" : ", the subject is gone");
	print_further(r->faces_differ, r->superseded);
	print_receipt(r->receipt);
}

const struct call encounter_move = {
	.method = {WIRE_RPC(EnrolmentService, MoveEncounter), .missing_is_no = true},
	.arguments = {"gallery", "subject_id", "encounter_id", "target_subject_id"},
	.print = encounter_print_moved,
};

int run_encounter_template(struct cli *cli)
{
	Biomatch__V1__ReadTemplateRequest request = BIOMATCH__V1__READ_TEMPLATE_REQUEST__INIT;
	const Biomatch__V1__ReadTemplateResponse *response;
	char *const *args = cli->options.args;
	ProtobufCMessage *reply;
	int result;

	request.purpose = (char *)cli->options.purpose;
	request.gallery = args[0];
	request.subject_id = args[1];
	request.encounter_id = args[2];
	result = cli_call(cli, &template_method, &request.base, &reply);
	if (result)
		return result;
	response = WIRE_AS(ReadTemplateResponse, reply);
	result = template_write(cli, args[3], response->template_);
	if (result)
		return result;
	if (cli->options.json)
		return print_json(reply);
	print_fact("template", "%zu bytes, model %s", response->template_->data.len,
		   response->template_->model);
	print_receipt(response->receipt);
	return EXIT_DONE;
}
