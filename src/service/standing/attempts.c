#include "attempts.h"

#include <sys/param.h>

#include "attempt_counts.h"
#include "base/clock.h"
#include "face_counts.h"
#include "policy/galleries.h"
#include "policy/step/step.h"

struct attempt {
	uint8_t name[KEYS_PSEUDONYM_LEN]; /* that it is counted under */
	enum attempt_end end;
	bool is_of_standing; /* it is on a subject, and all endpoints count it together */
};

/* Attempts with the same key are counted together. A part is "" if it does not separate them. */
struct attempt_key {
	const char *endpoint, *purpose, *gallery;
	struct bytes whom;
};

static int attempt_name(const struct service_call *call, struct attempt_key key,
			uint8_t out[KEYS_PSEUDONYM_LEN])
{
	const struct bytes parts[] = {bytes_of_text(key.endpoint), bytes_of_text(key.purpose),
				      bytes_of_text(key.gallery), key.whom};

	return keys_pseudonym(call->service->options.keys, KEYS_SUBJECT, parts, 4, out);
}

const char *attempts_sole_subject(const struct service_call *call)
{
	const struct call_request *request = &call->request;

	if (request->subject)
		return request->subject;
	return request->n_subjects == 1 && request->n_galleries == 1 ? request->subjects[0] : NULL;
}

/*
 * With a standing, all endpoints count together, but only if the call names one subject. Most
 * people on a longer list are not at the gate.
 */
static struct attempt_key attempt_on_subject(const struct service_call *call, const char *gallery,
					     const char *subject)
{
	const char *standing = policy_standing(call->policy->policy, gallery);

	if (standing && attempts_sole_subject(call))
		return (struct attempt_key){"", "", standing, bytes_of_text(subject)};
	return (struct attempt_key){call->client.uri, call->purpose->name, gallery,
				    bytes_of_text(subject)};
}

static int attempt_take(struct service_call *call, struct attempt_key key)
{
	struct attempts *attempts = &call->attempts;
	const struct policy_purpose *purpose = call->purpose;
	struct attempt *taken;
	int error;

	if (!policy_limits_attempts(purpose, attempts->counted_as ?: call->rpc->operation) ||
	    attempts->wait_ms)
		return 0;
	if (!attempts->list)
		attempts->list = call_alloc(call, ATTEMPTS_MAX * sizeof(*attempts->list));
	if (!attempts->list)
		return BM_ENOMEM;
	if (attempts->n == ATTEMPTS_MAX)
		return BM_EINVAL;
	taken = &attempts->list[attempts->n];
	taken->is_of_standing = !*key.purpose;
	error = attempt_name(call, key, taken->name);
	if (error)
		return error;
	attempts->wait_ms =
		attempt_counts_take(call->service->attempts, taken->name, purpose->attempts.limit,
				    purpose->attempts.window_ms, clock_monotonic_ns());
	attempts->n += !attempts->wait_ms;
	return 0;
}

int attempts_take_subject(struct service_call *call, const char *gallery, const char *subject)
{
	return attempt_take(call, attempt_on_subject(call, gallery, subject));
}

int attempts_take_input(struct service_call *call, struct bytes data)
{
	const char *endpoint = call->purpose->has_standing ? "" : call->client.uri;

	return attempt_take(call, (struct attempt_key){endpoint, call->purpose->name, "", data});
}

static int attempt_face_owner(const struct service_call *call, const char *endpoint,
			      const char *purpose, uint64_t *out)
{
	uint8_t name[KEYS_PSEUDONYM_LEN];
	const int error = attempt_name(
		call, (struct attempt_key){endpoint, purpose, "", bytes_of_text("")}, name);

	if (!error)
		memcpy(out, name, sizeof(*out));
	return error;
}

/* A comparison has no subject to refer, so a clear attack uses up all its attempts instead. */
static bool attempt_is_last(const struct service_call *call)
{
	const enum policy_operation operation = call->rpc->operation;
	const struct probe *probe = call->request.probes;

	while (probe && !probe->is_clear_attack)
		probe = probe->next;
	return probe && attempts_guard_liveness(call) &&
	       (operation == POLICY_COMPARE || operation == POLICY_VERIFY_DOCUMENT);
}

static int attempt_of_face(const struct service_call *call, const struct probe *capture,
			   struct face_attempt *out)
{
	*out = (struct face_attempt){.face = probe_face(call->pack, capture),
				     .is_last = attempt_is_last(call),
				     .limit = call->purpose->attempts.limit,
				     .window_ms = call->purpose->attempts.window_ms};
	return attempt_face_owner(call, call->client.uri, call->purpose->name, &out->owner);
}

bool attempts_remain_for_face(const struct service_call *call, const struct probe *capture)
{
	struct face_attempt attempt;

	return !attempt_of_face(call, capture, &attempt) &&
	       (!call->attempts.n ||
		face_counts_remain(call->service->face_counts, &attempt, clock_monotonic_ns()));
}

int attempts_take_face(struct service_call *call, const struct probe *capture)
{
	struct attempts *attempts = &call->attempts;
	const bool compares = call->purpose->fresh_captures && attempts->n && !capture->finding;
	const bool tries_liveness =
		attempts_guard_liveness(call) && capture->liveness.result >= LIVENESS_LIVE;
	struct face_attempt attempt;
	int error;

	if (!compares && !tries_liveness)
		return 0;
	error = attempt_of_face(call, capture, &attempt);
	if (error || !attempt.face.embedding)
		return error;
	error = face_counts_take(call->service->face_counts, &attempt, clock_monotonic_ns(),
				 &attempts->face, &attempts->wait_ms);
	if (attempts->face && !compares && capture->liveness.result == LIVENESS_LIVE) {
		face_counts_return(call->service->face_counts, attempts->face);
		attempts->face = 0;
	}
	return error;
}

