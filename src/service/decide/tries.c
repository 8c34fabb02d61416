#include "tries.h"

#include "attempts.h"
#include "base/clock.h"

/* What becomes of an attempt. */
enum try_end {
	TRY_STAYS,
	TRY_RETURNED, /* it told nothing about the subject */
	TRY_FORGOTTEN /* with all before it: it was the subject */
};

struct
try {
	uint8_t name[KEYS_PSEUDONYM_LEN]; /* that it is counted under */
	enum try_end end;
};

/* Subjects have a gallery; what was brought has none. */
static int try_name(const struct service_call *call, const char *gallery, struct bytes whom,
		    uint8_t out[KEYS_PSEUDONYM_LEN])
{
	const struct bytes parts[] = {bytes_of_text(call->client.uri),
				      bytes_of_text(call->purpose->name), bytes_of_text(gallery),
				      whom};

	return keys_pseudonym(call->service->options.keys, KEYS_SUBJECT, parts, 4, out);
}

static int try_take(struct service_call *call, const char *gallery, struct bytes whom)
{
	struct tries *tries = &call->tries;
	const struct policy_purpose *purpose = call->purpose;
	struct try *taken;
	int error;

	if (!policy_limits_attempts(purpose, call->rpc->operation) || tries->wait_ms)
		return 0;
	if (!tries->list)
		tries->list = call_alloc(call, TRIES_MAX * sizeof(*tries->list));
	if (!tries->list)
		return BM_ENOMEM;
	if (tries->n == TRIES_MAX)
		return BM_EINVAL;
	taken = &tries->list[tries->n];
	error = try_name(call, gallery, whom, taken->name);
	if (error)
		return error;
	tries->wait_ms =
		attempts_take(call->service->attempts, taken->name, purpose->attempts.limit,
			      purpose->attempts.window_ms, clock_monotonic_ns());
	tries->n += !tries->wait_ms;
	return 0;
}

int tries_take_subject(struct service_call *call, const char *gallery, const char *subject)
{
	return try_take(call, gallery, bytes_of_text(subject));
}

int tries_take_input(struct service_call *call, struct bytes data)
{
	return try_take(call, "", data);
}

void tries_decide(struct service_call *call, Biomatch__V1__Decision decision, int finding)
{
	enum try_end end = TRY_STAYS;

	if (decision == BIOMATCH__V1__DECISION__DECISION_MATCH)
		end = TRY_FORGOTTEN;
	else if (finding && finding != BM_EATTACK && finding != BM_EUNCERTAIN)
		end = TRY_RETURNED;
	for (size_t i = 0; i < call->tries.n; i++)
		call->tries.list[i].end = end;
}

void tries_match(struct service_call *call, const char *gallery, const char *subject)
{
	const struct tries *tries = &call->tries;
	uint8_t name[KEYS_PSEUDONYM_LEN];

	/* Without memory for the name the attempt stays. */
	if (!tries->n || try_name(call, gallery, bytes_of_text(subject), name))
		return;
	for (size_t i = 0; i < tries->n; i++) {
		if (!memcmp(tries->list[i].name, name, sizeof(name)))
			tries->list[i].end = TRY_FORGOTTEN;
	}
}

static void try_settle(struct service *service, const struct try *try)
{
	struct attempts *attempts = service->attempts;
	struct writer *writer = service->options.writer;
	int64_t ends_ns;

	switch (try->end) {
	case TRY_FORGOTTEN:
		if (attempts_clear(attempts, try->name))
			writer_share_attempt(writer, try->name, 0, true);
		break;
	case TRY_RETURNED:
		attempts_return(attempts, try->name);
		break;
	case TRY_STAYS:
		ends_ns = attempts_keep(attempts, try->name);
		if (ends_ns)
			writer_share_attempt(writer, try->name,
					     clock_wall_ms() + (ends_ns - clock_monotonic_ns()) /
								       CLOCK_NS_PER_MS,
					     false);
		break;
	}
}

void tries_settle(struct service_call *call)
{
	for (size_t i = 0; i < call->tries.n; i++)
		try_settle(call->service, &call->tries.list[i]);
}

void tries_return(struct service_call *call)
{
	for (size_t i = 0; i < call->tries.n; i++)
		attempts_return(call->service->attempts, call->tries.list[i].name);
	call->tries = (struct tries){0};
}

void tries_count_shared(void *attempts, const uint8_t name[KEYS_PSEUDONYM_LEN], uint64_t n,
			int64_t ends_ms)
{
	int64_t now = clock_monotonic_ns();

	attempts_set_shared(attempts, name, n < UINT16_MAX ? (unsigned)n : UINT16_MAX,
			    now + (ends_ms - clock_wall_ms()) * CLOCK_NS_PER_MS, now);
}
