#include "translation.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/unicode.h"
#include "net/protojson/protojson.h"

/* The reply of a decision is smaller. */
#define TRANSLATION_QUICK_BYTES 4096

static void translation_replace(uint8_t **data, size_t *len, ProtobufCBinaryData by)
{
	bytes_discard(*data, *len);
	*data = by.data;
	*len = by.len;
}

static const char *translation_keep(struct service_call *call, const char *text)
{
	return *text ? arena_strndup(&call->arena, text, strlen(text)) : NULL;
}

/* A write is recognised by the hash of its body, which must not depend on the JSON's spelling. */
static int translation_pack_body(struct call_request *request)
{
	ProtobufCBinaryData packed;
	const int error = wire_pack(request->message, &packed.data, &packed.len);

	if (!error)
		translation_replace(&request->body, &request->body_len, packed);
	return error;
}

static int translation_read_json(struct service_call *call, ProtobufCMessage **out,
				 struct protojson_fault *fault)
{
	const struct bytes body = {call->request.body, call->request.body_len};
	struct unicode_text text;
	int error = unicode_text_init(&text, body, call->client.charset);

	/* JSON has no NUL, but one of its first two bytes is a NUL in UTF-16 and UTF-32. */
	if (error == BM_EINVAL || (!error && text.utf8.len > 1 && memchr(text.utf8.data, 0, 2))) {
		snprintf(fault->cause, sizeof(fault->cause), UNICODE_JSON_ADVICE);
		error = BM_EPROTO;
	}
	if (!error)
		error = protojson_read(
			call->rpc->request, &call->arena,
			(ProtobufCBinaryData){.data = (uint8_t *)(uintptr_t)text.utf8.data,
					      .len = text.utf8.len},
			out, fault);
	unicode_text_deinit(&text);
	return error;
}

int translation_read_request(struct service_call *call)
{
	struct call_request *request = &call->request;
	struct protojson_fault fault = {0};
	ProtobufCMessage *message;
	const int error = translation_read_json(call, &message, &fault);

	if (error) {
		call->error = (struct wire_error){.code = error,
						  .field = translation_keep(call, fault.path),
						  .detail = translation_keep(call, fault.cause)};
		return error;
	}
	if (protobuf_c_message_get_packed_size(message) > call->client.json_limit)
		return BM_ETOOBIG;
	request->message = message;
	return call->rpc->apply ? translation_pack_body(request) : 0;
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
