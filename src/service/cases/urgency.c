#include "urgency.h"

/* Without `within`, nothing says when the person leaves. They count as present for this time. */
#define URGENCY_PRESENT_MS (INT64_C(3600) * 1000)

/* `within` is `keep` by default. Of all writes, only an enrolment tells somebody to wait. */
static bool urgency_is_unstated(const struct policy *policy, const Biomatch__V1__Case *message)
{
	const struct policy_purpose *purpose = policy_find(policy, message->opened_for);

	return purpose && purpose->priority != BATCH_BULK &&
	       case_ms(message->decide_by) == case_id_ms(message->case_id) &&
	       (!message->write || message->write->kind == WRITE_KIND(ENROL));
}

bool urgency_is_office_work(const struct policy *policy, const Biomatch__V1__Case *message)
{
	const struct policy_purpose *purpose = policy_find(policy, message->opened_for);
	const int64_t by_ms = case_ms(message->decide_by);

	if (purpose && purpose->priority == BATCH_BULK)
		return true;
	return by_ms - case_queued_ms(message) > URGENCY_OFFICE_MS &&
	       by_ms != case_id_ms(message->case_id);
}

struct urgency urgency_of(const struct policy *policy, const Biomatch__V1__Case *message,
			  int64_t now_ms)
{
	const int64_t queued_ms = case_queued_ms(message), by_ms = case_ms(message->decide_by);
	const int64_t kept_ms = case_id_ms(message->case_id),
		      gone_ms = queued_ms + URGENCY_PRESENT_MS;
	const bool is_there = !message->passed_at && !message->overtaken;

	if (!case_is_queued(message, now_ms))
		return (struct urgency){0};
	if (message->is_pair)
		return (struct urgency){by_ms + URGENCY_PAIR_MS, by_ms + URGENCY_PAIR_MS, false};
	if (now_ms >= by_ms)
		return (struct urgency){kept_ms, kept_ms, false};
	if (by_ms - queued_ms <= URGENCY_OFFICE_MS)
		return (struct urgency){by_ms, by_ms, is_there};
	if (now_ms < gone_ms && urgency_is_unstated(policy, message))
		return (struct urgency){queued_ms + URGENCY_DUE_MS, gone_ms, is_there};
	return (struct urgency){by_ms, by_ms, false};
}
