/*
 * Messages: untrusted bytes are walked before protobuf-c unpacks them, replies
 * are packed, and errors become google.rpc.Status with ErrorInfo.
 *
 * The pre-scan refuses what protobuf-c would accept at a price: nesting, counts
 * of elements that cost memory, text that is not UTF-8 or holds a NUL.
 *
 * Thread: any.
 * Errors: BM_EPROTO, BM_ENOMEM, BM_ETOOBIG.
 * Owns: unpacked messages live in the arena and are never freed one by one.
 */
#ifndef NET_WIRE_WIRE_H
#define NET_WIRE_WIRE_H

#include <protobuf-c/protobuf-c.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/bytes.h"
#include "biomatch/arena.h"
#include "biomatch/error.h"
#include "google/protobuf/timestamp.pb-c.h"

#define WIRE_MAX_DEPTH 16
/* Fields in one message and packed elements, counted with those of its submessages. */
#define WIRE_MAX_FIELDS 16384

/*
 * Walks data by its type without allocating. BM_ETOOBIG for too many fields,
 * BM_EPROTO for everything else. data.data may be NULL when data.len is 0.
 */
int wire_scan(const ProtobufCMessageDescriptor *type, struct bytes data) BM_MUST_CHECK;
/* The same without a limit on fields, for a reply of the service. Its size limits them. */
int wire_scan_reply(const ProtobufCMessageDescriptor *type, struct bytes data) BM_MUST_CHECK;
/* Scans, then unpacks into the arena; BM_ETOOBIG when its limit is reached. */
int wire_unpack(const ProtobufCMessageDescriptor *type, struct arena *arena, struct bytes data,
		ProtobufCMessage **out) BM_MUST_CHECK;
/* Unpacks without the scan and its limits: for bytes that this program has packed. */
int wire_unpack_trusted(const ProtobufCMessageDescriptor *type, struct arena *arena,
			struct bytes data, ProtobufCMessage **out) BM_MUST_CHECK;
/* Returns true for UTF-8 without a NUL. */
bool wire_text_is_valid(struct bytes s);
/* Packs into malloc'ed memory, which the caller frees or hands on. */
int wire_pack(const ProtobufCMessage *message, uint8_t **data, size_t *len) BM_MUST_CHECK;
/* Returns a deep copy in the arena, or NULL if memory is out. */
void *wire_copy(const ProtobufCMessage *message, struct arena *arena) BM_MUST_CHECK;
/* Returns the size of one value of the field in a C struct. */
size_t wire_value_size(const ProtobufCFieldDescriptor *field);

/* Sets a time from milliseconds since 1970, also before it. */
void wire_set_time(Google__Protobuf__Timestamp *time, int64_t ms);
/* Milliseconds from 1970, also before it; BM_EINVAL outside of the years 1 to 9999. */
int wire_time_ms(const Google__Protobuf__Timestamp *from, int64_t *out) BM_MUST_CHECK;

/* An error as it is told: the code's texts, and what was wrong with which field. */
struct wire_error {
	int code;            /* BM_E* */
	const char *field;   /* field at fault for BadRequest; NULL for none */
	const char *detail;  /* more than the code's text, plain ASCII; NULL for none */
	const char *case_id; /* the case of a referred write; NULL for none */
	uint32_t retry_ms;   /* RetryInfo; 0 for none */
};
#define WIRE_MESSAGE_MAX 1900 /* a status has it twice, within NET_STATUS_DETAILS_MAX */
/*
 * The text of an error: what the code says, then the detail. Clients compare the
 * status of the call with the packed one, so both must carry this text.
 */
void wire_error_message(const struct wire_error *error, char out[WIRE_MESSAGE_MAX]);
/* google.rpc.Status in malloc'ed memory. */
int wire_pack_error(const struct wire_error *error, uint8_t **data, size_t *len) BM_MUST_CHECK;

/* A longer delay in a RetryInfo counts as this many seconds. */
#define WIRE_RETRY_MAX_S 3600
/* An error as a client hears it; "" and 0 where the status does not say. */
struct wire_told {
	const char *message, *reason, *field, *case_id;
	uint32_t retry_ms;
};
/* Reads a google.rpc.Status; the strings live in the arena. */
int wire_unpack_error(struct bytes data, struct arena *arena, struct wire_told *out) BM_MUST_CHECK;

/* Every .proto of the service as a serialised FileDescriptorSet, for reflection. */
struct bytes wire_descriptor_set(void);

#endif
