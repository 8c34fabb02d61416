/* The calls of bench/nation, with drawn templates. */
#include <stdatomic.h>
#include <stdio.h>

#include "base/clock.h"
#include "biomatch/v1/enrolment_service.pb-c.h"
#include "nation.h"

#define TIMEOUT_MS 30000
#define MATCHING   "/biomatch.v1.MatchingService/"
#define ENROLMENT  "/biomatch.v1.EnrolmentService/"

static const struct method {
	const char *path;
	const ProtobufCMessageDescriptor *request, *reply;
} methods[NATION_CALLS] = {
	[NATION_VERIFY] = {MATCHING "Verify", &biomatch__v1__verify_request__descriptor,
			   &biomatch__v1__verify_response__descriptor},
	[NATION_COMPARE] = {MATCHING "Compare", &biomatch__v1__compare_request__descriptor,
			    &biomatch__v1__compare_response__descriptor},
	[NATION_IDENTIFY] = {MATCHING "Identify", &biomatch__v1__identify_request__descriptor,
			     &biomatch__v1__identify_response__descriptor},
	[NATION_RETURN] = {ENROLMENT "Enrol", &biomatch__v1__enrol_request__descriptor,
			   &biomatch__v1__enrol_response__descriptor},
	[NATION_ENROL] = {ENROLMENT "Enrol", &biomatch__v1__enrol_request__descriptor,
			  &biomatch__v1__enrol_response__descriptor},
	[NATION_EXTEND] = {ENROLMENT "UpdateEncounter",
			   &biomatch__v1__update_encounter_request__descriptor,
			   &biomatch__v1__update_encounter_response__descriptor},
	[NATION_ERASE] = {ENROLMENT "DeleteSubject",
			  &biomatch__v1__delete_subject_request__descriptor,
			  &biomatch__v1__delete_subject_response__descriptor},
};

/* Sets a text or a message of the request, if it has a field of this name. */
static void set(ProtobufCMessage *request, const char *name, const void *value)
{
	const ProtobufCFieldDescriptor *field =
		protobuf_c_message_descriptor_get_field_by_name(request->descriptor, name);

	if (field)
		*(const void **)(void *)((char *)request + field->offset) = value;
}

static int ask(struct biomatch_client *client, const struct method *method,
	       const ProtobufCMessage *request, struct arena *arena)
{
	static atomic_uint told;
	struct biomatch_status status;
	ProtobufCMessage *reply;
	int error = biomatch_client_call(client, method->path, request, method->reply, TIMEOUT_MS,
					 arena, &reply, &status);

	if ((error || status.code != GRPC_OK) && told++ < 3)
		fprintf(stderr, "nation: %s: %s\n", method->path,
			error ? biomatch_client_error(client) : status.message);
	return error ? -1 : (int)status.code;
}

int nation_call(const struct remote *remote, struct biomatch_client *client, enum nation_call call,
		const char *purpose, const char *gallery, uint64_t person)
{
	static atomic_uint requests;
	Google__Protobuf__Timestamp expires = GOOGLE__PROTOBUF__TIMESTAMP__INIT;
	Biomatch__V1__Encounter extended = BIOMATCH__V1__ENCOUNTER__INIT;
	Biomatch__V1__Probe probe = BIOMATCH__V1__PROBE__INIT;
	Biomatch__V1__Template template;
	ProtobufCMessage *request;
	float face[PACK_MAX_DIM];
	char subject[32], id[48];
	struct arena arena;
	int status;

	arena_init(&arena, 4 << 20);
	request = arena_alloc(&arena, methods[call].request->sizeof_message);
	must(request ? 0 : BM_ENOMEM, "request");
	protobuf_c_message_init(methods[call].request, request);
	nation_face(gallery, person, remote->pack->dim, face);
	remote_template(remote, face, &arena, &template);
	probe.kind_case = BIOMATCH__V1__PROBE__KIND_TEMPLATE;
	probe.template_ = &template;
	snprintf(subject, sizeof(subject), NATION_SUBJECT, person);
	snprintf(id, sizeof(id), "%" PRId64 "-%u", clock_wall_ms(), requests++);
	expires.seconds = clock_wall_ms() / 1000 + 90 * 86400;
	extended.encounter_id = (char *)(uintptr_t) "e";
	extended.expires_at = &expires;
	set(request, "purpose", purpose);
	set(request, "gallery", gallery);
	set(request, "subject_id", subject);
	set(request, "request_id", id);
	set(request, "probe", &probe);
	set(request, call == NATION_EXTEND ? "encounter" : "reference",
	    call == NATION_EXTEND ? (const void *)&extended : &probe);
	if (call == NATION_IDENTIFY) {
		set(request, "galleries", &gallery);
		((Biomatch__V1__IdentifyRequest *)request)->n_galleries = 1;
	}
	status = ask(client, &methods[call], request, &arena);
	arena_deinit(&arena);
	return status;
}
