#include "tries.h"

#include "biomatch/v1/enrolment_service.pb-c.h"
#include "biomatch/v1/matching_service.pb-c.h"
#include "policy/step/step.h"
#include "service/walk/lane.h"

#define TRIES_REQUEST(name) (&biomatch__v1__##name##_request__descriptor)

static bool tries_find_step(const struct service_call *call, enum traveller_step *out)
{
	const ProtobufCMessageDescriptor *request = call->rpc->request;

	*out = request == TRIES_REQUEST(enrol)      ? TRAVELLER_ENROL
	       : request == TRIES_REQUEST(identify) ? TRAVELLER_SEARCH
						    : TRAVELLER_COMPARE;
	/* The other calls of streams are frames and imports. */
	if (call->stream)
		return call->rpc == &walk_search_rpc;
	return *out != TRAVELLER_COMPARE || request == TRIES_REQUEST(verify) ||
	       request == TRIES_REQUEST(compare) || request == TRIES_REQUEST(verify_document);
}

/* After these errors the client sends the request again, or has sent it before. */
static bool tries_is_repeat(int error)
{
	switch (error) {
	case BM_EBUSY:
	case BM_ENOMEM:
	case BM_EDEADLINE:
	case BM_ECANCELLED:
	case BM_EFOLLOWER:
	case BM_EEXISTS:
	case BM_EERASED:
	case BM_EREUSED:
		return true;
	default:
		return bm_error_grpc(error) == GRPC_UNAVAILABLE;
	}
}

static bool tries_has_verdict(const struct service_call *call, const char *verdict)
{
	return call->outcome.verdict && !strcmp(call->outcome.verdict, verdict);
}

/* A traveller whose enrolment a verdict has allowed was counted with the referral. */
static bool tries_follows_verdict(const struct service_call *call)
{
	const Biomatch__V1__EnrolResponse *answer = (const void *)call->outcome.response;

	return call->rpc->request == TRIES_REQUEST(enrol) && answer && *answer->case_id &&
	       answer->outcome == BIOMATCH__V1__ENROL_OUTCOME__ENROL_OUTCOME_CREATED;
}

static bool tries_is_answer(const struct service_call *call, int error)
{
	if (error)
		return !tries_is_repeat(error) && bm_error_grpc(error) != GRPC_PERMISSION_DENIED;
	/* A passage is answered by its last search. Nobody waits for a capture that comes late. */
	return !call->job.repeated && !tries_has_verdict(call, "UNDECIDED") &&
	       !tries_follows_verdict(call) && call->outcome.reason != BM_ENEWER;
}

static bool tries_allows(const struct service_call *call, enum policy_operation operation)
{
	return call->purpose->operations & UINT64_C(1) << operation;
}

/* Before an enrolment, a search is passed by finding nobody. */
static bool tries_seeks_duplicates(const struct service_call *call, enum traveller_step step)
{
	return step == TRAVELLER_SEARCH && tries_allows(call, POLICY_ENROL) &&
	       !call->request.expected_list && !call->request.n_subjects;
}

/* Returns a message in the answer, or NULL. */
static const void *tries_part(const struct service_call *call, const char *name)
{
	const ProtobufCMessage *answer = call->outcome.response;
	const ProtobufCMessage *const *part = answer ? call_field(answer, name) : NULL;

	return part ? *part : NULL;
}

static const char *tries_document_stop(const struct service_call *call)
{
	const Biomatch__V1__DocumentVerdict *chip = tries_part(call, "document");

	if (!chip || chip->authentic)
		return NULL;
	return chip->result == BIOMATCH__V1__DOCUMENT_RESULT__DOCUMENT_RESULT_UNDETERMINED
		       ? "DOCUMENT_UNDETERMINED"
		       : "DOCUMENT_NOT_AUTHENTIC";
}

/* Returns why an answered try did not pass, or NULL. */
static const char *tries_stop(const struct service_call *call, enum traveller_step step)
{
	const char *document = tries_document_stop(call);

	if (document)
		return document;
	/* The reason is the same whether an endpoint compares and enrols in one call or in two. */
	if (call->outcome.reason == BM_EDIFFERS && tries_part(call, "comparison"))
		return "NO_MATCH";
	if (call->outcome.reason)
		return bm_error_reason(call->outcome.reason);
	if (tries_seeks_duplicates(call, step))
		return tries_has_verdict(call, "MATCH") ? "DUPLICATE" : NULL;
	if (tries_has_verdict(call, "MATCH") || tries_has_verdict(call, "CREATED") ||
	    tries_has_verdict(call, "NOT_STORED"))
		return NULL;
	return call->outcome.verdict;
}

