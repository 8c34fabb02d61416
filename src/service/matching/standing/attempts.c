#include "attempts.h"

#include <sys/param.h>

#include "attempt_counts.h"
#include "base/clock.h"
#include "face_counts.h"
#include "policy/galleries.h"
#include "policy/step/step.h"
#include "same_request.h"

/* How long the shared log tells other nodes to forget the faces at an endpoint. */
#define ATTEMPTS_FORGET_MS 10000

struct attempt {
	uint8_t name[KEYS_PSEUDONYM_LEN];    /* that it is counted under */
	uint8_t request[KEYS_PSEUDONYM_LEN]; /* the name, mixed with the digest of the request */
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
 * All endpoints count together, but only if the call names one subject. Most
 * people on a longer list are not at the gate.
 */
static struct attempt_key attempt_on_subject(const struct service_call *call, const char *gallery,
					     const char *subject)
{
	const char *standing = policy_standing(call->policy->policy, gallery);

	if (attempts_sole_subject(call) && !call->purpose->attempts.by_endpoint)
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
	error = attempt_name(call, key, taken->name) ?: same_request_digest(call);
	if (error)
		return error;
	for (size_t i = 0; i < KEYS_PSEUDONYM_LEN; i++)
		taken->request[i] = taken->name[i] ^ attempts->request[i];
	attempts->is_counted |= attempt_counts_is_kept(call->service->attempts, taken->request,
						       clock_monotonic_ns());
	attempts->wait_ms = attempt_counts_take(call->service->attempts, taken->name,
						taken->request, purpose->attempts.limit,
						purpose->attempts.window_ms, clock_monotonic_ns());
	attempts->n += !attempts->wait_ms;
	return 0;
}

int attempts_take_subject(struct service_call *call, const char *gallery, const char *subject)
{
	return attempt_take(call, attempt_on_subject(call, gallery, subject));
}

static struct attempt_key attempt_on_input(const struct service_call *call, struct bytes data)
{
	const char *endpoint = call->purpose->attempts.by_endpoint ? call->client.uri : "";

	return (struct attempt_key){endpoint, call->purpose->name, "", data};
}

int attempts_take_input(struct service_call *call, struct bytes data)
{
	return attempt_take(call, attempt_on_input(call, data));
}

static int attempt_name_faces(const struct service_call *call, const char *endpoint,
			      const char *purpose, uint8_t out[KEYS_PSEUDONYM_LEN])
{
	return attempt_name(call, (struct attempt_key){endpoint, purpose, "", bytes_of_text("")},
			    out);
}

static uint64_t attempt_face_owner(const uint8_t name[KEYS_PSEUDONYM_LEN])
{
	uint64_t owner;

	memcpy(&owner, name, sizeof(owner));
	return owner;
}

/* Searches have counts of their own, so a person who has used them up can still be verified. */
static uint64_t attempt_search_owner(uint64_t face_owner)
{
	return ~face_owner;
}

static void attempt_clear_faces(struct service *service, const uint8_t name[KEYS_PSEUDONYM_LEN])
{
	face_counts_clear(service->face_counts, attempt_face_owner(name));
	face_counts_clear(service->face_counts, attempt_search_owner(attempt_face_owner(name)));
}

/*
 * A comparison has no subject to refer, so a clear attack uses up all its attempts instead. So does
 * an attack on an id whose purpose raises no suspicion.
 */
static bool attempt_is_last(const struct service_call *call)
{
	const enum policy_operation operation = call->rpc->operation;
	const struct probe *probe = call->request.probes;

	while (probe && !probe->is_clear_attack)
		probe = probe->next;
	return probe && attempts_guard_liveness(call) &&
	       (operation == POLICY_COMPARE || operation == POLICY_VERIFY_DOCUMENT ||
		((call->purpose->attempts.by_endpoint || !call->purpose->cases.refer_ms) &&
		 attempts_sole_subject(call)));
}

static int attempt_of_face(const struct service_call *call, const struct probe *capture,
			   struct face_attempt *out)
{
	uint8_t name[KEYS_PSEUDONYM_LEN];
	const int error = attempt_name_faces(call, call->client.uri, call->purpose->name, name);

