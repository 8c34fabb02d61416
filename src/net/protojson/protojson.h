/*
 * Translates between messages and protobuf's JSON mapping, by their descriptors. It covers
 * the types that the service's protos use; scripts/openapi refuses any other.
 *
 * A JSON library would leave pictures and ids in memory that is not wiped, and would allocate
 * before it knows the field. So this reader decodes in place, within the limits of wire.h.
 *
 * Thread: any.
 * Errors: BM_EINVAL and BM_EPROTO for bad input, BM_ETOOBIG, BM_ENOMEM.
 * Owns: nothing. Written texts are malloc'ed, and the caller wipes and frees them.
 */
#ifndef NET_PROTOJSON_PROTOJSON_H
#define NET_PROTOJSON_PROTOJSON_H

#include "base/bytes.h"
#include "net/wire/wire.h"

/* Why a text was refused. Both strings are ASCII, and contain no value of the text. */
struct protojson_fault {
	char path[160]; /* as in "probe.frames[2].data"; "" for the message itself */
	char cause[288];
};

/* Reads JSON in UTF-8 into the arena, as wire_unpack reads protobuf. The text is overwritten. */
int protojson_read(const ProtobufCMessageDescriptor *type, struct arena *arena,
		   ProtobufCBinaryData text, ProtobufCMessage **out,
		   struct protojson_fault *fault) BM_MUST_CHECK;
/*
 * Writes a message that the service has packed. The text ends with a newline and a NUL, which is
 * not counted. Returns BM_EINTERNAL if a value has no JSON form.
 */
int protojson_write(const ProtobufCMessageDescriptor *type, struct bytes packed,
		    ProtobufCBinaryData *out) BM_MUST_CHECK;
/*
 * The same in the form of `biomatch --json`, which is for scripts, and is never read again. Keys
 * are the protos' names, default values are written, and integers are numbers up to INT64_MAX.
 * Times have whole seconds. Short bytes are hexadecimal, and others are written as their length.
 */
int protojson_write_plain(const ProtobufCMessage *message, ProtobufCBinaryData *out) BM_MUST_CHECK;
/* Writes an error of the Connect protocol. details is a packed google.rpc.Status, or empty. */
int protojson_write_error(enum grpc_status code, struct bytes message, struct bytes details,
			  ProtobufCBinaryData *out) BM_MUST_CHECK;

/* Returns the method for "/package.Service/Method", or NULL. */
const ProtobufCMethodDescriptor *protojson_find_method(const char *path);

#endif
