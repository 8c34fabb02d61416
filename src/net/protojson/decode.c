/* Reads JSON into a message. */
#include <inttypes.h>
#include <math.h>
#include <stdarg.h>
#include <stdio.h>

#include "base/base64.h"
#include "tokens.h"
#include "values.h"

struct decoder {
	struct tokens tokens;
	const uint8_t *text;
	struct arena *arena;
	unsigned depth, values;
	struct protojson_fault *fault; /* its path follows the reading */
};

__attribute__((format(printf, 2, 3))) static int decode_fail(struct decoder *d, const char *format,
							     ...)
{
	va_list args;

	va_start(args, format);
	vsnprintf(d->fault->cause, sizeof(d->fault->cause), format, args);
	va_end(args);
	return *d->fault->path ? BM_EINVAL : BM_EPROTO;
}

static int decode_fail_syntax(struct decoder *d, const char *cause)
{
	if (d->tokens.at == d->tokens.end)
		return decode_fail(d, "%s, at the end of the JSON", cause);
	return decode_fail(d, "%s, at byte %td of the JSON", cause, d->tokens.at - d->text + 1);
}

/* Adds a name to the list that ends the cause. Returns false if the cause is full. */
static bool decode_offer(struct decoder *d, unsigned index, const char *name)
{
	const size_t len = strlen(d->fault->cause), room = sizeof(d->fault->cause) - len;
	const bool fits = strlen(name) + sizeof(", , ...") <= room;

	snprintf(d->fault->cause + len, room, "%s %s", index ? "," : "", fits ? name : "...");
	return fits;
}

static void decode_extend_path(struct decoder *d, const char *part)
{
	size_t len = strlen(d->fault->path);

	for (; *part && len < sizeof(d->fault->path) - 1; part++)
		d->fault->path[len++] = (char)(*part >= ' ' && *part <= '~' ? *part : '?');
	d->fault->path[len] = '\0';
}

static int decode_count_value(struct decoder *d)
{
	if (++d->values <= WIRE_MAX_FIELDS)
		return 0;
	decode_fail(d, "a message has at most %d values", WIRE_MAX_FIELDS);
	return BM_ETOOBIG;
}

static int decode_text(struct decoder *d, const char **out)
{
	ProtobufCBinaryData text;
	const char *cause = tokens_string(&d->tokens, true, &text);

	*out = (const char *)text.data;
	return cause ? decode_fail_syntax(d, cause) : 0;
}

/* Moves a value from the text into the arena, with a NUL behind it. */
static int decode_keep(struct decoder *d, ProtobufCBinaryData *value)
{
	const struct arena *arena = d->arena;

	if (arena->limit && value->len >= arena->limit - arena->used)
		return BM_ETOOBIG;
	value->data = (uint8_t *)arena_strndup(d->arena, (const char *)value->data, value->len);
	return value->data ? 0 : BM_ENOMEM;
}

static int decode_string(struct decoder *d, char **out)
{
	ProtobufCBinaryData text;
	const char *cause = tokens_string(&d->tokens, true, &text);
	const int error = cause ? decode_fail_syntax(d, cause) : decode_keep(d, &text);

	*out = (char *)text.data;
	return error;
}

static int decode_bytes(struct decoder *d, ProtobufCBinaryData *out)
{
	const char *cause = tokens_string(&d->tokens, false, out);

	if (cause)
		return decode_fail_syntax(d, cause);
	if (base64_decode((struct bytes){out->data, out->len}, BASE64_LINE_ENDS, out->data,
			  &out->len))
		return decode_fail(d, "expected base64, without spaces or a data: prefix");
	if (out->len)
		return decode_keep(d, out);
	out->data = NULL;
	return 0;
}

/* A number may be in quotes. The result is empty if something else comes. */
static struct bytes decode_number(struct decoder *d)
{
	const char *text;

	if (tokens_peek(&d->tokens) != '"')
		return tokens_number(&d->tokens);
	return bytes_of_text(decode_text(d, &text) ? "" : text);
}

static int decode_integer(struct decoder *d, int64_t min, uint64_t max, void *out)
{
	bool is_negative;
	uint64_t value;

	if (!values_parse_integer(decode_number(d), &is_negative, &value) ||
	    value > (is_negative ? -(uint64_t)min : max))
		return decode_fail(d, "expected an integer from %" PRId64 " to %" PRIu64, min, max);
	value = is_negative ? -value : value;
	if (max > UINT32_MAX)
		*(uint64_t *)out = value;
	else
		*(uint32_t *)out = (uint32_t)value;
	return 0;
}

