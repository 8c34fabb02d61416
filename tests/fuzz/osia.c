/*
 * A request to the OSIA gateway: a line with method and URL, then the body. The service behind it
 * has nobody; every message that would go there is checked.
 */
#include "fuzz.h"
#include "gateway/osia/operations.h"
#include "net/client/last_error.h"

const char *client_last_case(const struct biomatch_client *client)
{
	(void)client;
	return "";
}

int biomatch_client_call(struct biomatch_client *client, const char *path,
			 const ProtobufCMessage *request,
			 const ProtobufCMessageDescriptor *reply_type, uint32_t timeout_ms,
			 struct arena *arena, ProtobufCMessage **reply,
			 struct biomatch_status *status)
{
	const ProtobufCFieldDescriptor *id =
		protobuf_c_message_descriptor_get_field_by_name(request->descriptor, "request_id");

	(void)client;
	(void)reply_type;
	(void)timeout_ms;
	(void)arena;
	REQUIRE(*path == '/' && protobuf_c_message_check(request));
	REQUIRE(protobuf_c_message_get_packed_size(request) > 0);
	if (id)
		REQUIRE(strlen(*(const char *const *)(const void *)((const char *)request +
								    id->offset)) == 64);
	*reply = NULL;
	*status = (struct biomatch_status){
		.code = GRPC_NOT_FOUND, .message = "", .reason = "NO_REFERENCE", .field = ""};
	return 0;
}

static int osia_ask(struct ask *ask, char *line, struct bytes body)
{
	char *rest = NULL, *method = strtok_r(line, " ", &rest);
	char *path = strtok_r(NULL, "?", &rest);
	int status;

	ask->path = path;
	ask->operation = method && path ? operation_find(method, path) : NULL;
	if (!ask->operation)
		return 404;
	status = operation_read_path(ask);
	if (!status)
		status = ask_read_query(ask, rest);
	if (!status && ask->operation->traits & OPERATION_BODY)
		status = ask_read_body(ask, body, NULL);
	return status ? status : ask->operation->run(ask);
}

int LLVMFuzzerInitialize(int *argc, char ***argv)
{
	(void)argc;
	(void)argv;
	/* The same input takes the same way each time. */
	json_object_seed(1);
	return 0;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	static char purpose[] = "osia", people[] = "people", others[] = "others";
	const struct osia_options options = {
		.service.purpose = purpose,
		.galleries = {people, others},
		.n_galleries = 2,
		.ignore_other = size % 2,
	};
	const uint8_t *end = size ? memchr(data, '\n', size) : NULL;
	size_t len = end ? (size_t)(end - data) : size;
	char *line = strndup((const char *)data, len);
	struct ask *ask = ask_new();
	int status;

	REQUIRE(line && ask);
	ask->options = &options;
	status = osia_ask(ask, line, (struct bytes){data + len, size - len});
	REQUIRE(status == 200 || status == 204 || status == 400 || status == 404);
	REQUIRE(status != 400 || (ask->message && *ask->message && ask->reason));
	REQUIRE(status != 200 || ask->result || ask->csv);
	ask_free(ask);
	free(line);
	return 0;
}
