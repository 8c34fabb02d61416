/*
 * `biomatch --json` prints what the service said. For every message type, the test writes
 * protobuf's bytes and the expected JSON side by side, so it knows nothing about the layout of the
 * C structs.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <ctype.h>
#include <dlfcn.h>
#include <math.h>
#include <stdlib.h>
#include <string.h>

#include "cli/cli.h"
#include "google/protobuf/descriptor.pb-c.h"
#include "net/wire/wire.h"

#define LIST_LENGTH 3
#define MAX_DEPTH   2

/* No two values of a message are equal, so a value in the wrong place is noticed. */
static unsigned serial;

static void put_varint(FILE *out, uint64_t value)
{
	for (; value > 0x7f; value >>= 7)
		fputc((int)(value & 0x7f) | 0x80, out);
	fputc((int)value, out);
}

static void put_number(FILE *out, uint32_t id, uint64_t value)
{
	put_varint(out, id << 3 | PROTOBUF_C_WIRE_TYPE_VARINT);
	put_varint(out, value);
}

static void put_bytes(FILE *out, uint32_t id, ProtobufCWireType type, const void *data, size_t len)
{
	put_varint(out, id << 3 | type);
	if (type == PROTOBUF_C_WIRE_TYPE_LENGTH_PREFIXED)
		put_varint(out, len);
	assert_int_equal(fwrite(data, 1, len, out), len);
}

static json_t *put_integer(FILE *out, uint32_t id, int64_t value)
{
	put_number(out, id, (uint64_t)value);
	return json_integer(value);
}

static json_t *put_enum(FILE *out, const ProtobufCFieldDescriptor *field)
{
	const ProtobufCEnumDescriptor *type = field->descriptor;
	const ProtobufCEnumValue *value = &type->values[serial % type->n_values];

	put_number(out, field->id, (uint64_t)value->value);
	return json_string(value->name);
}

static json_t *draw_message(const ProtobufCMessageDescriptor *type, unsigned first, unsigned depth,
			    char **data, size_t *len);

static json_t *put_message(FILE *out, const ProtobufCFieldDescriptor *field, unsigned depth)
{
	char *data;
	size_t len;
	json_t *expected = draw_message(field->descriptor, serial, depth + 1, &data, &len);

	put_bytes(out, field->id, PROTOBUF_C_WIRE_TYPE_LENGTH_PREFIXED, data, len);
	free(data);
	return expected;
}

/* Writes one value of the field, and returns its JSON. */
static json_t *put_value(FILE *out, const ProtobufCFieldDescriptor *field, unsigned depth)
{
	const int64_t small = ++serial, large = small + (INT64_C(1) << 60);
	const uint8_t pair[] = {serial >> 8, serial};
	const uint32_t id = field->id;
	char text[32];

	switch (field->type) {
	case PROTOBUF_C_TYPE_INT32:
		return put_integer(out, id, -small);
	case PROTOBUF_C_TYPE_UINT32:
		return put_integer(out, id, UINT32_MAX - small);
	case PROTOBUF_C_TYPE_INT64:
		return put_integer(out, id, -large);
	case PROTOBUF_C_TYPE_UINT64:
		return put_integer(out, id, large);
	case PROTOBUF_C_TYPE_FIXED64:
		put_bytes(out, id, PROTOBUF_C_WIRE_TYPE_64BIT, &large, 8);
		return json_integer(large);
	case PROTOBUF_C_TYPE_FLOAT:
		put_bytes(out, id, PROTOBUF_C_WIRE_TYPE_32BIT, &(float){serial / 4.0f}, 4);
		return json_real(serial / 4.0);
	case PROTOBUF_C_TYPE_DOUBLE:
		put_bytes(out, id, PROTOBUF_C_WIRE_TYPE_64BIT, &(double){serial / 7.0}, 8);
		return json_real(serial / 7.0);
	case PROTOBUF_C_TYPE_BOOL:
		put_number(out, id, serial % 2);
		return json_boolean(serial % 2);
	case PROTOBUF_C_TYPE_ENUM:
		return put_enum(out, field);
	case PROTOBUF_C_TYPE_STRING:
		snprintf(text, sizeof(text), "陳 \"%u\"", serial);
		put_bytes(out, id, PROTOBUF_C_WIRE_TYPE_LENGTH_PREFIXED, text, strlen(text));
		return json_string(text);
	case PROTOBUF_C_TYPE_BYTES:
		put_bytes(out, id, PROTOBUF_C_WIRE_TYPE_LENGTH_PREFIXED, pair, 2);
		return json_sprintf("%04x", serial & 0xffff);
	case PROTOBUF_C_TYPE_MESSAGE:
		return put_message(out, field, depth);
	default:
		fail_msg("%s has a new type; teach it to protojson and to this test", field->name);
		return NULL;
	}
}