/*
 * A match with a document does not prove that the id is this person's, so it does not reset the
 * subject's count.
 */
void attempts_end(struct service_call *call, enum attempt_end end)
{
	for (size_t i = 0; i < call->attempts.n; i++) {
		struct attempt *attempt = &call->attempts.list[i];

		attempt->end =
			end == ATTEMPT_FORGOTTEN && attempt->is_of_standing && call->admission
				? ATTEMPT_RETURNED
				: end;
	}
	/*
	 * A match does not reset the face's count, or an attacker could reset it with their own
	 * photograph.
	 */
	call->attempts.face_returns = end != ATTEMPT_STAYS;
}

bool attempts_use_last(const struct service_call *call)
{
	const struct attempt *first = call->attempts.list;

	return call->attempts.n && first->is_of_standing && first->end == ATTEMPT_STAYS &&
	       attempt_counts_get(call->service->attempts, first->name) >=
		       call->purpose->attempts.limit;
}

unsigned attempts_left(const struct service_call *call)
{
	const struct attempts *attempts = &call->attempts;
	const unsigned limit = call->purpose->attempts.limit;
	unsigned left = STEP_NO_LIMIT;

	if (attempts->wait_ms ||
	    (attempts->face && !attempts->face_returns &&
	     face_counts_get(call->service->face_counts, attempts->face) >= limit))
		return 0;
	for (size_t i = 0; i < attempts->n; i++) {
		const unsigned used =
			attempt_counts_get(call->service->attempts, attempts->list[i].name);
		const unsigned allowed = limit + (attempts->list[i].end != ATTEMPT_STAYS);

		left = MIN(left, allowed - MIN(used, allowed));
	}
	return left;
}

void attempts_forget_subject(const struct service_call *call, const char *gallery,
			     const char *subject)
{
	uint8_t name[KEYS_PSEUDONYM_LEN];

	if (!attempt_name(call, attempt_on_subject(call, gallery, subject), name) &&
	    attempt_counts_clear(call->service->attempts, name))
		writer_share_attempt(call->service->options.writer, name, 0, true);
}

void attempts_forget_faces(const struct service_call *call, const char *endpoint,
			   const char *purpose)
{
	uint64_t owner;

	if (!attempt_face_owner(call, endpoint, purpose, &owner))
		face_counts_clear(call->service->face_counts, owner);
}

void attempts_match(struct service_call *call, const char *gallery, const char *subject)
{
	const struct attempts *attempts = &call->attempts;
	uint8_t name[KEYS_PSEUDONYM_LEN];

	/* If the name cannot be computed, the attempt counts as failed. */
	if (!attempts->n || attempt_name(call, attempt_on_subject(call, gallery, subject), name))
		return;
	call->attempts.face_returns = true;
	for (size_t i = 0; i < attempts->n; i++) {
		if (!memcmp(attempts->list[i].name, name, sizeof(name)))
			attempts->list[i].end = ATTEMPT_FORGOTTEN;
	}
}

static void attempt_settle(struct service *service, const struct attempt *attempt)
{
	struct attempt_counts *attempts = service->attempts;
	struct writer *writer = service->options.writer;
	int64_t ends_ns;

	switch (attempt->end) {
	case ATTEMPT_FORGOTTEN:
		if (attempt_counts_clear(attempts, attempt->name))
			writer_share_attempt(writer, attempt->name, 0, true);
		break;
	case ATTEMPT_RETURNED:
		attempt_counts_return(attempts, attempt->name);
		break;
	case ATTEMPT_STAYS:
		ends_ns = attempt_counts_keep(attempts, attempt->name);
		if (ends_ns)
			writer_share_attempt(writer, attempt->name,
					     clock_wall_ms() + (ends_ns - clock_monotonic_ns()) /
								       CLOCK_NS_PER_MS,
					     false);
		break;
	}
}

static void attempt_use_up(const struct service_call *call, const struct attempt *attempt)
{
	const struct policy_purpose *purpose = call->purpose;

	for (unsigned i = 1; i < purpose->attempts.limit; i++) {
		if (attempt_counts_take(call->service->attempts, attempt->name,
					purpose->attempts.limit, purpose->attempts.window_ms,
					clock_monotonic_ns()))
			return;
		attempt_settle(call->service, attempt);
	}
}

void attempts_settle(struct service_call *call)
{
	/* A repeated request gets its first answer, and learns nothing. */
	if (call->job.repeated)
		attempts_end(call, ATTEMPT_RETURNED);
	for (size_t i = 0; i < call->attempts.n; i++)
		attempt_settle(call->service, &call->attempts.list[i]);
	if (call->attempts.n && attempt_is_last(call))
		attempt_use_up(call, call->attempts.list);
	if (call->attempts.face && call->attempts.face_returns)
		face_counts_return(call->service->face_counts, call->attempts.face);
}

void attempts_return(struct service_call *call)
{
	for (size_t i = 0; i < call->attempts.n; i++)
		attempt_counts_return(call->service->attempts, call->attempts.list[i].name);
	if (call->attempts.face)
		face_counts_return(call->service->face_counts, call->attempts.face);
	call->attempts = (struct attempts){0};
}

void attempts_count_shared(void *attempts, const uint8_t name[KEYS_PSEUDONYM_LEN], uint64_t n,
			   int64_t ends_ms)
{
	int64_t now = clock_monotonic_ns();

	attempt_counts_set_shared(attempts, name, n < UINT16_MAX ? (unsigned)n : UINT16_MAX,
				  now + (ends_ms - clock_wall_ms()) * CLOCK_NS_PER_MS, now);
}
