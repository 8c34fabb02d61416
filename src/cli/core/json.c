#include <inttypes.h>
#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/bytes.h"
#include "base/unicode.h"
#include "cli/cli.h"
#include "net/wire/wire.h"

json_t *text_json(const char *text)
{
	json_t *value = json_string(text);
	char ascii[1024];
	size_t n = 0;

	if (value)
		return value;
	for (; text[n] && n + 1 < sizeof(ascii); n++)
		ascii[n] = (unsigned char)text[n] < 0x80 ? text[n] : '?';
	ascii[n] = '\0';
	return json_string(ascii);
}

/* A hash, a pseudonym or a signature is no longer; a template or a picture always is. */
#define HEX_MAX 64

/* Templates and pictures are printed as their length. */
static json_t *json_bytes_json(const ProtobufCBinaryData *data)
{
	char hex[2 * HEX_MAX + 1];

	if (data->len > HEX_MAX)
		return json_pack("{s:I}", "bytes", (json_int_t)data->len);
	bytes_to_hex(data->data, data->len, hex);
	return json_string(hex);
}

static json_t *json_enum_json(const ProtobufCEnumDescriptor *type, int value)
{
	const ProtobufCEnumValue *known = protobuf_c_enum_descriptor_get_value(type, value);

	return known ? json_string(known->name) : json_integer(value);
}

/* Jansson's integers are signed, so a larger number is printed as a string of its digits. */
static json_t *json_unsigned_json(uint64_t value)
{
	return value <= INT64_MAX ? json_integer((json_int_t)value)
				  : json_sprintf("%" PRIu64, value);
}

/* JSON has only finite numbers. The others get the names that protobuf's mapping gives them. */
static json_t *json_real_json(double value)
{
	if (isfinite(value))
		return json_real(value);
	return json_string(isnan(value) ? "NaN" : value > 0 ? "Infinity" : "-Infinity");
}

static json_t *json_value_json(const ProtobufCFieldDescriptor *field, const void *value)
{
	switch (field->type) {
	case PROTOBUF_C_TYPE_UINT32:
		return json_integer(*(const uint32_t *)value);
	case PROTOBUF_C_TYPE_UINT64:
	case PROTOBUF_C_TYPE_FIXED64:
		return json_unsigned_json(*(const uint64_t *)value);
	case PROTOBUF_C_TYPE_INT32:
		return json_integer(*(const int32_t *)value);
	case PROTOBUF_C_TYPE_INT64:
		return json_integer(*(const int64_t *)value);
	case PROTOBUF_C_TYPE_FLOAT:
		return json_real_json((double)*(const float *)value);
	case PROTOBUF_C_TYPE_DOUBLE:
		return json_real_json(*(const double *)value);
	case PROTOBUF_C_TYPE_BOOL:
		return json_boolean(*(const protobuf_c_boolean *)value);
	case PROTOBUF_C_TYPE_ENUM:
		return json_enum_json(field->descriptor, *(const int *)value);
	case PROTOBUF_C_TYPE_STRING:
		return json_string(*(const char *const *)value);
	case PROTOBUF_C_TYPE_BYTES:
		return json_bytes_json(value);
	case PROTOBUF_C_TYPE_MESSAGE:
		return message_json(*(const ProtobufCMessage *const *)value);
	default: /* the contract uses no other type */
		return json_null();
	}
}

static json_t *json_repeated_json(const ProtobufCFieldDescriptor *field, const uint8_t *base)
{
	size_t n = *(const size_t *)(const void *)(base + field->quantifier_offset);
	const uint8_t *items = *(const uint8_t *const *)(const void *)(base + field->offset);
	const size_t size = wire_value_size(field);
	json_t *array = json_array();

	for (size_t i = 0; array && i < n; i++) {
		if (json_array_append_new(array, json_value_json(field, items + i * size))) {
			json_decref(array);
			return NULL;
		}
	}
	return array;
}

/* A submessage that is unset and a oneof that is another are left out. */
static bool json_field_set(const ProtobufCFieldDescriptor *field, const uint8_t *base)
{
	if (field->flags & PROTOBUF_C_FIELD_FLAG_ONEOF &&
	    *(const uint32_t *)(const void *)(base + field->quantifier_offset) != field->id)
		return false;
	return field->type != PROTOBUF_C_TYPE_MESSAGE ||
	       field->label == PROTOBUF_C_LABEL_REPEATED ||
	       *(const void *const *)(const void *)(base + field->offset);
}

json_t *message_json(const ProtobufCMessage *message)
{
	const ProtobufCMessageDescriptor *type = message->descriptor;
	const uint8_t *base = (const uint8_t *)message;
	json_t *object;

	if (type == &google__protobuf__timestamp__descriptor) {
		char text[32];

		time_format((const Google__Protobuf__Timestamp *)message, text);
		return json_string(text);
	}
	object = json_object();
	for (unsigned i = 0; object && i < type->n_fields; i++) {
		const ProtobufCFieldDescriptor *field = &type->fields[i];
		json_t *value;

		if (!json_field_set(field, base))
			continue;
		value = field->label == PROTOBUF_C_LABEL_REPEATED
				? json_repeated_json(field, base)
				: json_value_json(field, base + field->offset);
		if (json_object_set_new(object, field->name, value)) {
			json_decref(object);
			return NULL;
		}
	}
	return object;
}

int json_print(const json_t *root, size_t flags)
{
	char *text = root ? json_dumps(root, JSON_INDENT(2) | flags) : NULL;

	if (!text)
		return EXIT_LOCAL;
	for (const char *p = text; *p;) {
		const size_t control = text_control(p);
		uint32_t code;

		/* Those of one byte are escaped already, or are the lines of the text. */
		if (control > 1 && unicode_read((struct bytes){(const uint8_t *)p, control}, &code))
			printf("\\u%04x", code);
		else
			putchar(*p);
		p += control ? control : 1;
	}
	free(text);
	return EXIT_DONE;
}

int json_tell(json_t *root)
{
	const int result = json_print(root, JSON_REAL_PRECISION(9));

	putchar('\n');
	json_decref(root);
	return result;
}

int print_json(const ProtobufCMessage *message)
{
	return json_tell(message_json(message));
}