	if (error)
		return error;
	*out = (struct face_attempt){.owner = attempt_face_owner(name),
				     .face = probe_face(call->pack, capture),
				     .is_last = attempt_is_last(call),
				     .limit = call->purpose->attempts.limit,
				     .window_ms = call->purpose->attempts.window_ms};
	if (call->attempts.request)
		memcpy(&out->request, call->attempts.request, sizeof(out->request));
	return 0;
}

bool attempts_remain_for_face(const struct service_call *call, const struct probe *capture)
{
	struct face_attempt attempt;

	return !attempt_of_face(call, capture, &attempt) &&
	       (!call->attempts.n || face_counts_of(call->service->face_counts, &attempt,
						    clock_monotonic_ns()) < attempt.limit);
}

int attempts_take_face(struct service_call *call, const struct probe *capture)
{
	struct attempts *attempts = &call->attempts;
	const bool compares = call->purpose->fresh_captures && attempts->n && !capture->finding;
	const bool tries_liveness =
		attempts_guard_liveness(call) && capture->liveness.result >= LIVENESS_LIVE;
	struct face_attempt attempt;
	int error;

	if (attempts->is_counted || (!compares && !tries_liveness))
		return capture->is_clear_attack ? same_request_digest(call) : 0;
	error = same_request_digest(call) ?: attempt_of_face(call, capture, &attempt);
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

int attempts_take_search(struct service_call *call, const struct probe *capture, unsigned *number)
{
	struct face_counts *counts = call->service->face_counts;
	const int64_t now_ns = clock_monotonic_ns();
	struct face_attempt attempt;
	int error;

	*number = 0;
	if (!call->purpose->searches.limit)
		return 0;
	/* The request of a passage's search has no picture, so all would look like repeats. */
	error = call->stream ? 0 : same_request_digest(call);
	if (!error)
		error = attempt_of_face(call, capture, &attempt);
	if (error)
		return error;
	attempt.owner = attempt_search_owner(attempt.owner);
	attempt.limit = call->purpose->searches.limit;
	attempt.window_ms = call->purpose->searches.window_ms;
	error = face_counts_take(counts, &attempt, now_ns, &call->attempts.search,
				 &call->attempts.wait_ms);
	*number = face_counts_of(counts, &attempt, now_ns);
	return error;
}

void attempts_return_search(struct service_call *call)
{
	if (call->attempts.search)
		face_counts_return(call->service->face_counts, call->attempts.search);
	call->attempts.search = 0;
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

bool attempts_have_failed(const struct service_call *call, unsigned times)
{
	return attempts_stay(call) &&
	       attempt_counts_get(call->service->attempts, call->attempts.list->name) >=
		       MIN(times, call->purpose->attempts.limit);
}

bool attempts_use_last(const struct service_call *call)
{
	return attempts_have_failed(call, POLICY_MAX_ATTEMPTS) &&
	       call->attempts.list->is_of_standing;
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
	if (attempts->search && face_counts_get(call->service->face_counts, attempts->search) >=
					call->purpose->searches.limit)
		return 0;
	for (size_t i = 0; i < attempts->n; i++) {
		const unsigned used =
			attempt_counts_get(call->service->attempts, attempts->list[i].name);
		const unsigned allowed = limit + (attempts->list[i].end != ATTEMPT_STAYS);

		left = MIN(left, allowed - MIN(used, allowed));
	}
	return left;
}

static void attempt_forget(struct service *service, const uint8_t name[KEYS_PSEUDONYM_LEN])
{
	if (attempt_counts_clear(service->attempts, name))
		writer_share_attempt(service->options.writer, name, 0, true);
}

void attempts_forget_subject(const struct service_call *call, const char *gallery,
			     const char *subject)
{
	const char *standing = policy_standing(call->policy->policy, gallery);
	uint8_t name[KEYS_PSEUDONYM_LEN];

	if (!attempt_name(call, (struct attempt_key){"", "", standing, bytes_of_text(subject)},
			  name))
		attempt_forget(call->service, name);
}

void attempts_forget_at(const struct service_call *call, const char *endpoint, const char *purpose,
			const char *gallery, const char *subject)
{
	const struct attempt_key key = {endpoint, purpose, gallery, bytes_of_text(subject)};
	uint8_t name[KEYS_PSEUDONYM_LEN];

	if (!attempt_name(call, key, name))
		attempt_forget(call->service, name);
}

void attempts_forget_faces(const struct service_call *call, const char *endpoint,
			   const char *purpose)
{
	uint8_t name[KEYS_PSEUDONYM_LEN];

	if (attempt_name_faces(call, endpoint, purpose, name))
		return;
	attempt_clear_faces(call->service, name);
	writer_share_attempt(call->service->options.writer, name,
			     clock_wall_ms() + ATTEMPTS_FORGET_MS, false);
}

int attempts_name_inputs(struct service_call *call, ProtobufCBinaryData *out)
{
	const struct probe *given = call->request.probes, *pictures;
	size_t n;
	int error = 0;

	while (given && given->role != PROBE_GIVEN)
		given = given->next;
	if (!given || !call->attempts.list)
		return 0;
	n = probe_pictures(given, &pictures);
	out->len = n * KEYS_PSEUDONYM_LEN;
	out->data = call_alloc(call, out->len);
	for (size_t i = 0; out->data && !error && i < n; i++) {
		const struct bytes data =
			pictures[i].sealed.len ? pictures[i].sealed : pictures[i].picture;

		if (data.len)
			error = attempt_name(call, attempt_on_input(call, data),
					     out->data + i * KEYS_PSEUDONYM_LEN);
	}
	return out->data ? error : BM_ENOMEM;
}

void attempts_forget_inputs(const struct service_call *call, ProtobufCBinaryData names)
{
	for (size_t at = 0; at + KEYS_PSEUDONYM_LEN <= names.len; at += KEYS_PSEUDONYM_LEN)
		attempt_forget(call->service, names.data + at);
}

bool attempts_stay(const struct service_call *call)
{
	return call->attempts.n && call->attempts.list->end == ATTEMPT_STAYS;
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

/* `request` may be NULL. */
static void attempt_keep(struct service *service, const uint8_t *name, const uint8_t *request)
{
	const int64_t ends_ns = attempt_counts_keep(service->attempts, name, request);
	const int64_t ends_ms =
		clock_wall_ms() + (ends_ns - clock_monotonic_ns()) / CLOCK_NS_PER_MS;

	if (!ends_ns)
		return;
	/* The request goes first, so a node that knows the count also knows a repeat. */
	if (request)
		writer_share_name(service->options.writer, request, ends_ms);
	writer_share_attempt(service->options.writer, name, ends_ms, false);
}

static void attempt_settle(struct service *service, const struct attempt *attempt)
{
	if (attempt->end == ATTEMPT_STAYS)
		attempt_keep(service, attempt->name, attempt->request);
	else
		attempt_counts_return(service->attempts, attempt->name, attempt->request);
	if (attempt->end == ATTEMPT_FORGOTTEN)
		attempt_forget(service, attempt->name);
}

static void attempt_use_up(const struct service_call *call, const struct attempt *attempt)
{
	const struct policy_purpose *purpose = call->purpose;

	for (unsigned i = 1; i < purpose->attempts.limit; i++) {
		if (attempt_counts_take(call->service->attempts, attempt->name, NULL,
					purpose->attempts.limit, purpose->attempts.window_ms,
					clock_monotonic_ns()))
			return;
		attempt_keep(call->service, attempt->name, NULL);
	}
}

static bool attempt_has_named(const struct service_call *call)
{
	const uint32_t naming = 1u << POLICY_VERIFY | 1u << POLICY_IDENTIFY | 1u << POLICY_WALK;

	return naming >> call->rpc->operation & 1 && call->outcome.verdict &&
	       !strcmp(call->outcome.verdict, "MATCH") && !call->outcome.is_rehearsed;
}

/*
 * A match with a subject forgives the searches that missed this face, or did not find it live. Its
 * attempts on ids stay, or an enrolled person could try everybody's number.
 */
static void attempt_settle_search(struct service_call *call)
{
	struct face_counts *counts = call->service->face_counts;
	struct attempts *attempts = &call->attempts;
	struct face_attempt attempt;

	/* A referred subject must pass as soon as the referral is lifted. */
	if (call->outcome.reason == BM_EEARLIER)
		attempts_return_search(call);
	if (attempts->search)
		face_counts_note_miss(counts, attempts->search);
	attempts->search = 0;
	if (attempts->face && !attempts->face_returns && !attempts->n &&
	    call->rpc->operation == POLICY_IDENTIFY)
		face_counts_note_miss(counts, attempts->face);
	if (!attempt_has_named(call) || attempt_of_face(call, call->request.probes, &attempt))
		return;
	face_counts_forgive(counts, &attempt);
	attempt.owner = attempt_search_owner(attempt.owner);
	face_counts_forgive(counts, &attempt);
}

void attempts_settle(struct service_call *call)
{
	/* The first call has used the attempt, perhaps at another daemon. */
	if (call->job.repeated || call->attempts.is_in_case)
		attempts_end(call, ATTEMPT_RETURNED);
	for (size_t i = 0; i < call->attempts.n; i++)
		attempt_settle(call->service, &call->attempts.list[i]);
	if (call->attempts.n && attempt_is_last(call) && !call->job.repeated &&
	    !same_request_is_known(call))
		attempt_use_up(call, call->attempts.list);
	if (call->attempts.face && call->attempts.face_returns)
		face_counts_return(call->service->face_counts, call->attempts.face);
	if (call->purpose && call->purpose->searches.limit)
		attempt_settle_search(call);
}

void attempts_return(struct service_call *call)
{
	for (size_t i = 0; i < call->attempts.n; i++)
		attempt_counts_return(call->service->attempts, call->attempts.list[i].name,
				      call->attempts.list[i].request);
	if (call->attempts.face)
		face_counts_return(call->service->face_counts, call->attempts.face);
	attempts_return_search(call);
	call->attempts = (struct attempts){0};
}

static bool attempt_is_unreadable(const struct probe *probe)
{
	const struct probe *pictures;
	const size_t n = probe_pictures(probe, &pictures);
	size_t damaged = 0;

	for (size_t i = 0; i < n; i++)
		damaged += pictures[i].damage != 0;
	return damaged == n;
}

/* A torn reference must not buy a look at the liveness of a readable capture. */
bool attempts_read_nothing(const struct service_call *call)
{
	bool has_unreadable = false;

	for (const struct probe *probe = call->request.probes; probe; probe = probe->next) {
		if (probe->liveness.result == LIVENESS_ATTACK)
			return false;
		has_unreadable |= attempt_is_unreadable(probe);
	}
	return has_unreadable;
}

void attempts_count_shared(struct service *service, const uint8_t name[KEYS_PSEUDONYM_LEN],
			   uint64_t n, int64_t ends_ms)
{
	int64_t now = clock_monotonic_ns();

	/* Only attempts_forget_faces shares a name that owns faces. */
	if (n && ends_ms > clock_wall_ms())
		attempt_clear_faces(service, name);
	attempt_counts_set_shared(service->attempts, name,
				  n < UINT16_MAX ? (unsigned)n : UINT16_MAX,
				  now + (ends_ms - clock_wall_ms()) * CLOCK_NS_PER_MS, now);
}
