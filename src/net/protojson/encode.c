/* Writes messages and errors as JSON. */
#include <ctype.h>
#include <inttypes.h>
#include <math.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>

#include "base/base64.h"
#include "base/utc.h"
#include "google/protobuf/duration.pb-c.h"
#include "google/rpc/error_details.pb-c.h"
#include "google/rpc/status.pb-c.h"
#include "values.h"

#define ENCODE_SPARE 1024
/* A hash, a pseudonym or a signature is no longer; a template or a picture always is. */
#define ENCODE_HEX_MAX 64

/* After the first error, nothing more is written. */
struct encoder {
	ProtobufCBinaryData text;
	size_t room;
	struct arena arena;
	bool is_plain; /* see protojson_write_plain */
	int error;
};

static void encode_discard(struct encoder *e)
{
	bytes_discard(e->text.data, e->text.len);
}

/* realloc would leave the old text in freed memory. */
static int encode_grow(struct encoder *e, size_t room)
{
	uint8_t *larger = malloc(room);

	if (!larger)
		return BM_ENOMEM;
	if (e->text.data)
		memcpy(larger, e->text.data, e->text.len);
	encode_discard(e);
	e->text.data = larger;
	e->room = room;
	return 0;
}

/* Returns the place for len more bytes and a NUL, or NULL after an error. */
static uint8_t *encode_extend(struct encoder *e, size_t len)
{
	if (!e->error && e->room - e->text.len <= len)
		e->error = encode_grow(e, 2 * e->text.len + len + ENCODE_SPARE);
	if (e->error)
		return NULL;
	e->text.len += len;
	return e->text.data + e->text.len - len;
}

static void encode_append(struct encoder *e, struct bytes part)
{
	uint8_t *to = encode_extend(e, part.len);

	if (!to)
		return;
	memcpy(to, part.data, part.len);
	to[part.len] = '\0';
}

static void encode_put(struct encoder *e, const char *text)
{
	encode_append(e, bytes_of_text(text));
}

__attribute__((format(printf, 2, 3))) static void encode_print(struct encoder *e,
							       const char *format, ...)
{
	char text[VALUES_TEXT];
	va_list args;

	va_start(args, format);
	vsnprintf(text, sizeof(text), format, args);
	va_end(args);
	encode_put(e, text);
}

/* If a text is not UTF-8, such as a message that was cut, only its ASCII is kept. */
static void encode_string(struct encoder *e, struct bytes text)
{
	const bool is_valid = wire_text_is_valid(text);
	size_t done = 0;

	encode_put(e, "\"");
	for (size_t i = 0; i < text.len; i++) {
		const uint8_t c = text.data[i];

		if (c >= ' ' && c != '"' && c != '\\' && (c < 0x80 || is_valid))
			continue;
		encode_append(e, (struct bytes){text.data + done, i - done});
		done = i + 1;
		if (c == '"' || c == '\\' || c == '\n')
			encode_print(e, "\\%c", c == '\n' ? 'n' : c);
		else
			encode_print(e, "\\u%04x", c < ' ' ? c : 0xfffdu);
	}
	encode_append(e, (struct bytes){text.data + done, text.len - done});
	encode_put(e, "\"");
}

static void encode_base64(struct encoder *e, const ProtobufCBinaryData *bytes,
			  enum base64_form form)
{
	const size_t most = BASE64_TEXT_SIZE(bytes->len) - 1;
	uint8_t *to;

	encode_put(e, "\"");
	to = encode_extend(e, most);
	if (to)
		e->text.len -= most - base64_encode((struct bytes){bytes->data, bytes->len}, form,
						    (char *)to);
	encode_put(e, "\"");
}

static void encode_bytes(struct encoder *e, const ProtobufCBinaryData *bytes)
{
	char hex[2 * ENCODE_HEX_MAX + 1];

	if (!e->is_plain) {
		encode_base64(e, bytes, BASE64_PADDED);
	} else if (bytes->len > ENCODE_HEX_MAX) {
		encode_print(e, "{\"bytes\":%zu}", bytes->len);
	} else {
		bytes_to_hex(bytes->data, bytes->len, hex);
		encode_string(e, bytes_of_text(hex));
	}
}

static void encode_real(struct encoder *e, double value, bool is_float)
{
	char text[VALUES_TEXT];

	/* The exponent keeps a reader from taking 1.0 for an integer. */
	if (e->is_plain && isfinite(value))
		snprintf(text, sizeof(text), "%.16e", value);
	else
		values_format_real(value, is_float, text);
	encode_put(e, text);
}

