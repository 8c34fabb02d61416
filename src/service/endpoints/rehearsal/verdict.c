#include "verdict.h"

#include <inttypes.h>
#include <stdio.h>
#include <sys/param.h>

#include "base/clock.h"
#include "base/parse.h"

#define VERDICT_STATE(name)   BIOMATCH__V1__CASE_STATE__CASE_STATE_##name
#define VERDICT_FINDING(name) BIOMATCH__V1__CASE_FINDING__CASE_FINDING_##name
#define VERDICT_WRITE(name)   BIOMATCH__V1__WRITE_STATE__WRITE_STATE_##name
/*
 * An id continues with one number: the time of the end, then a digit each for state and finding.
 * The case of a write has three more digits in front: its matter, and the end that follows.
 */
#define VERDICT_WRITE_UNIT      UINT64_C(1000000000000000)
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

static struct staged_end verdict_read_end(const char *word)
{
	const int finding =
		verdict_number(&biomatch__v1__case_finding__descriptor, "CASE_FINDING_", word);

	if (finding || !strcmp(word, "DROPPED"))
		return (struct staged_end){VERDICT_STATE(DECIDED), finding};
	return (struct staged_end){.state = verdict_number(&biomatch__v1__case_state__descriptor,
							   "CASE_STATE_", word)};
}

static bool verdict_is_end(struct staged_end end)
{
	return end.finding
		       ? end.state == VERDICT_STATE(DECIDED)
		       : end.state == VERDICT_STATE(EXPIRED) || end.state == VERDICT_STATE(CLOSED);
}

static bool verdict_allows_write(const struct staged_case *staged)
{
	const Biomatch__V1__CaseFinding finding = staged->end.finding;

	if (staged->matter == STAGED_DUPLICATE)
		return finding == VERDICT_FINDING(DIFFERENT) ||
		       finding == VERDICT_FINDING(NEW_DOCUMENT);
	return staged->matter == STAGED_FACE &&
	       (finding == VERDICT_FINDING(SAME) || finding == VERDICT_FINDING(ENROL) ||
		finding == VERDICT_FINDING(FILE_WRONG));
}

static int verdict_write_id(struct service_call *call, const struct staged_case *staged, char **out)
{
	const uint64_t write =
		(staged->matter * 10 + staged->then.state) * 10 + staged->then.finding;
	const uint64_t end =
		((uint64_t)staged->end_ms * 10 + staged->end.state) * 10 + staged->end.finding;

	*out = call_alloc(call, VERDICT_ID_SIZE);
	if (!*out)
		return BM_ENOMEM;
	snprintf(*out, VERDICT_ID_SIZE, VERDICT_PREFIX "%" PRIu64,
		 write * VERDICT_WRITE_UNIT + end);
	return 0;
}

int verdict_make_id(struct service_call *call, const Biomatch__V1__Rehearsal *script,
		    enum staged_matter matter, char **out)
{
	const char *comma = strchrnul(script->verdict, ',');
	const char *first =
		arena_strndup(&call->arena, script->verdict, (size_t)(comma - script->verdict));
	struct staged_case staged = {.matter = matter,
				     .end_ms = clock_wall_ms() + script->delay_ms +
					       script->verdict_after_ms};

	if (!first)
		return BM_ENOMEM;
	staged.end = verdict_read_end(first);
	staged.then = verdict_read_end(*comma ? comma + 1 : "");
	if (!verdict_is_end(staged.end) ||
	    (*comma && !verdict_is_end(staged.then) && strcmp(comma, ",DROPPED") != 0))
		return call_fail(
			call, BM_EINVAL, "rehearsal.verdict",
			"name a CaseFinding without its prefix, as in SAME, or EXPIRED or CLOSED");
	if (*comma && !verdict_allows_write(&staged))
		return call_fail(call, BM_EINVAL, "rehearsal.verdict",
				 "only a finding that allows an enrolment can have a second word");
	return verdict_write_id(call, &staged, out);
}

static bool verdict_read_id(const char *id, struct staged_case *out)
{
	const size_t len = strlen(VERDICT_PREFIX);
	uint64_t number, write;

	if (strncmp(id, VERDICT_PREFIX, len) != 0 || parse_uint(id + len, 0, INT64_MAX, &number))
		return false;
	write = number / VERDICT_WRITE_UNIT;
	*out = (struct staged_case){.matter = (enum staged_matter)(write / 100),
				    .end = {number / 10 % 10, number % 10},
				    .then = {write / 10 % 10, write % 10},
				    .end_ms = (int64_t)(number % VERDICT_WRITE_UNIT / 100)};
	return out->matter <= STAGED_DUPLICATE && verdict_is_end(out->end);
}

/*
 * A duplicate's further case is about the face, and the other way round. It ends at the same time.
 */
static int verdict_make_write(struct service_call *call, struct staged_case *staged)
{
	const struct staged_case further = {
		.matter = staged->matter == STAGED_FACE ? STAGED_DUPLICATE : STAGED_FACE,
		.end = staged->then,
		.end_ms = staged->end_ms};
	Biomatch__V1__CaseWrite *write = call_message(call, &biomatch__v1__case_write__descriptor);

	if (!write)
		return BM_ENOMEM;
	staged->write = write;
	write->kind = BIOMATCH__V1__WRITE_KIND__WRITE_KIND_ENROL;
	write->state = VERDICT_WRITE(DROPPED);
	if (verdict_is_end(further.end)) {
		write->state = VERDICT_WRITE(REFERRED);
		return verdict_write_id(call, &further, &write->next_case_id);
	}
	if (further.end.state) {
		write->cause = (char *)(uintptr_t)bm_error_reason(BM_ENEWER);
	} else if (verdict_allows_write(staged)) {
		write->state = VERDICT_WRITE(APPLIED);
		write->encounter_id = SCRIPT_NAME;
	}
	return 0;
}

static Biomatch__V1__CaseState verdict_state(const struct staged_case *staged, int64_t now_ms)
{
	if (now_ms >= staged->end_ms)
		return staged->end.state;
	return staged->end.finding && now_ms >= staged->end_ms - VERDICT_CLAIMED_MS
		       ? VERDICT_STATE(CLAIMED)
		       : VERDICT_STATE(OPEN);
}

/* Returns the time until the case has a state that ends the call. */
static int64_t verdict_news_in_ms(const struct staged_case *staged, Biomatch__V1__CaseState known)
{
	const int64_t now_ms = clock_wall_ms(), left_ms = staged->end_ms - now_ms;

	if (left_ms <= 0 || (known && known != verdict_state(staged, now_ms)))
		return 0;
	return known == VERDICT_STATE(OPEN) && staged->end.finding ? left_ms - VERDICT_CLAIMED_MS
								   : left_ms;
}

int verdict_await(struct service_call *call, struct staged_case *out, int64_t *due_ns)
{
	const Biomatch__V1__AwaitCaseRequest *request = CALL_REQUEST(call, AwaitCase);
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
	return out->matter ? verdict_make_write(call, out) : 0;
}

void verdict_report(const struct staged_case *staged, Biomatch__V1__AwaitCaseResponse *response)
{
	response->state = verdict_state(staged, clock_wall_ms());
	if (response->state == VERDICT_STATE(DECIDED)) {
		response->finding = staged->end.finding;
		response->write = staged->write;
	}
	response->rehearsed = true;
}
