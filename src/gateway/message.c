#include <string.h>

#include "biomatch/v1/enrolment_service.pb-c.h"
#include "endpoint.h"
#include "net/wire/typed.h"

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

int endpoint_enrol_reason(const ProtobufCMessage *reply)
{
	const Biomatch__V1__EnrolResponse *made = WIRE_AS(EnrolResponse, reply);

	return made->outcome == BIOMATCH__V1__ENROL_OUTCOME__ENROL_OUTCOME_DUPLICATE
		       ? BIOMATCH__V1__REASON__REASON_DUPLICATE
		       : (int)made->reason;
}

const char *endpoint_objection(int reason)
{
	static const int objections[] = {BM_EDUPLICATE, BM_EFACESDIFFER, BM_EEARLIER,
					 BM_ENEWER,     BM_EATTEMPTS,    BM_ENODOCUMENT};

	for (size_t i = 0; i < sizeof(objections) / sizeof(objections[0]); i++) {
		if (!strcmp(endpoint_reason(reason), bm_error_reason(objections[i])))
			return bm_error_text(objections[i]);
	}
	return NULL;
}