static int decode_real(struct decoder *d, bool is_float, void *out)
{
	double value;

	if (tokens_take(&d->tokens, "\"NaN\""))
		value = NAN;
	else if (tokens_take(&d->tokens, "\"Infinity\""))
		value = INFINITY;
	else if (tokens_take(&d->tokens, "\"-Infinity\""))
		value = -INFINITY;
	else if (!values_parse_real(decode_number(d), is_float, &value))
		return decode_fail(d, "expected a number that fits a %s",
				   is_float ? "float" : "double");
	if (is_float)
		*(float *)out = (float)value;
	else
		*(double *)out = value;
	return 0;
}

static int decode_bool(struct decoder *d, protobuf_c_boolean *out)
{
	*out = tokens_take(&d->tokens, "true");
	return *out || tokens_take(&d->tokens, "false") ? 0
							: decode_fail(d, "expected true or false");
}

static int decode_fail_enum(struct decoder *d, const ProtobufCEnumDescriptor *type)
{
	const int error = decode_fail(d, "expected one of");

	for (unsigned i = 0; i < type->n_values; i++) {
		if (!decode_offer(d, i, type->values[i].name))
			break;
	}
	return error;
}

static int decode_enum(struct decoder *d, const ProtobufCEnumDescriptor *type, int *out)
{
	const ProtobufCEnumValue *value;
	const char *name;

	if (tokens_peek(&d->tokens) != '"')
		return decode_integer(d, INT32_MIN, INT32_MAX, out) ? decode_fail_enum(d, type) : 0;
	value = decode_text(d, &name) ? NULL
				      : protobuf_c_enum_descriptor_get_value_by_name(type, name);
	if (!value)
		return decode_fail_enum(d, type);
	*out = value->value;
	return 0;
}

static int decode_time(struct decoder *d, Google__Protobuf__Timestamp *out)
{
	const char *text;

	if (decode_text(d, &text) || !values_parse_time(text, out))
		return decode_fail(d, "expected a time with a zone, such as 2030-01-31T12:00:00Z");
	return 0;
}

static int decode_message(struct decoder *d, const ProtobufCMessageDescriptor *type,
			  ProtobufCMessage **out);

static int decode_value(struct decoder *d, const ProtobufCFieldDescriptor *field, void *out)
{
	if (decode_count_value(d))
		return BM_ETOOBIG;
	switch (field->type) {
	case PROTOBUF_C_TYPE_INT32:
		return decode_integer(d, INT32_MIN, INT32_MAX, out);
	case PROTOBUF_C_TYPE_UINT32:
		return decode_integer(d, 0, UINT32_MAX, out);
	case PROTOBUF_C_TYPE_INT64:
		return decode_integer(d, INT64_MIN, INT64_MAX, out);
	case PROTOBUF_C_TYPE_UINT64:
	case PROTOBUF_C_TYPE_FIXED64:
		return decode_integer(d, 0, UINT64_MAX, out);
	case PROTOBUF_C_TYPE_FLOAT:
	case PROTOBUF_C_TYPE_DOUBLE:
		return decode_real(d, field->type == PROTOBUF_C_TYPE_FLOAT, out);
	case PROTOBUF_C_TYPE_BOOL:
		return decode_bool(d, out);
	case PROTOBUF_C_TYPE_ENUM:
		return decode_enum(d, field->descriptor, out);
	case PROTOBUF_C_TYPE_STRING:
		return decode_string(d, out);
	case PROTOBUF_C_TYPE_BYTES:
		return decode_bytes(d, out);
	case PROTOBUF_C_TYPE_MESSAGE:
		return decode_message(d, field->descriptor, out);
	default:
		return BM_EINTERNAL;
	}
}

/* Reads element n of an array, whose room doubles at each power of two. */
static int decode_element(struct decoder *d, const ProtobufCFieldDescriptor *field, void **array,
			  size_t n)
{
	const size_t size = wire_value_size(field);
	char index[VALUES_TEXT];

	if (!(n & (n - 1))) {
		void *larger = arena_alloc(d->arena, n ? 2 * n * size : size);

		if (!larger)
			return BM_ENOMEM;
		*array = n ? memcpy(larger, *array, n * size) : larger;
	}
	snprintf(index, sizeof(index), "[%zu]", n);
	decode_extend_path(d, index);
	return decode_value(d, field, (uint8_t *)*array + n * size);
}

static int decode_array(struct decoder *d, const ProtobufCFieldDescriptor *field, void **array,
			size_t *n)
{
	const size_t path_len = strlen(d->fault->path);

	if (!tokens_take(&d->tokens, "["))
		return decode_fail_syntax(d, "expected an array");
	if (tokens_take(&d->tokens, "]"))
		return 0;
	do {
		const int error = decode_element(d, field, array, (*n)++);

		if (error)
			return error;
		d->fault->path[path_len] = '\0';
	} while (tokens_take(&d->tokens, ","));
	return tokens_take(&d->tokens, "]") ? 0 : decode_fail_syntax(d, "expected ',' or ']'");
}

