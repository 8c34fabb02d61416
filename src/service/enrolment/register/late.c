#include "late.h"

#include <stdlib.h>

#include "biomatch/v1/enrolment_service.pb-c.h"
#include "service/audit/admin/health.h"
#include "service/core/ending.h"
#include "service/enrolment/admission/admission.h"
#include "service/matching/decide/hint.h"
#include "service/matching/standing/attempts.h"
#include "service/matching/standing/same_request.h"
#include "unstored.h"

/* Counters repeat a kept request after this time. */
#define LATE_AGE_MS 60000
/* A counter may state the time of capture in whole seconds. */
#define LATE_SLACK_MS 1000

struct late {
	struct unstored *answers;
	int64_t started_ns;
	_Atomic int64_t away_ns; /* when the daemon was last cut off, or else started */
};

int late_open(struct service *service)
{
	struct late *late = service->late = calloc(1, sizeof(*late));

	if (!late)
		return BM_ENOMEM;
	late->started_ns = clock_monotonic_ns();
	atomic_init(&late->away_ns, late->started_ns);
	return unstored_open(&late->answers);
}

void late_tick(struct service *service)
{
	if (writer_contact(service->options.writer).is_cut_off)
		atomic_store(&service->late->away_ns, clock_monotonic_ns());
}

void late_close(struct service *service)
{
	if (service->late)
		unstored_close(service->late->answers);
	free(service->late);
}

/* Returns whether a prepared call is an Enrol that its counter can send again. */
static bool late_applies(const struct service_call *call)
{
	return call->rpc->request == &biomatch__v1__enrol_request__descriptor && !call->stream &&
	       call->admission && CALL_REQUEST(call, Enrol)->can_resend &&
	       !call->purpose->rehearsal;
}

/* One digest covers the request id, and the other all other fields. Both cover the endpoint. */
static struct unstored_key late_make_key(const struct service_call *call)
{
	struct unstored_key key;

	for (size_t i = 0; i < sizeof(key.words) / sizeof(*key.words); i++)
		key.words[i] = bytes_get_be64(call->attempts.request + i * sizeof(*key.words)) ^
			       bytes_get_be64(call->job.id.request + i * sizeof(*key.words));
	return key;
}

/*
 * Another daemon may have given the first answer, or this one before its restart. Then only the
 * time of capture shows that the traveller has left.
 */
static bool late_is_old(const struct service_call *call, int64_t now_ns)
{
	const struct late *late = call->service->late;
	const int64_t since_ns = call->stays_local ? late->started_ns : atomic_load(&late->away_ns);
	const int64_t age_ms = call->admission->probe->age_ms;

	return age_ms >= LATE_AGE_MS ||
	       age_ms > (now_ns - since_ns) / CLOCK_NS_PER_MS + LATE_SLACK_MS;
}

static struct unstored_answer late_shorten_answer(const Biomatch__V1__EnrolResponse *from)
{
	const Biomatch__V1__NextStep *next = from->next;
	struct unstored_answer out = {
		.receipt.sequence = from->receipt->sequence,
		.reason = (uint8_t)from->reason,
		.hint = from->hint ? (uint8_t)from->hint->kind : 0,
		.next = {(uint8_t)next->step, next->hint ? (uint8_t)next->hint->kind : 0,
			 (uint8_t)next->attempts_left},
		.comparison = compare_summarise(from->comparison),
	};

	memcpy(out.receipt.hash, from->receipt->hash.data, sizeof(out.receipt.hash));
	if (from->document) {
		out.document.result = (uint8_t)from->document->result;
		out.document.finding = (uint8_t)from->document->finding;
	}
	return out;
}

static int late_restore_step(struct service_call *call, const struct unstored_answer *from,
			     Biomatch__V1__EnrolResponse *out)
{
	Biomatch__V1__NextStep *next = call_message(call, &biomatch__v1__next_step__descriptor);

	if (!next || (from->hint && !(out->hint = hint_make(call, from->hint))) ||
	    (from->next.hint && !(next->hint = hint_make(call, from->next.hint))))
		return BM_ENOMEM;
	next->step = from->next.step;
	next->attempts_left = from->next.attempts_left;
	if (next->hint)
		next->text = next->hint->texts[0]->text;
	out->next = next;
	return 0;
}

/* The call gets only the packed reply, so that no feature counts it as a decision. */
static int late_repeat_answer(struct service_call *call, struct unstored_answer *from)
{
	Biomatch__V1__EnrolResponse out = BIOMATCH__V1__ENROL_RESPONSE__INIT;
	Biomatch__V1__CompareResponse comparison = compare_repeat(from->comparison);
	Biomatch__V1__DocumentVerdict document = BIOMATCH__V1__DOCUMENT_VERDICT__INIT;
	Biomatch__V1__Receipt receipt = BIOMATCH__V1__RECEIPT__INIT;

	document.result = from->document.result;
	document.finding = from->document.finding;
	document.authentic =
		document.result == BIOMATCH__V1__DOCUMENT_RESULT__DOCUMENT_RESULT_AUTHENTIC;
	receipt.sequence = from->receipt.sequence;
	receipt.hash = (ProtobufCBinaryData){sizeof(from->receipt.hash), from->receipt.hash};
	out.outcome = BIOMATCH__V1__ENROL_OUTCOME__ENROL_OUTCOME_REFER;
	out.not_stored = true;
	out.reason = from->reason;
	out.comparison = &comparison;
	out.document = document.result ? &document : NULL;
	out.receipt = &receipt;
	call->job.repeated = true;
	return late_restore_step(call, from, &out)
		       ?: wire_pack(&out.base, &call->reply, &call->reply_len);
}

static bool late_end_call(struct service_call *call, int error)
{
	attempts_return(call);
	call_end(call, error);
	return true;
}

bool late_divert(struct service_call *call)
{
	struct service *service = call->service;
	struct unstored_answer answer;
	int64_t now_ns;
	bool is_known;
	int error;

	if (!late_applies(call))
		return false;
	error = same_request_digest(call);
	if (error)
		return late_end_call(call, error);
	now_ns = clock_monotonic_ns();
	is_known = unstored_find(service->late->answers, late_make_key(call), now_ns, &answer);
	call->is_late = is_known || late_is_old(call, now_ns);
	if (call->is_late)
		call->item.priority = BATCH_BULK;
	/* After a long outage, a node first copies its audit log, and still cannot store. */
	if (is_known && (call->stays_local || !health_changes_served(service)))
		return late_end_call(call, late_repeat_answer(call, &answer));
	return false;
}

void late_note_answer(struct service_call *call, int error)
{
	struct unstored *answers = call->service->late->answers;
	struct unstored_answer answer;

	/* A call that late_divert has ended has no digest any more. */
	if (error || !call->attempts.request || !late_applies(call))
		return;
	if (!call->stays_local || call->job.repeated) {
		unstored_forget(answers, late_make_key(call), clock_monotonic_ns());
		return;
	}
	answer = late_shorten_answer(WIRE_AS(EnrolResponse, call->outcome.response));
	/* Two tries of one request may have been under way together. */
	if (!unstored_add(answers, late_make_key(call), &answer, clock_monotonic_ns()))
		call->is_late = true;
}
