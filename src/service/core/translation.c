#include "translation.h"

#include <stdlib.h>

#include "net/protojson/protojson.h"

/* The reply of a decision is smaller. */
#define TRANSLATION_QUICK_BYTES 4096

static void translation_replace(uint8_t **data, size_t *len, ProtobufCBinaryData by)
{
	bytes_wipe(*data, *len);
	free(*data);
	*data = by.data;
	*len = by.len;
}

static const char *translation_keep(struct service_call *call, const char *text)
{
	return *text ? arena_strndup(&call->arena, text, strlen(text)) : NULL;
}

int translation_read_request(struct service_call *call)
{
	struct call_request *request = &call->request;
	struct protojson_fault fault;
	ProtobufCBinaryData packed;
	int error;

	if (!call->client.json_limit)
		return 0;
	error = protojson_read(call->rpc->request, request->body, request->body_len, &packed,
			       &fault);
	if (error) {
		call->error = (struct wire_error){.code = error,
						  .field = translation_keep(call, fault.path),
						  .detail = translation_keep(call, fault.cause)};
		return error;
	}
	translation_replace(&request->body, &request->body_len, packed);
	return packed.len > call->client.json_limit ? BM_ETOOBIG : 0;
}

int translation_write_reply(struct service_call *call)
{
	const ProtobufCMethodDescriptor *method;
	ProtobufCBinaryData text;
	int error;

	if (!call->client.json_limit || !call->reply)
		return 0;
	method = protojson_find_method(call->rpc->path);
	error = protojson_write(method->output, (struct bytes){call->reply, call->reply_len},
				&text);
	if (!error)
		translation_replace(&call->reply, &call->reply_len, text);
	return error;
}

bool translation_is_slow(const struct service_call *call)
{
	return call->client.json_limit && call->reply_len > TRANSLATION_QUICK_BYTES;
}
