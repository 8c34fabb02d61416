/*
 * Walks over the descriptors of messages, for tests that notice a field which somebody forgot.
 */
#ifndef TESTS_FIELDS_H
#define TESTS_FIELDS_H

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "net/wire/typed.h"
#include "net/wire/wire.h"

#define FIELDS_EACH(field, type)                                                                   \
	for (const ProtobufCFieldDescriptor *(field) = (type)->fields;                             \
	     (field) < (type)->fields + (type)->n_fields; (field)++)

/* Every text of a filled message. */
#define FIELDS_TEXT "text"

/* The fields that a check leaves out, and why. A list ends with a row without names. */
struct fields_exemption {
	const char *names; /* "field" in any message, or "Message.field"; separated by spaces */
	const char *reason;
	uint64_t used; /* a bit for each name that has matched */
};

/* A check reports all of its faults, and fails in fields_conclude. */
static unsigned fields_faults;

static inline void fields_complain(const ProtobufCMessageDescriptor *type,
				   const ProtobufCFieldDescriptor *field, const char *advice)
{
	print_error("%s.%s %s\n", type->short_name, field->name, advice);
	fields_faults++;
}

/* Copies the next name of a row, and returns false after the last. */
static inline bool fields_next_name(const char **at, char name[128])
{
	int len = 0;
	const bool found = sscanf(*at, "%127s%n", name, &len) == 1;

	*at += len;
	return found;
}

static inline bool fields_is_listed(struct fields_exemption *list,
				    const ProtobufCMessageDescriptor *type,
				    const ProtobufCFieldDescriptor *field)
{
	char name[128], full[128];

	snprintf(full, sizeof(full), "%s.%s", type->short_name, field->name);
	for (struct fields_exemption *row = list; row->names; row++) {
		const char *at = row->names;

		for (unsigned i = 0; fields_next_name(&at, name); i++) {
			assert_true(i < 64);
			if (!strcmp(name, field->name) || !strcmp(name, full)) {
				row->used |= UINT64_C(1) << i;
				return true;
			}
		}
	}
	return false;
}

/* A name that nothing has needed would hide a later field of that name. */
static inline void fields_check_used(const struct fields_exemption *list)
{
	char name[128];

	for (const struct fields_exemption *row = list; row->names; row++) {
		const char *at = row->names;

		for (unsigned i = 0; fields_next_name(&at, name); i++) {
			if (row->used >> i & 1)
				continue;
			print_error("%s is listed without need; remove it\n", name);
			fields_faults++;
		}
	}
}

static inline void fields_conclude(const struct fields_exemption *list)
{
	unsigned faults;

	fields_check_used(list);
	faults = fields_faults;
	fields_faults = 0;
	if (faults)
		fail_msg("%u fields need attention", faults);
}

static inline void *fields_at(const ProtobufCMessage *message, unsigned offset)
{
	return (void *)((uintptr_t)message + offset);
}

/* Returns the field's value, or its first one; NULL if it is an empty list or another oneof's. */
static inline void *fields_value(const ProtobufCMessage *message,
				 const ProtobufCFieldDescriptor *field)
{
	const void *quantifier = fields_at(message, field->quantifier_offset);
	void *at = fields_at(message, field->offset);

	if (field->label == PROTOBUF_C_LABEL_REPEATED)
		return *(const size_t *)quantifier ? *(void **)at : NULL;
	if (field->flags & PROTOBUF_C_FIELD_FLAG_ONEOF)
		return *(const uint32_t *)quantifier == field->id ? at : NULL;
	return at;
}

/* Returns the message in a field, or NULL. */
static inline ProtobufCMessage *fields_inner(const ProtobufCMessage *message,
					     const ProtobufCFieldDescriptor *field)
{
	ProtobufCMessage *const *inner =
		field->type == PROTOBUF_C_TYPE_MESSAGE ? fields_value(message, field) : NULL;

	return inner ? *inner : NULL;
}

/* Returns the bytes of a field's value, or of its first one. A default value has none. */
static inline struct bytes fields_bytes(const ProtobufCMessage *message,
					const ProtobufCFieldDescriptor *field)
{
	static const uint8_t zeros[8];
	const void *value = fields_value(message, field);
	const ProtobufCBinaryData *data = value;
	const size_t size = wire_value_size(field);

	if (!value)
		return (struct bytes){0};
	if (field->type == PROTOBUF_C_TYPE_STRING)
		return bytes_of_text(*(char *const *)value ?: "");
	if (field->type == PROTOBUF_C_TYPE_BYTES)
		return (struct bytes){data->data, data->len};
	return (struct bytes){value, memcmp(value, zeros, size) ? size : 0};
}

static inline bool fields_is_set(const ProtobufCMessage *message,
				 const ProtobufCFieldDescriptor *field)
{
	return fields_bytes(message, field).len;
}

static inline void *fields_alloc(struct arena *arena, size_t size)
{
	void *out = arena_alloc(arena, size);

	assert_non_null(out);
	return memset(out, 0, size);
}

static inline void *fields_new(const ProtobufCMessageDescriptor *type, struct arena *arena)
{
	void *out = fields_alloc(arena, type->sizeof_message);

	protobuf_c_message_init(type, out);
	return out;
}

/*
 * Returns a message in which no field has its default value. A list has one element, and a oneof
 * has its last member. Messages are filled down to `depth`.
 */
static inline void *fields_fill(const ProtobufCMessageDescriptor *type, unsigned depth,
				struct arena *arena)
{
	static uint8_t data[32] = {1, 2, 3};
	ProtobufCMessage *out = fields_new(type, arena);

	FIELDS_EACH (field, type) {
		void *value = fields_at(out, field->offset);
		void *quantifier = fields_at(out, field->quantifier_offset);

		if (field->type == PROTOBUF_C_TYPE_MESSAGE && !depth)
			continue;
		if (field->label == PROTOBUF_C_LABEL_REPEATED) {
			*(size_t *)quantifier = 1;
			value = *(void **)value = fields_alloc(arena, wire_value_size(field));
		} else if (field->flags & PROTOBUF_C_FIELD_FLAG_ONEOF) {
			*(uint32_t *)quantifier = field->id;
		}
		if (field->type == PROTOBUF_C_TYPE_MESSAGE)
			*(void **)value = fields_fill(field->descriptor, depth - 1, arena);
		else if (field->type == PROTOBUF_C_TYPE_STRING)
			*(const char **)value = FIELDS_TEXT;
		else if (field->type == PROTOBUF_C_TYPE_BYTES)
			*(ProtobufCBinaryData *)value = (ProtobufCBinaryData){sizeof(data), data};
		else
			*(uint8_t *)memset(value, 0, wire_value_size(field)) = 1;
	}
	return out;
}

/* Complains of each field that differs between two messages of one type, unless it is listed. */
static inline void fields_compare(const ProtobufCMessage *one, const ProtobufCMessage *other,
				  struct fields_exemption *list, const char *advice)
{
	FIELDS_EACH (field, one->descriptor) {
		const struct bytes a = fields_bytes(one, field), b = fields_bytes(other, field);

		if (fields_inner(one, field) && fields_inner(other, field))
			fields_compare(fields_inner(one, field), fields_inner(other, field), list,
				       advice);
		else if ((a.len != b.len || (a.len && memcmp(a.data, b.data, a.len) != 0)) &&
			 !fields_is_listed(list, one->descriptor, field))
			fields_complain(one->descriptor, field, advice);
	}
}

#endif
