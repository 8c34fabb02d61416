#include "verdict.h"

#include <inttypes.h>
#include <stdio.h>
#include <sys/param.h>

#include "base/clock.h"
#include "base/parse.h"

#define VERDICT_STATE(name) BIOMATCH__V1__CASE_STATE__CASE_STATE_##name
/* An id continues with one number: the time of the end, then a digit each for state and finding. */
#define VERDICT_PREFIX          "rehearsal-"
#define VERDICT_ID_SIZE         32
#define VERDICT_CLAIMED_MS      2000
#define VERDICT_DEFAULT_WAIT_MS 20000
#define VERDICT_LONGEST_WAIT_MS 60000

/* Returns the number of an enum's value, or 0 if it has no such name. */
static int verdict_number(const ProtobufCEnumDescriptor *type, const char *prefix, const char *word)
{
	const ProtobufCEnumValue *value;
	char name[64];

	snprintf(name, sizeof(name), "%s%s", prefix, word);
	value = protobuf_c_enum_descriptor_get_value_by_name(type, name);
	return value ? value->value : 0;
}

static bool verdict_is_end(int state, int finding)
{
	return finding ? state == VERDICT_STATE(DECIDED)
		       : state == VERDICT_STATE(EXPIRED) || state == VERDICT_STATE(CLOSED);
}

int verdict_make_id(struct service_call *call, const Biomatch__V1__Rehearsal *script, char **out)
{
	const int finding = verdict_number(&biomatch__v1__case_finding__descriptor, "CASE_FINDING_",
					   script->verdict);
	const int state = finding ? VERDICT_STATE(DECIDED)
				  : verdict_number(&biomatch__v1__case_state__descriptor,
						   "CASE_STATE_", script->verdict);
	const int64_t end_ms = clock_wall_ms() + script->delay_ms + script->verdict_after_ms;

	if (!verdict_is_end(state, finding))
		return call_fail(
			call, BM_EINVAL, "rehearsal.verdict",
			"name a CaseFinding without its prefix, as in SAME, or EXPIRED or CLOSED");
	*out = call_alloc(call, VERDICT_ID_SIZE);
	if (!*out)
		return BM_ENOMEM;
	snprintf(*out, VERDICT_ID_SIZE, VERDICT_PREFIX "%" PRId64,
		 (end_ms * 10 + state) * 10 + finding);
	return 0;
}

static bool verdict_read_id(const char *id, struct staged_case *out)
{
	const size_t len = strlen(VERDICT_PREFIX);
	uint64_t number;

	if (strncmp(id, VERDICT_PREFIX, len) != 0 || parse_uint(id + len, 0, INT64_MAX, &number))
		return false;
	*out = (struct staged_case){number / 10 % 10, number % 10, (int64_t)(number / 100)};
	return verdict_is_end(out->state, out->finding);
}

static Biomatch__V1__CaseState verdict_state(const struct staged_case *staged, int64_t now_ms)
{
	if (now_ms >= staged->end_ms)
		return staged->state;
	return staged->finding && now_ms >= staged->end_ms - VERDICT_CLAIMED_MS
		       ? VERDICT_STATE(CLAIMED)
		       : VERDICT_STATE(OPEN);
}

/* Returns the time until the case has a state that ends the call. */
static int64_t verdict_news_in_ms(const struct staged_case *staged, Biomatch__V1__CaseState known)
{
	const int64_t now_ms = clock_wall_ms(), left_ms = staged->end_ms - now_ms;

	if (left_ms <= 0 || (known && known != verdict_state(staged, now_ms)))
		return 0;
	return known == VERDICT_STATE(OPEN) && staged->finding ? left_ms - VERDICT_CLAIMED_MS
							       : left_ms;
}

int verdict_await(struct service_call *call, struct staged_case *out, int64_t *due_ns)
{
	const Biomatch__V1__AwaitCaseRequest *request = (const void *)call->request.message;
	int64_t wait_ms = request->wait_ms ? MIN(request->wait_ms, VERDICT_LONGEST_WAIT_MS)
					   : VERDICT_DEFAULT_WAIT_MS;
	int64_t news_ms, now_ns;

	if (!verdict_read_id(request->case_id, out))
		return call_fail(call, BM_ECASE, "case_id", NULL);
	news_ms = verdict_news_in_ms(out, request->known_state);
	wait_ms = MIN(wait_ms, news_ms);
	now_ns = clock_monotonic_ns();
	*due_ns = now_ns +
		  MIN(wait_ms * CLOCK_NS_PER_MS, (call->client.deadline_ns - now_ns) / 4 * 3);
	return 0;
}

void verdict_report(const struct staged_case *staged, Biomatch__V1__AwaitCaseResponse *response)
{
	response->state = verdict_state(staged, clock_wall_ms());
	if (response->state == VERDICT_STATE(DECIDED))
		response->finding = staged->finding;
	response->rehearsed = true;
}
