#include "tries.h"

#include <limits.h>
#include <sys/param.h>

#include "biomatch/v1/enrolment_service.pb-c.h"
#include "biomatch/v1/matching_service.pb-c.h"
#include "policy/posts.h"
#include "policy/step/step.h"
#include "service/endpoints/walk/lane.h"
#include "service/matching/decide/duplicate_search.h"
#include "service/matching/decide/hint.h"
#include "service/matching/decide/report.h"
#include "service/matching/standing/attempts.h"
#include "service/matching/standing/same_request.h"

#define TRIES_REQUEST(name) (&biomatch__v1__##name##_request__descriptor)
/* Nobody can count the people before a lane whose frames fail, so each such span stands for one. */
#define TRIES_PASSAGE_NS (3 * CLOCK_NS_PER_SEC)
/* The bytes at the end of a request that tell it from others. */
#define TRIES_BODY_END 4096
/* How long a face is recognised. One person with an unknown id stays one for the whole span. */
#define TRIES_FACE_MS       (TRANSACTION_PAUSE_NS / CLOCK_NS_PER_MS)
#define TRIES_UNKNOWN_ID_MS (TRAFFIC_RECENT * TRAFFIC_MINUTE_MS)

/* Returns TRAVELLER_STEPS if the call is no try. In a rehearsal, each frame is a passage. */
static enum traveller_step tries_find_step(const struct service_call *call)
{
	const ProtobufCMessageDescriptor *request = call->rpc->request;

	if (request == TRIES_REQUEST(enrol))
		return TRAVELLER_ENROL;
	if (request == TRIES_REQUEST(identify))
		return TRAVELLER_SEARCH;
	if (request == TRIES_REQUEST(verify) || request == TRIES_REQUEST(compare) ||
	    request == TRIES_REQUEST(verify_document) || call->rpc == &walk_search_rpc ||
	    (call->rpc == &walk_frame_rpc && call->outcome.is_rehearsed))
		return TRAVELLER_COMPARE;
	return TRAVELLER_STEPS;
}

const Biomatch__V1__Rehearsal *tries_script(const struct service_call *call)
{
	const Biomatch__V1__Rehearsal *const *script =
		call->outcome.is_rehearsed ? call_field(call->request.message, "rehearsal") : NULL;

	return script ? *script : NULL;
}