static void encode_enum(struct encoder *e, const ProtobufCEnumDescriptor *type, int number)
{
	const ProtobufCEnumValue *value = protobuf_c_enum_descriptor_get_value(type, number);

	if (value)
		encode_string(e, bytes_of_text(value->name));
	else
		encode_print(e, "%d", number);
}

static void encode_message(struct encoder *e, const ProtobufCMessage *message);

static void encode_value(struct encoder *e, const ProtobufCFieldDescriptor *field,
			 const void *value)
{
	switch (field->type) {
	case PROTOBUF_C_TYPE_INT32:
		encode_print(e, "%" PRId32, *(const int32_t *)value);
		break;
	case PROTOBUF_C_TYPE_UINT32:
		encode_print(e, "%" PRIu32, *(const uint32_t *)value);
		break;
	case PROTOBUF_C_TYPE_INT64:
		encode_print(e, e->is_plain ? "%" PRId64 : "\"%" PRId64 "\"",
			     *(const int64_t *)value);
		break;
	case PROTOBUF_C_TYPE_UINT64:
	case PROTOBUF_C_TYPE_FIXED64:
		encode_print(e,
			     e->is_plain && *(const uint64_t *)value <= INT64_MAX ? "%" PRIu64
										  : "\"%" PRIu64
										    "\"",
			     *(const uint64_t *)value);
		break;
	case PROTOBUF_C_TYPE_FLOAT:
		encode_real(e, *(const float *)value, true);
		break;
	case PROTOBUF_C_TYPE_DOUBLE:
		encode_real(e, *(const double *)value, false);
		break;
	case PROTOBUF_C_TYPE_BOOL:
		encode_put(e, *(const protobuf_c_boolean *)value ? "true" : "false");
		break;
	case PROTOBUF_C_TYPE_ENUM:
		encode_enum(e, field->descriptor, *(const int *)value);
		break;
	case PROTOBUF_C_TYPE_STRING:
		encode_string(e, bytes_of_text(*(const char *const *)value));
		break;
	case PROTOBUF_C_TYPE_BYTES:
		encode_bytes(e, value);
		break;
	case PROTOBUF_C_TYPE_MESSAGE:
		encode_message(e, *(const ProtobufCMessage *const *)value);
		break;
	default:
		e->error = BM_EINTERNAL;
	}
}

static void encode_array(struct encoder *e, const ProtobufCFieldDescriptor *field,
			 const uint8_t *array, size_t n)
{
	encode_put(e, "[");
	for (size_t i = 0; i < n; i++) {
		encode_put(e, i ? "," : "");
		encode_value(e, field, array + i * wire_value_size(field));
	}
	encode_put(e, "]");
}

/* The mapping omits a default value, unless it is the choice of a oneof. */
static bool encode_is_set(const struct encoder *e, const ProtobufCFieldDescriptor *field,
			  const void *value, const void *quantifier)
{
	static const uint8_t zeros[sizeof(uint64_t)];

	if (field->label == PROTOBUF_C_LABEL_REPEATED)
		return e->is_plain || *(const size_t *)quantifier;
	if (field->flags & PROTOBUF_C_FIELD_FLAG_ONEOF)
		return *(const uint32_t *)quantifier == field->id;
	if (e->is_plain && field->type != PROTOBUF_C_TYPE_MESSAGE)
		return true;
	if (field->type == PROTOBUF_C_TYPE_STRING)
		return **(const char *const *)value;
	if (field->type == PROTOBUF_C_TYPE_BYTES)
		return ((const ProtobufCBinaryData *)value)->len;
	return memcmp(value, zeros, wire_value_size(field)) != 0;
}

static void encode_key(struct encoder *e, const ProtobufCFieldDescriptor *field, bool is_first)
{
	char name[VALUES_TEXT];

	values_name(field, name);
	encode_put(e, is_first ? "\"" : ",\"");
	encode_put(e, e->is_plain ? field->name : name);
	encode_put(e, "\":");
}

static void encode_object(struct encoder *e, const ProtobufCMessage *message)
{
	encode_put(e, "{");
	for (unsigned i = 0, written = 0; i < message->descriptor->n_fields; i++) {
		const ProtobufCFieldDescriptor *field = &message->descriptor->fields[i];
		const void *value = (const uint8_t *)message + field->offset;
		const void *quantifier = (const uint8_t *)message + field->quantifier_offset;

		if (!encode_is_set(e, field, value, quantifier))
			continue;
		encode_key(e, field, !written++);
		if (field->label == PROTOBUF_C_LABEL_REPEATED)
			encode_array(e, field, *(const uint8_t *const *)value,
				     *(const size_t *)quantifier);
		else
			encode_value(e, field, value);
	}
	encode_put(e, "}");
}