/* After a NO_MATCH, a picture that names nobody is more likely the next person's. */
static bool tries_wants_picture(const struct service_call *call)
{
	const Biomatch__V1__NextStep *next = tries_part(call, "next");

	return call->outcome.reason && next && next->step == NEXT_STEP(CAPTURE_AGAIN);
}

static uint64_t tries_checksum(struct bytes data)
{
	return data.len ? bytes_checksum(data.data, data.len) : 0;
}

/* The checksum is keyed, so that no id can be guessed from it. Without memory it is 0. */
static uint64_t tries_name_subject(const struct service_call *call, const char *subject)
{
	const struct bytes parts[] = {bytes_of_text("traveller"),
				      bytes_of_text(subject ? subject : "")};
	uint8_t name[KEYS_PSEUDONYM_LEN];

	if (!subject || keys_pseudonym(call->service->options.keys, KEYS_SUBJECT, parts, 2, name))
		return 0;
	return bytes_checksum(name, sizeof(name));
}

/* The reference that the traveller has brought: a document's picture, or a photograph. */
static void tries_read_document(const struct service_call *call, struct traveller_try *out)
{
	for (const struct probe *probe = call->request.probes; probe; probe = probe->next) {
		if (probe->role != PROBE_GIVEN)
			continue;
		out->document = tries_checksum(probe->sealed.len ? probe->sealed : probe->picture);
		out->wants_photograph = call->purpose->portrait && probe->finding;
	}
}

static uint64_t tries_name_duplicate(const struct service_call *call)
{
	const Biomatch__V1__IdentifyResponse *answer = (const void *)call->outcome.response;

	return answer->n_candidates == 1
		       ? tries_name_subject(call, answer->candidates[0]->subject_id)
		       : 0;
}

/* Passages are numbered from 1 in each stream; 0 stands for the endpoint itself. */
static uint64_t tries_name_spot(const struct service_call *call, uint64_t passage)
{
	const uint64_t parts[] = {tries_checksum(bytes_of_text(call->client.uri)),
				  passage ? (uint64_t)call->stream->client.opened_ns : 0, passage};
	const uint64_t spot = bytes_checksum(parts, sizeof(parts));

	return spot ? spot : 1;
}

/* Several people are in a walk-through lane at once, so each passage is a spot of its own. */
static void tries_read_passage(const struct service_call *call, struct traveller_try *out)
{
	const struct errand *errand = errand_of(call);

	out->spot = tries_name_spot(call, errand->passage->number);
	if (errand->evidence->replaces)
		out->former_spot = tries_name_spot(call, errand->evidence->replaces);
	out->is_last_step = true;
}

static void tries_read_request(const struct service_call *call, struct traveller_try *out)
{
	out->spot = tries_name_spot(call, 0);
	out->purpose = tries_checksum(bytes_of_text(call->purpose->name));
	out->subject = tries_name_subject(call, call->request.subject);
	tries_read_document(call, out);
	out->wants_picture = tries_wants_picture(call);
	out->is_last_step = out->step == TRAVELLER_ENROL || !tries_allows(call, POLICY_ENROL);
}

bool tries_read(const struct service_call *call, int error, struct traveller_try *out)
{
	const struct policy_purpose *purpose = call->purpose;
	struct policy_endpoint endpoint;
	enum traveller_step step;

	if (!purpose || purpose->rehearsal || purpose->priority == BATCH_BULK || call->is_late ||
	    !tries_find_step(call, &step) || !tries_is_answer(call, error) ||
	    policy_endpoint_parse(call->client.uri, &endpoint))
		return false;
	*out = (struct traveller_try){
		.step = step,
		.stop = error ? bm_error_reason(error) : tries_stop(call, step),
		.now_ns = clock_monotonic_ns(),
		.place.wall_ms = clock_wall_ms(),
	};
	strcpy(out->place.site, endpoint.site);
	strcpy(out->place.class, endpoint.class);
	if (call->stream)
		tries_read_passage(call, out);
	else
		tries_read_request(call, out);
	if (!error && tries_seeks_duplicates(call, step))
		out->duplicate = tries_name_duplicate(call);
	return true;
}