/* Returns NULL if the field stays unset. */
static json_t *put_field(FILE *out, const ProtobufCFieldDescriptor *field, unsigned depth)
{
	const bool is_too_deep = field->type == PROTOBUF_C_TYPE_MESSAGE && depth == MAX_DEPTH;
	json_t *list;

	if (field->label != PROTOBUF_C_LABEL_REPEATED)
		return is_too_deep ? NULL : put_value(out, field, depth);
	list = json_array();
	for (unsigned i = 0; !is_too_deep && i < LIST_LENGTH; i++)
		assert_int_equal(json_array_append_new(list, put_value(out, field, depth)), 0);
	return list;
}

static bool is_oneof_taken(const ProtobufCMessageDescriptor *type,
			   const ProtobufCFieldDescriptor *field, const json_t *object)
{
	for (unsigned i = 0; field->flags & PROTOBUF_C_FIELD_FLAG_ONEOF && i < type->n_fields;
	     i++) {
		if (type->fields[i].quantifier_offset == field->quantifier_offset &&
		    json_object_get(object, type->fields[i].name))
			return true;
	}
	return false;
}

/* The fields are set from the index `first` on, which thus chooses the member of a oneof. */
static json_t *put_fields(FILE *out, const ProtobufCMessageDescriptor *type, unsigned first,
			  unsigned depth)
{
	json_t *object = json_object();

	for (unsigned i = 0; i < type->n_fields; i++) {
		const ProtobufCFieldDescriptor *field = &type->fields[(first + i) % type->n_fields];
		json_t *value =
			is_oneof_taken(type, field, object) ? NULL : put_field(out, field, depth);

		if (value)
			assert_int_equal(json_object_set_new(object, field->name, value), 0);
	}
	return object;
}

static json_t *put_time(FILE *out)
{
	put_number(out, 1, 1709164800 + serial % 60);
	return json_sprintf("2024-02-29T00:00:%02uZ", serial % 60);
}

static json_t *draw_message(const ProtobufCMessageDescriptor *type, unsigned first, unsigned depth,
			    char **data, size_t *len)
{
	FILE *out = open_memstream(data, len);
	json_t *expected;

	assert_non_null(out);
	expected = type == &google__protobuf__timestamp__descriptor
			   ? put_time(out)
			   : put_fields(out, type, first, depth);
	assert_int_equal(fclose(out), 0);
	return expected;
}

static void check_message(const ProtobufCMessageDescriptor *type, unsigned first)
{
	char *data;
	size_t len;
	json_t *expected = draw_message(type, first, 0, &data, &len), *printed;
	ProtobufCMessage *message = protobuf_c_message_unpack(type, NULL, len, (uint8_t *)data);

	assert_non_null(message);
	printed = message_json(message);
	if (!json_equal(printed, expected))
		fail_msg("%s is printed as\n%s\ninstead of\n%s", type->name,
			 json_dumps(printed, JSON_SORT_KEYS), json_dumps(expected, JSON_SORT_KEYS));
	json_decref(printed);
	json_decref(expected);
	protobuf_c_message_free_unpacked(message, NULL);
	free(data);
}