/* After these errors the client sends the request again. */
static bool tries_is_repeat(int error)
{
	switch (error) {
	case BM_EBUSY:
	case BM_ENOMEM:
	case BM_EDEADLINE:
	case BM_ECANCELLED:
	case BM_EFOLLOWER:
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
	const Biomatch__V1__EnrolResponse *answer =
		call->rpc->request == TRIES_REQUEST(enrol)
			? WIRE_AS(EnrolResponse, call->outcome.response)
			: NULL;

	return answer && *answer->case_id &&
	       answer->outcome == BIOMATCH__V1__ENROL_OUTCOME__ENROL_OUTCOME_CREATED;
}

/* Such a call has no answer, and no fault in its pictures. */
static bool tries_is_failure(const struct service_call *call, int error)
{
	return error && (!call->purpose || tries_is_repeat(error) || error == BM_EREUSED ||
			 bm_error_grpc(error) == GRPC_PERMISSION_DENIED);
}

static bool tries_is_answer(const struct service_call *call)
{
	/* A passage is answered by its last search. Nobody waits for a capture that comes late. */
	return !call->job.repeated && !tries_has_verdict(call, "UNDECIDED") &&
	       !tries_follows_verdict(call) && call->outcome.reason != BM_ENEWER;
}

/* Such a search is passed by finding nobody. */
static bool tries_seeks_duplicates(const struct service_call *call, enum traveller_step step)
{
	return step == TRAVELLER_SEARCH && duplicate_search_is(call);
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

static uint64_t tries_mix(uint64_t sum, struct bytes data)
{
	return data.len ? same_request_mix(sum, bytes_checksum(data.data, data.len)) : sum;
}

/* The checksum is keyed, so that no id can be guessed from it. */
static int tries_name_subject(const struct service_call *call, const char *subject, uint64_t *out)
{
	const struct bytes parts[] = {bytes_of_text("traveller"), bytes_of_text(subject)};
	uint8_t name[KEYS_PSEUDONYM_LEN];
	const int error = keys_pseudonym(call->service->options.keys, KEYS_SUBJECT, parts, 2, name);

	if (!error)
		memcpy(out, name, sizeof(*out));
	return error;
}

/* The document has no hash if the capture was unusable. So it is summed here, once in a call. */
static uint32_t tries_sum_document(struct probe *document)
{
	const struct probe *first;
	const size_t n = probe_pictures(document, &first);
	uint64_t sum = 0;

	if (document->document_sum)
		return document->document_sum;
	for (const struct probe *one = first; one < first + n; one++)
		sum = tries_mix(sum, one->sealed.len ? one->sealed : one->picture);
	document->document_sum = (uint32_t)sum;
	return document->document_sum;
}

/*
 * Unlike in same_request_digest, a write with another request id is no repeat, even if it has the
 * same pictures. This also runs on the writer's thread, so it must not hash the captures again.
 */
static void tries_read_pictures(const struct service_call *call, struct traveller_try *out)
{
	uint64_t sum = 0;

	for (struct probe *probe = call->request.probes; probe; probe = probe->next) {
		const struct probe *first;
		const size_t n = probe_pictures(probe, &first);

		if (probe->role == PROBE_GIVEN)
			out->document += tries_sum_document(probe);
		for (const struct probe *one = first; one < first + n; one++) {
			if (one->hash)
				sum = tries_mix(sum, (struct bytes){one->hash, AUDIT_HASH_LEN});
		}
	}
	if (sum)
		out->request = tries_mix(same_request_mix(sum, out->question ^ out->subject),
					 bytes_of_text(call_text(call, "request_id") ?: ""));
}

/* Several people are in a walk-through lane at once, so each passage is a spot of its own. */
static void tries_read_passage(const struct service_call *call, struct traveller_try *out)
{
	const struct errand *errand = errand_of(call);
	const uint64_t stream =
		same_request_mix(out->spot, (uint64_t)call->stream->client.opened_ns);

	out->spot = same_request_mix(stream, errand->passage->number);
	if (errand->evidence->replaces)
		out->former_spot = same_request_mix(stream, errand->evidence->replaces);
	out->is_last_step = true;
}

/* Such calls get a next step, too. They have a spot of their own, so they disturb no traveller. */
static bool tries_is_unreported(const struct service_call *call)
{
	return call->purpose->rehearsal || call->purpose->priority == BATCH_BULK || call->is_late ||
	       (call->stream && call->rpc != &walk_search_rpc);
}

/*
 * The calls of a back end or a proxy are those of many visitors. A passage has a spot of its own,
 * and a rehearsal must come to its last try.
 */
static bool tries_shares_spot(const struct service_call *call)
{
	return (call->purpose->pictures == POLICY_PICTURES_FILES || call->purpose->proxied) &&
	       !call->purpose->rehearsal && call->rpc != &walk_search_rpc;
}

/* This may run on the writer's thread, so it does not read whole pictures. */
static uint64_t tries_sum_body(const struct service_call *call)
{
	const size_t len = call->request.body_len, end = MIN(len, TRIES_BODY_END);

	if (!call->request.body || call->stream)
		return 0;
	return tries_mix(len, (struct bytes){call->request.body + len - end, end});
}

int tries_read_request(const struct service_call *call, struct traveller_try *out)
{
	const Biomatch__V1__Rehearsal *script = tries_script(call);
	const char *subject = script ? call_text(call, "subject_id") : attempts_sole_subject(call);
	int error;

	*out = (struct traveller_try){.purpose = tries_mix(0, bytes_of_text(call->purpose->name)),
				      .body = tries_sum_body(call),
				      .step = tries_find_step(call),
				      .is_unreported = tries_is_unreported(call),
				      .shares_spot = tries_shares_spot(call),
				      .now_ns = clock_monotonic_ns()};
	out->spot = tries_mix(out->is_unreported, bytes_of_text(call->client.uri));
	out->question = tries_mix(out->purpose, bytes_of_text(call->rpc->path)) ?: 1;
	out->is_last_step =
		out->step == TRAVELLER_ENROL || !policy_has_operation(call->purpose, POLICY_ENROL);
	error = subject ? tries_name_subject(call, subject, &out->subject) : 0;
	/* Each rehearsed answer has its own count, so that no scene cuts the next one short. */
	if (script)
		out->spot =
			same_request_mix(out->spot, same_request_mix(script->reason, script->hint));
	else if (call->rpc == &walk_search_rpc)
		tries_read_passage(call, out);
	else
		tries_read_pictures(call, out);
	out->spot = out->spot ?: 1;
	return error;
}

static bool tries_is_poor(int finding)
{
	return finding == BM_ENOFACE || finding == BM_EFACESMALL || finding == BM_EMANYFACES ||
	       finding == BM_EFACECUT || finding == BM_EUNRECOGNISABLE ||
	       finding == BM_ELOWQUALITY || finding == BM_ENOROOM;
}

static int tries_read_answer(const struct service_call *call, struct traveller_try *out)
{
	const Biomatch__V1__IdentifyResponse *search;
	const Biomatch__V1__NextStep *next = tries_part(call, "next");

	out->stop = tries_stop(call, out->step);
	out->is_poor = tries_is_poor(call->outcome.reason);
	out->wants_picture = next && next->step == NEXT_STEP(CAPTURE_AGAIN);
	out->wants_photograph = out->wants_picture && next->hint->kind == HINT(OTHER_PHOTOGRAPH);
	if (!tries_seeks_duplicates(call, out->step))
		return 0;
	search = WIRE_AS(IdentifyResponse, call->outcome.response);
	if (search->n_candidates != 1)
		return 0;
	return tries_name_subject(call, search->candidates[0]->subject_id, &out->duplicate);
}

static bool tries_has_unknown_id(const struct service_call *call, const struct traveller_try *try)
{
	return try->subject && call->outcome.reason == BM_ENOREFERENCE;
}

/*
 * Numbers the face of a stopped traveller whom nothing else tells from the next one. A try that
 * passes gets no number: its picture may be unlike the one that has failed just before.
 */
static void tries_read_face(const struct service_call *call, struct face_counts *faces,
			    struct traveller_try *try)
{
	const struct probe *capture = call->request.probes;
	const bool has_unknown_id = tries_has_unknown_id(call, try);
	const bool names_nobody = !try->subject && !try->document && !try->shares_spot;
	struct face_attempt attempt;
	uint32_t wait_ms;

	if (!try->stop || try->is_unreported || call->stream || !(has_unknown_id || names_nobody) ||
	    !capture || !capture->embedding || capture->shortfall)
		return;
	attempt = (struct face_attempt){
		.owner = has_unknown_id ? tries_mix(try->subject, bytes_of_text(try->place.site))
					: try->spot,
		.face = probe_face(call->pack, capture),
		.limit = UINT_MAX,
		.window_ms = has_unknown_id ? TRIES_UNKNOWN_ID_MS : TRIES_FACE_MS};
	if (face_counts_take(faces, &attempt, try->now_ns, &try->face, &wait_ms))
		try->face = 0;
}

/* Returns whether a call that has failed was made for a traveller. A denied call has no purpose. */
static bool tries_has_traveller(const struct service_call *call, const char *class)
{
	const struct policy *policy = call->policy->policy;
	const struct policy_purpose *named = policy_find(policy, call->request.purpose ?: "");
	const ProtobufCMessage *request = call->request.message;
	const void *const *script = request ? call_field(request, "rehearsal") : NULL;

	if (call->is_late || (script && *script) ||
	    (call->stream && call->rpc->operation != POLICY_WALK))
		return false;
	if (call->purpose)
		return !call->purpose->rehearsal && call->purpose->priority != BATCH_BULK;
	if (named && named->priority == BATCH_BULK &&
	    policy_has_operation(named, call->rpc->operation))
		return false;
	return !policy_is_office(policy, class);
}

/* The frames of a lane have one spot, apart from its passages. */
static uint64_t tries_spot_of_frames(const struct service_call *call)
{
	return same_request_mix(tries_mix(0, bytes_of_text(call->client.uri)), POLICY_WALK) ?: 1;
}

static int tries_read_failure(const struct service_call *call, int error, struct traveller_try *out)
{
	const char *purpose = call->purpose ? call->purpose->name : call->request.purpose ?: "";
	const char *subject = attempts_sole_subject(call);

	*out = (struct traveller_try){.spot = tries_mix(0, bytes_of_text(call->client.uri)) ?: 1,
				      .purpose = tries_mix(0, bytes_of_text(purpose)),
				      .body = tries_sum_body(call),
				      .step = call->stream ? TRAVELLER_COMPARE
							   : tries_find_step(call),
				      .stop = bm_error_reason(error),
				      .shares_spot = call->purpose && tries_shares_spot(call),
				      .is_failure = true,
				      .may_repeat = tries_is_repeat(error),
				      .is_resent = error == BM_EREUSED,
				      .now_ns = clock_monotonic_ns()};
	out->question = tries_mix(out->purpose, bytes_of_text(call->rpc->path)) ?: 1;
	if (call->rpc == &walk_search_rpc) {
		tries_read_passage(call, out);
	} else if (call->rpc == &walk_frame_rpc) {
		out->spot = tries_spot_of_frames(call);
		out->document = same_request_mix((uint64_t)call->stream->client.opened_ns,
						 (uint64_t)(out->now_ns / TRIES_PASSAGE_NS));
	}
	if (!subject && call->request.message)
		subject = call_text(call, "subject_id");
	return subject && *subject ? tries_name_subject(call, subject, &out->subject) : 0;
}

enum tries_news tries_read(const struct service_call *call, int error, struct face_counts *faces,
			   struct traveller_try *out)
{
	const bool is_frame = call->rpc == &walk_frame_rpc && !call->outcome.is_rehearsed;
	const bool is_failure = is_frame ? error : tries_is_failure(call, error);
	struct policy_endpoint endpoint;

	/* These errors answer a request that has come before, or a lane that has closed. */
	if (error == BM_EEXISTS || error == BM_EERASED || (error == BM_ECANCELLED && call->stream))
		return TRIES_NOTHING;
	if ((!is_frame && tries_find_step(call) == TRAVELLER_STEPS) ||
	    policy_endpoint_parse(call->client.uri, &endpoint))
		return TRIES_NOTHING;
	if (is_failure) {
		if (!tries_has_traveller(call, endpoint.class) ||
		    tries_read_failure(call, error, out))
			return TRIES_NOTHING;
	} else if (is_frame) {
		*out = (struct traveller_try){.spot = tries_spot_of_frames(call)};
	} else if (!call->purpose || (!error && !tries_is_answer(call)) ||
		   tries_read_request(call, out)) {
		return TRIES_NOTHING;
	}
	strcpy(out->place.site, endpoint.site);
	strcpy(out->place.class, endpoint.class);
	out->place.wall_ms = clock_wall_ms();
	if (error) {
		out->stop = bm_error_reason(error);
		out->is_misspelt = error == BM_EIDPATTERN;
		return TRIES_TRY;
	}
	if (is_frame)
		return TRIES_LANE_WORKS;
	if (tries_read_answer(call, out))
		return TRIES_NOTHING;
	tries_read_face(call, faces, out);
	return TRIES_TRY;
}

/* Returns whether the error is about the request or the service, and not about the person. */
static bool tries_is_refusal(int error)
{
	return error && !report_reason(error);
}

/*
 * A search that finds nobody has done its work: a door sees strangers all day. A lane also sees
 * people who are far away, or look elsewhere.
 */
static bool tries_is_passer_by(const struct service_call *call, int error, const char *stop)
{
	const int finding = error ?: call->outcome.reason;
	const bool is_lane = call->rpc == &walk_search_rpc;

	if (!stop || (!is_lane && (tries_find_step(call) != TRAVELLER_SEARCH ||
				   tries_seeks_duplicates(call, TRAVELLER_SEARCH))))
		return false;
	return !finding || finding == BM_ENOFACE || finding == BM_EFACESMALL ||
	       finding == BM_EATTEMPTS || (is_lane && tries_is_poor(finding));
}

struct traffic_try tries_read_visit(const struct service_call *call, int error,
				    const struct traveller_try *try,
				    const struct transaction_state *state)
{
	struct traffic_try out = {
		.visit = {.at_ms = try->place.steady_ms,
			  .endpoint = (uint32_t)tries_mix(0, bytes_of_text(call->client.uri)),
			  .reason = state->stop,
			  .is_refused = try->is_failure || tries_is_refusal(error),
			  .is_passer_by =
				  !try->is_failure && tries_is_passer_by(call, error, try->stop)},
		.traveller = state->serial};

	/* A client may repeat a failed call at another daemon. Its pass then undoes this visit. */
	if (try->may_repeat)
		out.visit.person = (uint32_t)try->subject;
	else if (!out.visit.is_refused)
		out.visit.person = (uint32_t)(try->subject ?: try->document);
	if (tries_has_unknown_id(call, try))
		out.face = try->face;
	return out;
}
