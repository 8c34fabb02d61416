/* The text forms of single values. */
#ifndef NET_PROTOJSON_VALUES_H
#define NET_PROTOJSON_VALUES_H

#include <stdbool.h>

#include "protojson.h"

/* Room for a field's name, a number or a time, with the NUL. */
#define VALUES_TEXT 96

/* Writes the field's name in lowerCamelCase. */
void values_name(const ProtobufCFieldDescriptor *field, char out[VALUES_TEXT]);

/* Each of these returns false if the text has another form, or the value is out of range. */
bool values_parse_integer(struct bytes text, bool *is_negative, uint64_t *magnitude);
bool values_parse_real(struct bytes text, bool is_float, double *out);
bool values_parse_time(const char *text, Google__Protobuf__Timestamp *out);

/* These write JSON values, with quotes if they need them. */
void values_format_real(double value, bool is_float, char out[VALUES_TEXT]);
bool values_format_time(const Google__Protobuf__Timestamp *time, char out[VALUES_TEXT]);

#endif