/* The message biomatch.v1.CaseLine has the symbol biomatch__v1__case_line__descriptor. */
static const ProtobufCMessageDescriptor *find_type(const char *name)
{
	char symbol[512], *end = symbol;

	for (const char *at = name; *at; at++) {
		if (*at == '.' || (isupper(*at) && at[-1] != '.' && !isupper(at[-1])))
			*end++ = '_';
		*end++ = *at == '.' ? '_' : (char)tolower(*at);
	}
	strcpy(end, "__descriptor");
	return dlsym(RTLD_DEFAULT, symbol);
}

/* Returns the number of types that it has checked, the nested ones included. */
static size_t check_types(const char *scope, Google__Protobuf__DescriptorProto **types, size_t n)
{
	size_t checked = n;

	for (size_t i = 0; i < n; i++) {
		const ProtobufCMessageDescriptor *type;
		char name[200];

		snprintf(name, sizeof(name), "%s.%s", scope, types[i]->name);
		type = find_type(name);
		assert_non_null(type);
		for (unsigned first = 0; first <= types[i]->n_field; first++)
			check_message(type, first);
		checked += check_types(name, types[i]->nested_type, types[i]->n_nested_type);
	}
	return checked;
}

static void test_every_message_type(void **state)
{
	const struct bytes packed = wire_descriptor_set();
	Google__Protobuf__FileDescriptorSet *set =
		google__protobuf__file_descriptor_set__unpack(NULL, packed.len, packed.data);
	size_t checked = 0;

	(void)state;
	assert_non_null(set);
	for (size_t i = 0; i < set->n_file; i++)
		checked += check_types(set->file[i]->package, set->file[i]->message_type,
				       set->file[i]->n_message_type);
	assert_true(checked > 200);
	google__protobuf__file_descriptor_set__free_unpacked(set, NULL);
}

static void expect_text(const ProtobufCMessage *message, const char *field, const char *text)
{
	json_t *printed = message_json(message);

	assert_true(json_is_string(json_object_get(printed, field)));
	assert_string_equal(json_string_value(json_object_get(printed, field)), text);
	json_decref(printed);
}

static void test_numbers_beyond_json(void **state)
{
	Biomatch__V1__ChangePlace place = BIOMATCH__V1__CHANGE_PLACE__INIT;
	Biomatch__V1__MatchBasis basis = BIOMATCH__V1__MATCH_BASIS__INIT;

	(void)state;
	place.sequence = UINT64_MAX;
	expect_text(&place.base, "sequence", "18446744073709551615");
	basis.target_rate = NAN;
	expect_text(&basis.base, "target_rate", "NaN");
	basis.target_rate = INFINITY;
	expect_text(&basis.base, "target_rate", "Infinity");
	basis.target_rate = -INFINITY;
	expect_text(&basis.base, "target_rate", "-Infinity");
}

static void test_defaults_and_long_bytes(void **state)
{
	Biomatch__V1__Template template = BIOMATCH__V1__TEMPLATE__INIT;
	Biomatch__V1__MatchBasis basis = BIOMATCH__V1__MATCH_BASIS__INIT;
	uint8_t data[65] = {0};
	json_t *printed = message_json(&basis.base);

	(void)state;
	assert_true(json_is_real(json_object_get(printed, "target_rate")));
	json_decref(printed);
	expect_text(&template.base, "data", "");
	template.data = (ProtobufCBinaryData){sizeof(data), data};
	printed = message_json(&template.base);
	assert_int_equal(
		json_integer_value(json_object_get(json_object_get(printed, "data"), "bytes")),
		sizeof(data));
	json_decref(printed);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_every_message_type),
		cmocka_unit_test(test_numbers_beyond_json),
		cmocka_unit_test(test_defaults_and_long_bytes),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
