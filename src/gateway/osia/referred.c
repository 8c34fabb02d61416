#include "referred.h"

#include <string.h>

#include "biomatch/v1/enrolment_service.pb-c.h"
#include "net/client/last_error.h"

#define REFERRED_MARK "case "

/* During an upgrade, the daemon may be of 1.3.0, which names the case only in the text. */
static const char *referred_case_in_text(const struct biomatch_status *status)
{
	if (status->code != GRPC_FAILED_PRECONDITION)
		return "";
	for (const char *at = status->message; (at = strstr(at, REFERRED_MARK));) {
		at += strlen(REFERRED_MARK);
		if (!at[strspn(at, "0123456789abcdef-")])
			return at;
	}
	return "";
}

const char *referred_case_of(const struct ask *ask, const struct biomatch_status *status)
{
	const char *id = client_last_case(ask->client);

	return id && *id ? id : referred_case_in_text(status);
}

int referred_check(struct ask *ask, const ProtobufCMessage *reply)
{
	const Biomatch__V1__EnrolResponse *made = (const void *)reply;
	const Biomatch__V1__UpdateEncounterResponse *updated = (const void *)reply;
	const bool is_new = reply->descriptor == &biomatch__v1__enrol_response__descriptor;
	int reason;

	if (!is_new && reply->descriptor != &biomatch__v1__update_encounter_response__descriptor)
		return 0;
	reason = is_new ? endpoint_enrol_reason(reply) : (int)updated->reason;
	if (!reason)
		return 0;
	ask->case_id = is_new ? made->case_id : updated->case_id;
	return ask_refuse(ask, 400, endpoint_reason(reason),
			  endpoint_objection(reason)
				  ?: "the picture cannot be used as a reference");
}
