#include <limits.h>
#include <stdbool.h>

#include "base/protobuf.h"
#include "base/unicode.h"
#include "wire.h"

/* Text is UTF-8 without surrogates, overlong forms and NUL, which would end it in C. */
bool wire_text_is_valid(struct bytes s)
{
	for (size_t i = 0, len; i < s.len; i += len) {
		uint32_t code = s.data[i];

		len = code < 0x80 ? 1 : unicode_read((struct bytes){s.data + i, s.len - i}, &code);
		if (!len || !code)
			return false;
	}
	return true;
}

static enum protobuf_wire native_wire_type(ProtobufCType type)
{
	switch (type) {
	case PROTOBUF_C_TYPE_FIXED32:
	case PROTOBUF_C_TYPE_SFIXED32:
	case PROTOBUF_C_TYPE_FLOAT:
		return PROTOBUF_FIXED32;
	case PROTOBUF_C_TYPE_FIXED64:
	case PROTOBUF_C_TYPE_SFIXED64:
	case PROTOBUF_C_TYPE_DOUBLE:
		return PROTOBUF_FIXED64;
	case PROTOBUF_C_TYPE_STRING:
	case PROTOBUF_C_TYPE_BYTES:
	case PROTOBUF_C_TYPE_MESSAGE:
		return PROTOBUF_BYTES;
	default:
		return PROTOBUF_VARINT;
	}
}

/* Every element is counted: one byte of a packed varint becomes up to eight. */
static int scan_packed(struct bytes data, enum protobuf_wire wire, int *fields_left)
{
	uint64_t ignored;

	while (data.len) {
		if (--*fields_left < 0)
			return BM_ETOOBIG;
		if (!protobuf_take_number(&data, protobuf_width(wire), &ignored))
			return BM_EPROTO;
	}
	return 0;
}

static int scan_message(const ProtobufCMessageDescriptor *type, struct bytes data, unsigned depth,
			int *fields_left);

static int scan_field(const ProtobufCFieldDescriptor *known, const struct protobuf_field *field,
		      unsigned depth, int *fields_left)
{
	const enum protobuf_wire native = native_wire_type(known->type);

	if (field->wire != native)
		return field->wire == PROTOBUF_BYTES && known->label == PROTOBUF_C_LABEL_REPEATED
			       ? scan_packed(field->bytes, native, fields_left)
			       : BM_EPROTO;
	if (known->type == PROTOBUF_C_TYPE_MESSAGE)
		return scan_message(known->descriptor, field->bytes, depth + 1, fields_left);
	return known->type != PROTOBUF_C_TYPE_STRING || wire_text_is_valid(field->bytes)
		       ? 0
		       : BM_EPROTO;
}

static int scan_message(const ProtobufCMessageDescriptor *type, struct bytes data, unsigned depth,
			int *fields_left)
{
	int error = depth > WIRE_MAX_DEPTH ? BM_EPROTO : 0;

	while (!error && data.len) {
		const ProtobufCFieldDescriptor *known;
		struct protobuf_field field;

		if (--*fields_left < 0)
			return BM_ETOOBIG;
		if (!protobuf_take_field(&data, &field))
			return BM_EPROTO;
		known = protobuf_c_message_descriptor_get_field(type, field.number);
		if (known)
			error = scan_field(known, &field, depth, fields_left);
	}
	return error;
}

int wire_scan(const ProtobufCMessageDescriptor *type, struct bytes data)
{
	int fields_left = WIRE_MAX_FIELDS;

	return scan_message(type, data, 1, &fields_left);
}

int wire_scan_reply(const ProtobufCMessageDescriptor *type, struct bytes data)
{
	int fields_left = INT_MAX;

	return scan_message(type, data, 1, &fields_left);
}
