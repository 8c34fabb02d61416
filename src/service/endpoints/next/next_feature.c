/*
 * The next step: every answer to a gate, kiosk or counter says what to do now. It is added just
 * before the response is packed, since only then is it known whether a case has been stored.
 *
 * Page: docs/decisions.md#the-next-step
 * Tests: unit/service/step_test e2e/next_step_test
 */
#include <sys/param.h>

#include "answer.h"
#include "service/cases/cases.h"
#include "service/cases/waits.h"
#include "service/core/feature.h"
#include "service/endpoints/travellers/travellers.h"
#include "service/endpoints/travellers/tries.h"
#include "service/matching/decide/hint.h"
#include "service/matching/standing/attempts.h"

static int next_make(struct service_call *call, const struct step_facts *facts, char *case_id,
		     Biomatch__V1__NextStep **out)
{
	const struct step_choice choice = step_decide(facts);
	Biomatch__V1__NextStep *next = call_message(call, &biomatch__v1__next_step__descriptor);

	if (!next)
		return BM_ENOMEM;
	*out = next;
	next->step = choice.step;
	next->attempts_left = choice.attempts_left;
	if (choice.step == NEXT_STEP(WAIT_FOR_CASE))
		next->case_id = case_id;
	if (call->outcome.is_rehearsed)
		next->rehearsed_step = choice.step;
	if (next->rehearsed_step == NEXT_STEP(GO_ON))
		next->step = NEXT_STEP(CALL_OFFICER);
	else if (!choice.hint)
		return 0;
	next->hint = hint_make(call, choice.hint ?: HINT(SEE_OFFICER));
	if (!next->hint)
		return BM_ENOMEM;
	next->text = next->hint->texts[0]->text;
	return 0;
}

/*
 * If the case has a write, only the write counts: SAME clears an applicant, but confirms a
 * duplicate.
 */
static int next_after_wait(struct service_call *call, Biomatch__V1__AwaitCaseResponse *response)
{
	const Biomatch__V1__CaseWrite *write = response->write;
	struct step_facts facts = {0};

	if (write) {
		facts.has_passed = write->state == BIOMATCH__V1__WRITE_STATE__WRITE_STATE_APPLIED;
		facts.has_case = write->state == BIOMATCH__V1__WRITE_STATE__WRITE_STATE_REFERRED &&
				 *write->next_case_id;
		return next_make(call, &facts, write->next_case_id, &response->next);
	}
	if (response->rehearsed)
		facts = (struct step_facts){.has_passed = response->finding == FINDING(SAME),
					    .has_case = case_waits(response->state)};
	else
		facts = waits_verdict(call);
	return next_make(call, &facts, (char *)(uintptr_t)call->request.case_id, &response->next);
}

static int next_number_try(const struct service_call *call, unsigned *out)
{
	return travellers_number_try(call, false, out);
}

/* A gate's case has the captures that other daemons have answered, too. */
static int next_add_counts(const struct service_call *call, struct step_facts *facts)
{
	const Biomatch__V1__Rehearsal *script = tries_script(call);
	const int error =
		travellers_number_try(call, facts->hint == HINT(OTHER_PHOTOGRAPH), &facts->tries);

	if (error)
		return error;
	facts->tries = MAX(facts->tries, call->outcome.case_tries);
	facts->attempts_left = attempts_left(call);
	if (script && (facts->has_case || script->hint == HINT(SEE_OFFICER)))
		facts->attempts_left = 0;
	return 0;
}

/* Nobody stands at a camera in bulk work, and a rehearsal gets the hint that it has asked for. */
static bool next_keeps_hints(const struct service_call *call)
{
	const Biomatch__V1__Rehearsal *script = tries_script(call);

	return script ? script->hint != 0
		      : call->purpose->priority == BATCH_BULK || (call->stream && call->admission);
}

/* A program that reads only the answer's own hint must not do the opposite of the step. */
static int next_align_hints(struct service_call *call, const struct answer *answer)
{
	const Biomatch__V1__Step step = (*answer->next)->rehearsed_step ?: (*answer->next)->step;
	const bool goes_on = step == NEXT_STEP(GO_ON);

	if (step == NEXT_STEP(CAPTURE_AGAIN) || next_keeps_hints(call))
		return 0;
	for (size_t i = 0; i < sizeof(answer->hints) / sizeof(*answer->hints); i++) {
		Biomatch__V1__Hint **hint = answer->hints[i];

		if (!hint || !*hint || goes_on != ((*hint)->kind == HINT(SEE_OFFICER)))
			continue;
		*hint = hint_make(call, goes_on ? HINT(READY) : HINT(SEE_OFFICER));
		if (!*hint)
			return BM_ENOMEM;
	}
	return 0;
}

static int next_respond(struct service_call *call)
{
	ProtobufCMessage *response = call->outcome.response;
	struct answer answer;
	int error;

	if (response->descriptor == &biomatch__v1__await_case_response__descriptor)
		return next_after_wait(call, WIRE_AS_MUTABLE(AwaitCaseResponse, response));
	if (!answer_read(call, &answer))
		return 0;
	error = answer.facts.has_passed ? 0 : next_add_counts(call, &answer.facts);
	if (!error)
		error = next_make(call, &answer.facts, answer.case_id, answer.next);
	return error ?: next_align_hints(call, &answer);
}

const struct feature next_feature = {
	.rpcs = (const struct rpc *const[]){NULL},
	.call_number_try = next_number_try,
	.call_responds = next_respond,
};
