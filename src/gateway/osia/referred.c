#include "referred.h"

#include "biomatch/v1/enrolment_service.pb-c.h"
#include "net/wire/typed.h"

int referred_check(struct ask *ask, const ProtobufCMessage *reply)
{
	const bool is_new = reply->descriptor == &biomatch__v1__enrol_response__descriptor;
	int reason;

	if (!is_new && reply->descriptor != &biomatch__v1__update_encounter_response__descriptor)
		return 0;
	reason = is_new ? endpoint_enrol_reason(reply)
			: (int)WIRE_AS(UpdateEncounterResponse, reply)->reason;
	if (!reason)
		return 0;
	ask->case_id = is_new ? WIRE_AS(EnrolResponse, reply)->case_id
			      : WIRE_AS(UpdateEncounterResponse, reply)->case_id;
	return ask_refuse(ask, 400, endpoint_reason(reason),
			  endpoint_objection(reason)
				  ?: "the picture cannot be used as a reference");
}
