/*
 * Rehearsal: a purpose whose callers choose the answer. Their requests are checked like real ones.
 * Then the call leaves its route: it gets its entry in the audit log, waits, and is answered.
 *
 * Page: docs/decisions.md#rehearsal
 * Tests: loopback/carried_test e2e/rehearsal_test
 */
#include "base/clock.h"
#include "script.h"
#include "service/core/audit_entry.h"
#include "service/core/ending.h"
#include "service/core/feature.h"
#include "service/core/timers.h"
#include "verdict.h"
#include "watch/metrics/metrics.h"

#define REHEARSAL_MAX_DELAY_MS 60000

static const struct rpc *const rpcs[] = {NULL};

/* In place of the RPC's own state. */
struct rehearsal {
	struct timer timer;
	struct service_call *call;
	int fault;
	struct staged_case awaited; /* all zeros unless the call is AwaitCase */
};

static struct service_call *rehearsal_call(struct writer_job *job)
{
	return (void *)((char *)job - offsetof(struct service_call, job));
}

static void rehearsal_answer(struct timer *timer)
{
	const struct rehearsal *rehearsal = (struct rehearsal *)timer;
	struct service_call *call = rehearsal->call;

	if (rehearsal->awaited.end.state)
		verdict_report(&rehearsal->awaited,
			       WIRE_AS_MUTABLE(AwaitCaseResponse, call->outcome.response));
	call_end(call, rehearsal->fault ? call_fail(call, rehearsal->fault, NULL, "rehearsed") : 0);
}

/* Analyse has no entry, and so no receipt. */
static int rehearsal_record(struct writer_job *job, struct gallery_store *store, struct db_txn *txn)
{
	struct service_call *call = rehearsal_call(job);
	ProtobufCMessage *response = call->outcome.response;
	int error;

	(void)store;
	if (response && !call_field(response, "receipt"))
		call->outcome.response = NULL;
	error = audit_entry_append(call, txn);
	call->outcome.response = response;
	return error;
}

static void rehearsal_recorded(struct writer_job *job, int error)
{
	struct service_call *call = rehearsal_call(job);
	struct rehearsal *rehearsal = call->state;

	call->recorded = true;
	if (error) {
		call_end(call, error);
		return;
	}
	call->outcome.is_rehearsed = true;
	metrics_add(call->service->options.metrics, METRICS_REHEARSALS, &call->purpose->name, 1);
	timers_add(call->service->timers, &rehearsal->timer);
}

static int rehearsal_play(struct rehearsal *rehearsal, const Biomatch__V1__Rehearsal *script)
{
	struct service_call *call = rehearsal->call;

	if (!call->purpose->rehearsal)
		return call_fail(call, BM_EDENIED, "rehearsal",
				 "the purpose decides for real; it has no rehearsal: true");
	if (!script)
		return call_fail(call, BM_EMISSING, "rehearsal",
				 "the purpose is a rehearsal; say which answer you want");
	if (script->delay_ms > REHEARSAL_MAX_DELAY_MS)
		return call_failf(call, BM_EINVAL, "rehearsal.delay_ms", "at most %d",
				  REHEARSAL_MAX_DELAY_MS);
	rehearsal->timer.due_ns = call->client.opened_ns + script->delay_ms * CLOCK_NS_PER_MS;
	return script_play(call, script, &call->outcome.response, &rehearsal->fault);
}

static int rehearsal_await(struct rehearsal *rehearsal)
{
	struct service_call *call = rehearsal->call;
	const int error = verdict_await(call, &rehearsal->awaited, &rehearsal->timer.due_ns);

	if (error)
		return error;
	call->outcome.response = call_message(call, &biomatch__v1__await_case_response__descriptor);
	return call->outcome.response ? 0 : BM_ENOMEM;
}

/* script points to the request's field. It is NULL for AwaitCase, which has no such field. */
static int rehearsal_begin(struct service_call *call, const Biomatch__V1__Rehearsal *const *script)
{
	struct rehearsal *rehearsal = call->state = call_alloc(call, sizeof(*rehearsal));
	int error;

	if (!rehearsal)
		return BM_ENOMEM;
	*rehearsal = (struct rehearsal){.timer.fire = rehearsal_answer, .call = call};
	error = script ? rehearsal_play(rehearsal, *script) : rehearsal_await(rehearsal);
	if (error)
		return error;
	/* Whatever ids the request has, the entry is about nobody. */
	call->request.subject = call->request.encounter = NULL;
	call->request.n_subjects = 0;
	call->outcome.verdict = "REHEARSED";
	call->outcome.reason = rehearsal->fault;
	call->job = (struct writer_job){.apply = rehearsal_record,
					.done = rehearsal_recorded,
					.deadline_ns = CLOCK_FOREVER};
	return audit_entry_make(call);
}

static bool rehearsal_divert(struct service_call *call)
{
	const Biomatch__V1__Rehearsal *const *script =
		call_field(call->request.message, "rehearsal");
	int error;

	/* Policy lets no purpose rehearse another RPC. */
	if (!script && call->rpc->request != &biomatch__v1__await_case_request__descriptor)
		return false;
	if (!(script && *script) && !call->purpose->rehearsal)
		return false;
	error = rehearsal_begin(call, script);
	if (error)
		call_end(call, error);
	else
		call_write(call);
	return true;
}

const struct feature rehearsal_feature = {
	.rpcs = rpcs,
	.call_diverted = rehearsal_divert,
};
