#include <string.h>

#include "biomatch/v1/common.pb-c.h"
#include "endpoint.h"

void endpoint_set(ProtobufCMessage *request, const char *name, const char *text)
{
	const ProtobufCFieldDescriptor *field =
		protobuf_c_message_descriptor_get_field_by_name(request->descriptor, name);
	const char **at;

	if (!field || field->label == PROTOBUF_C_LABEL_REPEATED)
		return;
	at = (const char **)(void *)((char *)request + field->offset);
	if (!*at || !**at)
		*at = text;
}

const char *endpoint_reason(int reason)
{
	const ProtobufCEnumValue *value =
		protobuf_c_enum_descriptor_get_value(&biomatch__v1__reason__descriptor, reason);

	return value ? value->name + strlen("REASON_") : "UNKNOWN";
}