static int decode_choose(struct decoder *d, const ProtobufCMessageDescriptor *type, uint32_t id,
			 uint32_t *chosen)
{
	const ProtobufCFieldDescriptor *rival =
		protobuf_c_message_descriptor_get_field(type, *chosen);
	char name[VALUES_TEXT];

	*chosen = id;
	if (!rival)
		return 0;
	values_name(rival, name);
	return decode_fail(d, "set either this field or %s", name);
}

static int decode_field(struct decoder *d, ProtobufCMessage *message,
			const ProtobufCFieldDescriptor *field)
{
	void *value = (uint8_t *)message + field->offset;
	void *quantifier = (uint8_t *)message + field->quantifier_offset;

	if (tokens_take(&d->tokens, "null"))
		return 0;
	if (field->label == PROTOBUF_C_LABEL_REPEATED)
		return decode_array(d, field, value, quantifier);
	if (field->flags & PROTOBUF_C_FIELD_FLAG_ONEOF &&
	    decode_choose(d, message->descriptor, field->id, quantifier))
		return BM_EINVAL;
	return decode_value(d, field, value);
}

static const ProtobufCFieldDescriptor *decode_find_field(const ProtobufCMessageDescriptor *type,
							 const char *key)
{
	char name[VALUES_TEXT];

	for (unsigned i = 0; i < type->n_fields; i++) {
		if (*key != *type->fields[i].name)
			continue;
		values_name(&type->fields[i], name);
		if (!strcmp(key, name) || !strcmp(key, type->fields[i].name))
			return &type->fields[i];
	}
	return NULL;
}

static int decode_fail_unknown(struct decoder *d, const ProtobufCMessageDescriptor *type)
{
	const int error = decode_fail(d, "unknown field; %s has%s", type->short_name,
				      type->n_fields ? "" : " none");
	char name[VALUES_TEXT];

	for (unsigned i = 0; i < type->n_fields; i++) {
		values_name(&type->fields[i], name);
		if (!decode_offer(d, i, name))
			break;
	}
	return error;
}

static int decode_member(struct decoder *d, ProtobufCMessage *message, bool *seen)
{
	const ProtobufCMessageDescriptor *type = message->descriptor;
	const ProtobufCFieldDescriptor *field;
	const char *key;
	const int error = decode_text(d, &key);

	if (error)
		return error;
	decode_extend_path(d, *d->fault->path ? "." : "");
	decode_extend_path(d, key);
	field = decode_find_field(type, key);
	if (!field)
		return decode_fail_unknown(d, type);
	if (seen[field - type->fields])
		return decode_fail(d, "the field occurs twice");
	seen[field - type->fields] = true;
	return tokens_take(&d->tokens, ":") ? decode_field(d, message, field)
					    : decode_fail_syntax(d, "expected ':'");
}

static int decode_object(struct decoder *d, ProtobufCMessage *message, bool *seen)
{
	const size_t path_len = strlen(d->fault->path);

	if (!tokens_take(&d->tokens, "{"))
		return decode_fail_syntax(d, "expected an object");
	if (tokens_take(&d->tokens, "}"))
		return 0;
	do {
		const int error = decode_member(d, message, seen);

		if (error)
			return error;
		d->fault->path[path_len] = '\0';
	} while (tokens_take(&d->tokens, ","));
	return tokens_take(&d->tokens, "}") ? 0 : decode_fail_syntax(d, "expected ',' or '}'");
}

static int decode_message(struct decoder *d, const ProtobufCMessageDescriptor *type,
			  ProtobufCMessage **out)
{
	/* A flag for each field follows the message. */
	void *message = arena_alloc(d->arena, type->sizeof_message + type->n_fields);
	int error;

	if (!message)
		return BM_ENOMEM;
	protobuf_c_message_init(type, message);
	*out = message;
	if (++d->depth > WIRE_MAX_DEPTH)
		return decode_fail(d, "messages nest at most %d deep", WIRE_MAX_DEPTH);
	error = type == &google__protobuf__timestamp__descriptor
			? decode_time(d, message)
			: decode_object(d, message, (bool *)message + type->sizeof_message);
	d->depth--;
	return error;
}

int protojson_read(const ProtobufCMessageDescriptor *type, struct arena *arena,
		   ProtobufCBinaryData text, ProtobufCMessage **out, struct protojson_fault *fault)
{
	struct decoder d = {.tokens = {text.data, text.data + text.len},
			    .text = text.data,
			    .arena = arena,
			    .fault = fault};
	ProtobufCMessage *message = NULL;
	int error;

	*fault->path = *fault->cause = '\0';
	error = decode_message(&d, type, &message);
	if (!error && tokens_peek(&d.tokens) >= 0)
		error = decode_fail_syntax(&d, "expected nothing after the object");
	if (!error)
		*out = message;
	return error;
}
