#include "repeated.h"

#include <inttypes.h>
#include <stdio.h>
#include <sys/param.h>

#include "base/clock.h"
#include "service/matching/standing/attempts.h"
#include "service/matching/standing/same_request.h"

#define REPEATED_TAG_LEN sizeof(uint64_t)
#define REPEATED_TAGS    8
/* A bit of a tag: the call has used an attempt. A call without it pays for no later one. */
#define REPEATED_COUNTED UINT64_C(1)

/*
 * The same request is news if it meets something else: the first call had no attempt left, the
 * picture has become stale, or there is another candidate. A gate's reason is left out, since the
 * first call's own suspicion may have changed it.
 */
static uint64_t repeated_tag(const struct service_call *call, const Biomatch__V1__Case *now)
{
	uint64_t sum = bytes_get_be64(call->attempts.request);

	for (const struct probe *probe = call->request.probes; probe; probe = probe->next)
		sum = same_request_mix(sum, (uint64_t)probe->finding);
	for (size_t i = 0; i < now->n_candidates; i++)
		sum = same_request_mix(
			sum, bytes_checksum(now->candidates[i], strlen(now->candidates[i])));
	if (call->rpc->operation != POLICY_VERIFY)
		sum = same_request_mix(sum, now->reason);
	return attempts_stay(call) ? sum | REPEATED_COUNTED : sum & ~REPEATED_COUNTED;
}

int repeated_describe(struct service_call *call, Biomatch__V1__Case *now)
{
	int error;

	if (!call->request.probes)
		return 0;
	now->requests = (ProtobufCBinaryData){REPEATED_TAG_LEN, call_alloc(call, REPEATED_TAG_LEN)};
	error = now->requests.data ? same_request_digest(call) : BM_ENOMEM;
	if (error)
		return error;
	bytes_put_be64(now->requests.data, repeated_tag(call, now));
	return attempts_name_inputs(call, &now->attempts);
}

int repeated_join(struct service_call *call, Biomatch__V1__Case *message,
		  const Biomatch__V1__Case *now)
{
	const size_t kept = MIN(message->requests.len, (REPEATED_TAGS - 1) * REPEATED_TAG_LEN);
	uint8_t *tags;

	if (!now->requests.len)
		return 0;
	tags = call_alloc(call, REPEATED_TAG_LEN + kept);
	if (!tags)
		return BM_ENOMEM;
	memcpy(tags, now->requests.data, REPEATED_TAG_LEN);
	if (kept)
		memcpy(tags + REPEATED_TAG_LEN, message->requests.data, kept);
	message->requests = (ProtobufCBinaryData){REPEATED_TAG_LEN + kept, tags};
	return 0;
}

static bool repeated_is_shown(const void *tag, const Biomatch__V1__Case *message)
{
	for (size_t at = 0; at + REPEATED_TAG_LEN <= message->requests.len;
	     at += REPEATED_TAG_LEN) {
		const uint64_t shown = bytes_get_be64(message->requests.data + at),
			       own = bytes_get_be64(tag);

		if (shown == own || shown == (own | REPEATED_COUNTED))
			return true;
	}
	return false;
}

/*
 * A verdict opens a gate as a match does, so a replay must not get it for longer. With
 * `pictures: files`, an endpoint may send one file on purpose to ask again. The repeat of a write
 * has its request_id, and does not get here; with another id it joins as a retake.
 */
static bool repeated_is_answered(const struct service_call *call, const Biomatch__V1__Case *message)
{
	const int64_t now_ms = clock_wall_ms(),
		      ended_ms = case_ms(message->decided_at ?: message->closed_at);

	if (message->write)
		return false;
	if (case_waits(case_state(message, now_ms)))
		return true;
	return call->purpose->fresh_captures &&
	       now_ms - ended_ms <= (int64_t)call->purpose->retry_within_ms;
}

int repeated_find(struct service_call *call, struct db_txn *txn, const Biomatch__V1__Case *now,
		  Biomatch__V1__Case **out)
{
	uint8_t owner[REQUESTS_OWNER_LEN];
	char id[CASE_ID_LEN + 1];
	int error = gallery_owner(call->service->options.store, txn, now->gallery, now->subject_id,
				  owner);

	*out = NULL;
	call->attempts.is_in_case = false;
	snprintf(id, sizeof(id), "%0*" PRIx64, CASE_TIME_LEN,
		 (uint64_t)(case_id_ms(now->case_id) - CASE_ATTEMPT_MS));
	while (!error && now->requests.len && case_next_naming(txn, owner, CASES_ALL, id)) {
		Biomatch__V1__Case *found;

		error = case_read_if(call, txn, id, repeated_is_shown, now->requests.data, &found);
		if (!found || strcmp(found->subject_id, now->subject_id) != 0)
			continue;
		call->attempts.is_in_case = true;
		if (repeated_is_answered(call, found))
			*out = found;
	}
	/* The verdict corrects the error rates once, so they must not count the repeat. */
	if (*out)
		call->sample = NULL;
	return error ?: txn->error;
}
