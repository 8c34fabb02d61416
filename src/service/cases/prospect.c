#include "prospect.h"

#include "base/clock.h"
#include "service/matching/decide/dead_ends.h"
#include "service/matching/standing/referrals.h"

bool prospect_may_open_gate(const Biomatch__V1__Case *message)
{
	return case_is_of_gate(message) && !dead_ends_only_clears(message) && !message->overtaken &&
	       !message->closed_at &&
	       (case_ms(message->decided_at) ?: clock_wall_ms()) <= case_ms(message->decide_by);
}

/* A verdict is for the gate of the latest capture, and only while that face is in the gate. */
Biomatch__V1__CaseState prospect_state(const struct service_call *call,
				       const Biomatch__V1__Case *message)
{
	if (message->closed_at)
		return CASE_STATE(CLOSED);
	if (strcmp(message->endpoint, call->client.uri) != 0 ||
	    (message->overtaken && message->finding == FINDING(SAME)))
		return CASE_STATE(EXPIRED);
	/* Somebody else may be at the endpoint by the time of a late verdict. */
	if (!message->write && case_ms(message->decided_at) > case_ms(message->decide_by))
		return CASE_STATE(EXPIRED);
	return case_state(message, clock_wall_ms());
}

/* A verdict cannot complete a call that has compared nothing, or whose write was not kept. */
static bool prospect_only_clears(const Biomatch__V1__Case *message)
{
	return message->write_not_kept || dead_ends_only_clears(message);
}

struct step_facts prospect_of_verdict(const Biomatch__V1__Case *message)
{
	if (message->write)
		return (struct step_facts){.has_passed =
						   message->write->state == WRITE_STATE(APPLIED)};
	if (prospect_only_clears(message))
		return (struct step_facts){.is_cleared = case_allows(message)};
	return (struct step_facts){.has_passed =
					   message->finding == FINDING(SAME) &&
					   (case_is_of_gate(message) || message->is_application)};
}

bool prospect_passes(const Biomatch__V1__Case *message)
{
	const int64_t at_ms = message->decided_at ? case_ms(message->decided_at) : clock_wall_ms();

	return !message->write && prospect_of_verdict(message).has_passed && !message->overtaken &&
	       at_ms <= case_ms(message->decide_by);
}

/* No verdict gives a barred id its first face, except the review that ends the bar. */
int prospect_of_write(struct service_call *call, struct db_txn *txn,
		      const Biomatch__V1__Case *message, bool *can_help)
{
	struct referrals_walk walk =
		referrals_barring(call, txn, message->gallery, message->subject_id);

	while (message->write->kind == WRITE_KIND(ENROL) && referrals_next(&walk)) {
		if (!referrals_is_of_case(&walk, message->case_id))
			return gallery_is_enrolled(call->service->options.store, txn,
						   message->gallery, message->subject_id, can_help);
	}
	return walk.error;
}

int prospect_weigh(struct service_call *call, struct db_txn *txn, Biomatch__V1__Case *message,
		   struct step_facts *out)
{
	const Biomatch__V1__CaseState state = prospect_state(call, message);
	int error = 0;

	*out = state == CASE_STATE(DECIDED) ? prospect_of_verdict(message)
					    : (struct step_facts){.has_case = case_waits(state)};
	if (out->has_case && message->write) {
		error = prospect_of_write(call, txn, message, &out->has_case);
	} else if (out->has_case && !prospect_only_clears(message)) {
		/* Only SAME opens a gate, and that finding needs somebody on file. */
		error = case_find_file(call->service, txn, message);
		out->has_case = !message->overtaken && !message->nobody_on_file;
	}
	return error == BM_ECORRUPT ? txn->error : error;
}

static bool prospect_is_of_purpose(const void *purpose, const Biomatch__V1__Case *message)
{
	return !strcmp(message->opened_for, purpose);
}

/* A repeated request may name a decided case, whose verdict the endpoint has yet to fetch. */
int prospect_note(struct service_call *call, struct db_txn *txn, int refusal)
{
	struct step_facts facts = {0};
	Biomatch__V1__Case *message;
	int error;

	if (refusal || !call->request.probes || !call->outcome.case_id ||
	    call->outcome.is_rehearsed)
		return 0;
	error = case_read_if(call, txn, call->outcome.case_id, prospect_is_of_purpose,
			     call->request.purpose, &message);
	if (!error && message)
		error = prospect_weigh(call, txn, message, &facts);
	call->outcome.case_cannot_help = !facts.has_case && !facts.has_passed && !facts.is_cleared;
	return error;
}
