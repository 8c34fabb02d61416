#include "request_id.h"

#include <openssl/rand.h>
#include <stdio.h>
#include <string.h>

#define UUID_SIZE 37

/* Returns the offset of a field in the message's struct, or 0 if there is no such field. */
static size_t request_id_find_field(const ProtobufCMessage *message, const char *name,
				    ProtobufCType type)
{
	const ProtobufCFieldDescriptor *field =
		protobuf_c_message_descriptor_get_field_by_name(message->descriptor, name);

	return field && field->type == type ? field->offset : 0;
}

/* A dry run gets no id, so a service that does not know dry runs refuses it. */
static bool request_id_is_needed(const ProtobufCMessage *request, size_t offset)
{
	const size_t dry_run = request_id_find_field(request, "dry_run", PROTOBUF_C_TYPE_BOOL);
	protobuf_c_boolean is_dry = false;
	const char *id;

	memcpy(&id, (const char *)request + offset, sizeof(id));
	if (dry_run)
		memcpy(&is_dry, (const char *)request + dry_run, sizeof(is_dry));
	return !is_dry && (!id || !*id);
}

/* Writes a UUID of version 4. */
static bool request_id_draw(char out[UUID_SIZE])
{
	uint16_t r[8];

	if (RAND_bytes((unsigned char *)r, sizeof(r)) != 1)
		return false;
	snprintf(out, UUID_SIZE, "%04x%04x-%04x-4%03x-%04x-%04x%04x%04x", r[0], r[1], r[2],
		 r[3] & 0xfff, 0x8000 | (r[4] & 0x3fff), r[5], r[6], r[7]);
	return true;
}

int request_id_add(struct arena *arena, const ProtobufCMessage **request)
{
	const size_t offset = request_id_find_field(*request, "request_id", PROTOBUF_C_TYPE_STRING);
	const size_t size = (*request)->descriptor->sizeof_message;
	ProtobufCMessage *copy;
	char *id;

	if (!offset || !request_id_is_needed(*request, offset))
		return 0;
	copy = arena_alloc(arena, size);
	id = arena_alloc(arena, UUID_SIZE);
	if (!copy || !id)
		return BM_ENOMEM;
	if (!request_id_draw(id))
		return BM_EINTERNAL;
	memcpy(copy, *request, size);
	memcpy((char *)copy + offset, &id, sizeof(id));
	*request = copy;
	return 0;
}
