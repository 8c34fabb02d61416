/* subject show, image, delete, delete-encounter, hold, release, holds. */
#include <stdio.h>

#include "base/file.h"
#include "cli/command.h"

const struct method subject_image_method = {WIRE_RPC(EnrolmentService, GetImage),
					    .missing_is_no = true};
static void subject_print(const ProtobufCMessage *reply)
{
	const Biomatch__V1__GetSubjectResponse *r = WIRE_AS(GetSubjectResponse, reply);
	struct table *table = table_new(9);

	table_add(table, "encounter", "type", "site", "captured", "expires", "enrolled", "model",
		  "picture", "status", NULL);
	for (size_t i = 0; i < r->n_encounters; i++) {
		const Biomatch__V1__Encounter *e = r->encounters[i];
		char captured[32], expires[32], enrolled[32];

		time_format(e->captured_at, captured);
		time_format(e->expires_at, expires);
		time_format(e->enrolled_at, enrolled);
		table_add(table, e->encounter_id, e->encounter_type, e->site, captured,
			  e->expires_at ? expires : "never", enrolled, e->model,
			  e->has_image ? "kept" : "",
			  enum_text(&biomatch__v1__encounter_status__descriptor, (int)e->status,
				    "ENCOUNTER_STATUS_"),
			  NULL);
	}
	table_print(table);
	table_free(table);
	for (size_t i = 0; i < r->n_linked_ids; i++) {
		char id[TEXT_ID_LEN];

		print_fact("linked id", "%s", text_id(r->linked_ids[i], id));
	}
	if (r->legal_hold)
		print_fact("legal hold", "stands: nothing of the subject is erased");
	if (r->faces_differ)
		print_fact("warning", "FACES_DIFFER: the references show different people");
}

const struct call subject_show = {
	.method = {WIRE_RPC(EnrolmentService, GetSubject), .missing_is_no = true},
	.arguments = {"gallery", "subject_id"},
	.print = subject_print,
};

int run_subject_image(struct cli *cli)
{
	Biomatch__V1__GetImageRequest request = BIOMATCH__V1__GET_IMAGE_REQUEST__INIT;
	const Biomatch__V1__GetImageResponse *response;
	ProtobufCMessage *reply;
	int result, error;

	request.purpose = (char *)cli->options.purpose;
	request.gallery = cli->options.args[0];
	request.subject_id = cli->options.args[1];
	request.encounter_id = cli->options.args[2];
	result = cli_call(cli, &subject_image_method, &request.base, &reply);
	if (result)
		return result;
	response = WIRE_AS(GetImageResponse, reply);
	error = file_write_new(cli->options.args[3], response->data.data, response->data.len, 0600);
	if (error)
		return cli_fail_file(cli, "write the picture", error);
	if (cli->options.json)
		return json_tell(json_pack("{s:I}", "written", (json_int_t)response->data.len));
	print_fact("wrote", "%s", cli->options.args[3]);
	print_receipt(response->receipt);
	return EXIT_DONE;
}

static void subject_print_deleted(const ProtobufCMessage *reply)
{
	const Biomatch__V1__DeleteSubjectResponse *r = WIRE_AS(DeleteSubjectResponse, reply);

	print_fact("deleted", "the subject and %u encounters", r->encounters_deleted);
	print_receipt(r->receipt);
}

const struct call subject_delete = {
	.method = {WIRE_RPC(EnrolmentService, DeleteSubject), .missing_is_no = true},
	.arguments = {"gallery", "subject_id"},
	.print = subject_print_deleted,
};

static void subject_print_deleted_encounter(const ProtobufCMessage *reply)
{
	const Biomatch__V1__DeleteEncounterResponse *r = WIRE_AS(DeleteEncounterResponse, reply);

	print_fact("deleted", "the encounter");
	print_fact("left", "%u%s", r->encounters_left,
		   r->encounters_left ? "" : ", the subject is gone");
	print_receipt(r->receipt);
}

const struct call subject_delete_encounter = {
	.method = {WIRE_RPC(EnrolmentService, DeleteEncounter), .missing_is_no = true},
	.arguments = {"gallery", "subject_id", "encounter_id"},
	.print = subject_print_deleted_encounter,
};

static void subject_print_held(const ProtobufCMessage *reply)
{
	const Biomatch__V1__PlaceLegalHoldResponse *r = WIRE_AS(PlaceLegalHoldResponse, reply);

	print_fact("held", "for %u matter%s", r->holds, r->holds == 1 ? "" : "s");
	print_receipt(r->receipt);
}

const struct call subject_hold = {
	.method = {WIRE_RPC(AdminService, PlaceLegalHold), .missing_is_no = true},
	.arguments = {"gallery", "subject_id", "matter"},
	.print = subject_print_held,
};

static void subject_print_released(const ProtobufCMessage *reply)
{
	const Biomatch__V1__ReleaseLegalHoldResponse *r = WIRE_AS(ReleaseLegalHoldResponse, reply);

	print_fact("released", "%u hold%s left", r->holds, r->holds == 1 ? "" : "s");
	print_receipt(r->receipt);
}

const struct call subject_release = {
	.method = {WIRE_RPC(AdminService, ReleaseLegalHold), .missing_is_no = true},
	.arguments = {"gallery", "subject_id", "matter"},
	.print = subject_print_released,
};

static void subject_print_holds(const ProtobufCMessage *reply)
{
	const Biomatch__V1__ListLegalHoldsResponse *r = WIRE_AS(ListLegalHoldsResponse, reply);
	struct table *table = table_new(2);

	table_add(table, "placed", "matter", NULL);
	for (size_t i = 0; i < r->n_holds; i++) {
		char placed[32];

		time_format(r->holds[i]->placed_at, placed);
		table_add(table, placed, r->holds[i]->matter, NULL);
	}
	table_print(table);
	table_free(table);
}

const struct call subject_holds = {
	.method = {WIRE_RPC(AdminService, ListLegalHolds), .missing_is_no = true},
	.arguments = {"gallery", "subject_id"},
	.print = subject_print_holds,
};
