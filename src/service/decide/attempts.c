#include "attempts.h"

#include "attempt_counts.h"
#include "base/clock.h"
#include "face_counts.h"
#include "liveness.h"
#include "probe.h"

/* What becomes of an attempt. */
enum attempt_end {
	ATTEMPT_STAYS,
	ATTEMPT_RETURNED, /* it told nothing about the subject */
	ATTEMPT_FORGOTTEN /* with all before it: it was the subject */
};

struct attempt {
	uint8_t name[KEYS_PSEUDONYM_LEN]; /* that it is counted under */
	enum attempt_end end;
};

/* Subjects have a gallery; what was brought has none. */
static int attempt_name(const struct service_call *call, const char *gallery, struct bytes whom,
			uint8_t out[KEYS_PSEUDONYM_LEN])
{
	const struct bytes parts[] = {bytes_of_text(call->client.uri),
				      bytes_of_text(call->purpose->name), bytes_of_text(gallery),
				      whom};

	return keys_pseudonym(call->service->options.keys, KEYS_SUBJECT, parts, 4, out);
}

static int attempt_take(struct service_call *call, const char *gallery, struct bytes whom)
{
	struct attempts *attempts = &call->attempts;
	const struct policy_purpose *purpose = call->purpose;
	struct attempt *taken;
	int error;

	if (!policy_limits_attempts(purpose, call->rpc->operation) || attempts->wait_ms)
		return 0;
	if (!attempts->list)
		attempts->list = call_alloc(call, ATTEMPTS_MAX * sizeof(*attempts->list));
	if (!attempts->list)
		return BM_ENOMEM;
	if (attempts->n == ATTEMPTS_MAX)
		return BM_EINVAL;
	taken = &attempts->list[attempts->n];
	error = attempt_name(call, gallery, whom, taken->name);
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
	return attempt_take(call, gallery, bytes_of_text(subject));
}

int attempts_take_input(struct service_call *call, struct bytes data)
{
	return attempt_take(call, "", data);
}

static int attempt_of_face(const struct service_call *call, const struct probe *capture,
			   struct face_attempt *out)
{
	uint8_t name[KEYS_PSEUDONYM_LEN];
	int error = attempt_name(call, "", bytes_of_text(""), name);

	*out = (struct face_attempt){
		.face = {call->pack, capture->embedding, capture->recognisability},
		.limit = call->purpose->attempts.limit,
		.window_ms = call->purpose->attempts.window_ms};
	if (!error)
		memcpy(&out->owner, name, sizeof(out->owner));
	return error;
}

bool attempts_remain_for_face(const struct service_call *call, const struct probe *capture)
{
	struct face_attempt attempt;

	return !attempt_of_face(call, capture, &attempt) &&
	       (!call->attempts.n ||
		face_counts_remain(call->service->face_counts, &attempt, clock_monotonic_ns()));
}

int attempts_take_face(struct service_call *call, struct probe *capture)
{
	struct attempts *attempts = &call->attempts;
	struct face_attempt attempt;
	int error;

	if (!call->purpose->fresh_captures || !attempts->n || capture->finding)
		return 0;
	error = attempt_of_face(call, capture, &attempt);
	if (error)
		return error;
	error = face_counts_take(call->service->face_counts, &attempt, clock_monotonic_ns(),
				 &attempts->face, &attempts->wait_ms);
	if (attempts->wait_ms)
		probe_refer(capture, BM_EATTEMPTS);
	return error;
}

/* The answer says whether a face looks live, whatever its reason, so an attack must not try for
 * free. */
static bool attempts_hide_attack(const struct service_call *call)
{
	for (const struct probe *probe = call->request.probes; probe; probe = probe->next) {
		if (probe->finding && probe->liveness.result == LIVENESS_ATTACK &&
		    (probe->stale || (liveness_refuses(call, probe) && !probe->report->finding)))
			return true;
	}
	return false;
}

/* A referral is free unless it says that a score or a liveness was too low. */
static bool attempts_is_free(const struct service_call *call, const struct judgement *judged)
{
	if (judged->finding == BM_EUNCERTAIN || judged->finding == BM_EOTHERFITS)
		return false;
	return judged->band ? judged->score >= judged->threshold : !attempts_hide_attack(call);
}

void attempts_decide(struct service_call *call, const struct judgement *judged)
{
	enum attempt_end end = ATTEMPT_STAYS;

	if (judged->decision == BIOMATCH__V1__DECISION__DECISION_MATCH)
		end = ATTEMPT_FORGOTTEN;
	else if (attempts_is_free(call, judged))
		end = ATTEMPT_RETURNED;
	for (size_t i = 0; i < call->attempts.n; i++)
		call->attempts.list[i].end = end;
	/* A match keeps the face's earlier attempts, or an honest photograph would buy new ones. */
	call->attempts.face_returns = end != ATTEMPT_STAYS;
}

void attempts_match(struct service_call *call, const char *gallery, const char *subject)
{
	const struct attempts *attempts = &call->attempts;
	uint8_t name[KEYS_PSEUDONYM_LEN];

	/* Without memory for the name the attempt stays. */
	if (!attempts->n || attempt_name(call, gallery, bytes_of_text(subject), name))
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

void attempts_settle(struct service_call *call)
{
	for (size_t i = 0; i < call->attempts.n; i++)
		attempt_settle(call->service, &call->attempts.list[i]);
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
