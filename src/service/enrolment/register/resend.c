#include "resend.h"

#include "base/clock.h"
#include "biomatch/v1/enrolment_service.pb-c.h"
#include "service/enrolment/admission/admission.h"
#include "service/matching/decide/recent.h"
#include "service/matching/standing/standing.h"

bool resend_applies(const struct service_call *call)
{
	const Biomatch__V1__EnrolRequest *request = CALL_REQUEST(call, Enrol);

	return request->can_resend && call->contact.is_cut_off && !call->stream;
}

static uint64_t resend_key(const struct service_call *call, const void *name, size_t len)
{
	const uint64_t parts[] = {(uint64_t)call->contact.at_ns, bytes_checksum(name, len)};

	return bytes_checksum(parts, sizeof(parts));
}

/*
 * Another daemon may be able to store, and a client looks for one after a refusal. If the refused
 * request comes back, the endpoint has found none. It is then refused no more in this outage.
 */
static bool resend_has_no_choice(const struct service_call *call)
{
	const uint64_t endpoint = resend_key(call, call->client.uri, strlen(call->client.uri));
	const uint64_t request =
		resend_key(call, call->job.id.request, sizeof(call->job.id.request));
	struct recent *recent = call->service->recent;

	if (!recent_find(recent, endpoint).times &&
	    recent_add(recent, request, 0, clock_monotonic_ns()).times == 1)
		return false;
	recent_add(recent, endpoint, 0, clock_monotonic_ns());
	return true;
}

int resend_prepare(struct service_call *call)
{
	const Biomatch__V1__EnrolRequest *request = CALL_REQUEST(call, Enrol);

	/* Without its time, a late capture would count as stale, or replace a newer one. */
	if (request->can_resend && (!request->document || !*request->request_id ||
				    !request->encounter || !request->encounter->captured_at))
		return call_fail(
			call, BM_EINVAL, "can_resend",
			"it needs document, request_id and encounter.captured_at; set them");
	if (!call->stays_local || resend_has_no_choice(call))
		return 0;
	return call_may_change(call) ?: BM_ELOG;
}

void resend_forgo_case(struct outcome *outcome)
{
	if (!outcome->change)
		return;
	if (outcome->change->forgo)
		outcome->change->forgo(outcome->change);
	outcome->change = NULL;
	outcome->case_id = NULL;
}

int resend_apply(struct service_call *call, struct db_txn *txn, int finding)
{
	struct admission *write = call->admission;

	/* The writer has found no earlier answer. This one must not block the later write. */
	call->job.has_request = false;
	write->result.case_id = (char *)(uintptr_t) "";
	if (!finding)
		finding = standing_check(call, txn, write->gallery, write->subject, 0);
	call->outcome.verdict = "NOT_STORED";
	call->outcome.reason = finding;
	return finding;
}