static void encode_time(struct encoder *e, const Google__Protobuf__Timestamp *time)
{
	char text[VALUES_TEXT];

	if (e->is_plain)
		encode_string(e, bytes_of_text(utc_format_time(time->seconds, text)));
	else if (values_format_time(time, text))
		encode_put(e, text);
	else
		e->error = BM_EINTERNAL;
}

/* The only duration is the delay of a RetryInfo, which has whole milliseconds. */
static void encode_delay(struct encoder *e, const Google__Protobuf__Duration *delay)
{
	encode_print(e, "\"%" PRId64 ".%03ds\"", delay->seconds, delay->nanos / 1000000);
}

static void encode_message(struct encoder *e, const ProtobufCMessage *message)
{
	if (message->descriptor == &google__protobuf__timestamp__descriptor)
		encode_time(e, (const void *)message);
	else if (!e->is_plain && message->descriptor == &google__protobuf__duration__descriptor)
		encode_delay(e, (const void *)message);
	else
		encode_object(e, message);
}

static void encode_packed(struct encoder *e, const ProtobufCMessageDescriptor *type,
			  struct bytes packed)
{
	ProtobufCMessage *message;
	const int error = wire_unpack_trusted(type, &e->arena, packed, &message);

	if (error)
		e->error = error;
	else
		encode_message(e, message);
}

static int encode_finish(struct encoder *e, ProtobufCBinaryData *out)
{
	encode_put(e, "\n");
	arena_deinit(&e->arena);
	if (e->error)
		encode_discard(e);
	else
		*out = e->text;
	return e->error;
}

int protojson_write(const ProtobufCMessageDescriptor *type, struct bytes packed,
		    ProtobufCBinaryData *out)
{
	struct encoder e = {0};

	encode_packed(&e, type, packed);
	return encode_finish(&e, out);
}

int protojson_write_plain(const ProtobufCMessage *message, ProtobufCBinaryData *out)
{
	struct encoder e = {.is_plain = true};

	encode_message(&e, message);
	return encode_finish(&e, out);
}

/* Connect's clients read "value". "debug" has the same for callers without protobuf. */
static void encode_detail(struct encoder *e, const Google__Protobuf__Any *any)
{
	static const ProtobufCMessageDescriptor *const known[] = {
		&google__rpc__error_info__descriptor, &google__rpc__bad_request__descriptor,
		&google__rpc__retry_info__descriptor, NULL};
	const char *slash = strrchr(any->type_url, '/'), *name = slash ? slash + 1 : any->type_url;

	encode_put(e, "{\"type\":");
	encode_string(e, bytes_of_text(name));
	for (const ProtobufCMessageDescriptor *const *type = known; *type; type++) {
		if (!strcmp((*type)->name, name)) {
			encode_put(e, ",\"debug\":");
			encode_packed(e, *type, (struct bytes){any->value.data, any->value.len});
		}
	}
	encode_put(e, ",\"value\":");
	encode_base64(e, &any->value, BASE64_UNPADDED);
	encode_put(e, "}");
}

/* If the details cannot be read, the code and the message are still written. */
static void encode_details(struct encoder *e, struct bytes details)
{
	const Google__Rpc__Status *status;
	ProtobufCMessage *message;

	if (!details.len ||
	    wire_unpack(&google__rpc__status__descriptor, &e->arena, details, &message))
		return;
	status = (const void *)message;
	encode_put(e, ",\"details\":[");
	for (size_t i = 0; i < status->n_details; i++) {
		encode_put(e, i ? "," : "");
		encode_detail(e, status->details[i]);
	}
	encode_put(e, "]");
}

int protojson_write_error(enum grpc_status code, struct bytes message, struct bytes details,
			  ProtobufCBinaryData *out)
{
	struct encoder e = {0};

	encode_put(&e, "{\"code\":\"");
	for (const char *at = code == GRPC_CANCELLED ? "canceled" : grpc_status_name(code); *at;
	     at++)
		encode_print(&e, "%c", tolower((uint8_t)*at));
	encode_put(&e, "\",\"message\":");
	encode_string(&e, message);
	encode_details(&e, details);
	encode_put(&e, "}");
	return encode_finish(&e, out);
}
