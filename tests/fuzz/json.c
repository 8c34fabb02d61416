/* A method's path, a newline, and JSON, which is read as its request and as its response. */
#include "fuzz.h"
#include "net/protojson/protojson.h"

static void require_ascii(const char *text)
{
	for (; *text; text++)
		REQUIRE(*text >= ' ' && *text <= '~');
}

/* Frees the text first: the message must not point into it. */
static int pack_json(const ProtobufCMessageDescriptor *type, ProtobufCBinaryData text,
		     ProtobufCBinaryData *out, struct protojson_fault *fault)
{
	struct arena arena = {0};
	ProtobufCMessage *message;
	const int error = protojson_read(type, &arena, text, &message, fault);

	free(text.data);
	REQUIRE(error || !wire_pack(message, &out->data, &out->len));
	arena_deinit(&arena);
	return error;
}

/* An accepted message passes the scan of gRPC's requests, and survives another translation. */
static void require_round_trip(const ProtobufCMessageDescriptor *type, struct bytes packed)
{
	struct protojson_fault fault;
	ProtobufCBinaryData text, again;

	REQUIRE(wire_scan(type, packed) != BM_EPROTO);
	REQUIRE(!protojson_write(type, packed, &text));
	REQUIRE(strlen((char *)text.data) == text.len);
	REQUIRE(!pack_json(type, text, &again, &fault));
	REQUIRE(again.len == packed.len && !memcmp(again.data, packed.data, packed.len));
	free(again.data);
}

static void translate(const ProtobufCMessageDescriptor *type, const uint8_t *data, size_t size)
{
	uint8_t *text = malloc(size ? size : 1);
	struct protojson_fault fault;
	ProtobufCBinaryData packed;
	int error;

	REQUIRE(text);
	error = pack_json(type, (ProtobufCBinaryData){size, memcpy(text, data, size)}, &packed,
			  &fault);
	if (!error) {
		require_round_trip(type, (struct bytes){packed.data, packed.len});
		free(packed.data);
		return;
	}
	REQUIRE(error == BM_ETOOBIG || error == (*fault.path ? BM_EINVAL : BM_EPROTO));
	REQUIRE(*fault.cause);
	require_ascii(fault.path);
	require_ascii(fault.cause);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	const uint8_t *newline = size ? memchr(data, '\n', size) : NULL;
	const size_t len = newline ? (size_t)(newline - data) : 0;
	const ProtobufCMethodDescriptor *method;
	char path[128] = "";

	if (!len || len >= sizeof(path))
		return 0;
	method = protojson_find_method(memcpy(path, data, len));
	if (method) {
		translate(method->input, newline + 1, size - len - 1);
		translate(method->output, newline + 1, size - len - 1);
	}
	return 0;
}
