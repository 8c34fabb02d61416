#include "who.h"

#include "base/clock.h"
#include "service/standing/attempts.h"
#include "service/standing/same_request.h"
#include "service/walk/lane.h"

#define WHO_PAUSE_NS (300 * CLOCK_NS_PER_SEC)
/* A search names nobody, so the next person inherits the count of one who has given up. */
#define WHO_SEARCH_PAUSE_NS (60 * CLOCK_NS_PER_SEC)

const Biomatch__V1__Rehearsal *who_rehearses(const struct service_call *call)
{
	const Biomatch__V1__Rehearsal *const *script =
		call->outcome.is_rehearsed ? call_field(call->request.message, "rehearsal") : NULL;

	return script ? *script : NULL;
}

/* Returns a checksum of the pictures and templates with this role, or 0 if none was looked at. */
static uint64_t who_sum_inputs(const struct service_call *call, enum probe_role role)
{
	uint64_t sum = 0;

	for (const struct probe *probe = call->request.probes; probe; probe = probe->next) {
		const struct probe *inputs;
		const size_t n = probe_pictures(probe, &inputs);

		for (size_t i = 0; probe->role == role && i < n; i++) {
			if (inputs[i].hash)
				sum = same_request_mix(
					sum, bytes_checksum(inputs[i].hash, AUDIT_HASH_LEN));
		}
	}
	return sum;
}

/* The checksum is keyed, so that no id can be guessed from it. */
static int who_name(const struct service_call *call, const char *subject, uint64_t *out)
{
	const struct bytes parts[] = {bytes_of_text(call->rpc->path),
				      bytes_of_text(call->client.uri),
				      bytes_of_text(call->purpose->name), bytes_of_text(subject)};
	uint8_t name[KEYS_PSEUDONYM_LEN];
	const int error = keys_pseudonym(call->service->options.keys, KEYS_SUBJECT, parts, 4, name);

	if (!error)
		memcpy(out, name, sizeof(*out));
	return error;
}

/* Passages are numbered from 1 in each stream, and each answer has a passage of its own. */
static void who_walks(const struct service_call *call, struct retake *out)
{
	const struct errand *errand = errand_of(call);
	const uint64_t stream =
		same_request_mix(out->traveller, (uint64_t)call->stream->client.opened_ns);

	out->traveller = same_request_mix(stream, errand->passage->number);
	out->former = same_request_mix(stream, errand->evidence->replaces);
}

/*
 * Unlike in same_request_digest, a write with another request id is no repeat, even if it has the
 * same pictures. This also runs on the writer's thread, so it must not hash them again.
 */
static uint64_t who_sum_request(const struct service_call *call)
{
	const char *id = call_text(call, "request_id") ?: "";

	return same_request_mix(same_request_mix(who_sum_inputs(call, PROBE_CAPTURE),
						 who_sum_inputs(call, PROBE_GIVEN)),
				bytes_checksum(id, strlen(id)));
}

int who_tries(const struct service_call *call, struct retake *own, struct retake *any)
{
	const Biomatch__V1__Rehearsal *script = who_rehearses(call);
	const char *subject = call_text(call, "subject_id") ?: attempts_sole_subject(call);
	const bool is_search = call->rpc->operation == POLICY_IDENTIFY && !subject;
	const uint64_t document = subject ? 0 : who_sum_inputs(call, PROBE_GIVEN);
	int error;

	*any = (struct retake){.now_ns = clock_monotonic_ns(),
			       .pause_ns = is_search ? WHO_SEARCH_PAUSE_NS : WHO_PAUSE_NS};
	error = who_name(call, subject ?: "", &any->traveller);
	/*
	 * Each rehearsed answer has its own count, so that one scene does not cut the next short.
	 */
	if (script)
		any->traveller = same_request_mix(any->traveller,
						  same_request_mix(script->reason, script->hint));
	any->former = any->traveller;
	if (call->rpc == &walk_search_rpc)
		who_walks(call, any);
	else if (!script)
		any->capture = who_sum_request(call);
	*own = *any;
	if (document)
		own->former = own->traveller = same_request_mix(any->traveller, document);
	return error;
}
