/* Who has a case: ClaimCase, NextCase, RenewClaim and ReleaseCase. */
#include "base/clock.h"
#include "casework.h"
#include "offer.h"
#include "outlook.h"
#include "queue.h"
#include "service/core/officer.h"
#include "service/core/times.h"

#define CLAIMING_MAX_S 900

static uint32_t claiming_seconds(const struct service_call *call)
{
	const uint32_t *asked = call_field(call->request.message, "claim_seconds");

	return *asked ? *asked : CLAIMING_MAX_S;
}

static int claiming_check_seconds(struct service_call *call)
{
	if (claiming_seconds(call) > CLAIMING_MAX_S)
		return call_failf(call, BM_EINVAL, "claim_seconds", "at most %d", CLAIMING_MAX_S);
	return 0;
}

static int claiming_prepare(struct service_call *call)
{
	const int error = case_prepare(call);

	return error ? error : claiming_check_seconds(call);
}

static int claiming_extend(struct service_call *call, struct db_txn *txn,
			   Biomatch__V1__Case *message)
{
	message->claimed_until =
		time_to_wire(call, clock_wall_ms() + INT64_C(1000) * claiming_seconds(call));
	return message->claimed_until ? case_store(call, txn, message) : BM_ENOMEM;
}

static int claiming_take(struct service_call *call, struct db_txn *txn, Biomatch__V1__Case *message)
{
	const Biomatch__V1__CaseOpinion *officer = case_new_opinion(call);

	if (!officer)
		return BM_ENOMEM;
	case_set_officer(message, officer);
	message->changed = false;
	return offer_make(call, txn, message) ?: claiming_extend(call, txn, message);
}

/* Only a senior ends the claim of another officer. */
static int claiming_check_ending(struct service_call *call, const Biomatch__V1__Case *message)
{
	if (message->state != CASE_STATE(CLAIMED) ||
	    officer_is(call, message->officer, message->officer_key))
		return 0;
	return case_check_senior(call, message->rank);
}

static int claim_case_for_review(struct service_call *call, struct db_txn *txn,
				 Biomatch__V1__Case *message)
{
	const int error = case_check_review(call, txn, message);

	if (error)
		return error;
	/* An early release stored no revision, and a review that states 0 is not checked. */
	if (!message->revision)
		message->revision = 1;
	message->reviewer = case_new_opinion(call);
	return message->reviewer ? case_store(call, txn, message) : BM_ENOMEM;
}

static int claim_case(struct service_call *call, struct db_txn *txn, struct outcome *outcome)
{
	const Biomatch__V1__ClaimCaseRequest *request = CALL_REQUEST(call, ClaimCase);
	Biomatch__V1__ClaimCaseResponse *out =
		call_message(call, &biomatch__v1__claim_case_response__descriptor);
	int error = out ? case_find_in(call, txn, &out->claimed) : BM_ENOMEM;

	if (error)
		return error;
	outcome->response = &out->base;
	if (request->review)
		return claim_case_for_review(call, txn, out->claimed)
			       ?: outlook_list(call, txn, out->claimed, &out->outlooks,
					       &out->n_outlooks);
	error = case_check_work(call, txn, out->claimed);
	if (error == BM_ECASECLAIMED && request->take_over)
		error = claiming_check_ending(call, out->claimed);
	if (!error)
		error = claiming_take(call, txn, out->claimed);
	return error ?: outlook_list(call, txn, out->claimed, &out->outlooks, &out->n_outlooks);
}

const struct rpc claim_case_rpc = {
	RPC_OF(CaseService, ClaimCase),
	.operation = POLICY_CASES,
	.officer = OFFICER_NEEDED,
	.audit = true,
	.shared = true,
	.prepare = claiming_prepare,
	.read = case_find_first,
	.apply = claim_case,
};

static int renew_claim(struct service_call *call, struct db_txn *txn, struct outcome *outcome)
{
	Biomatch__V1__RenewClaimResponse *out =
		call_message(call, &biomatch__v1__renew_claim_response__descriptor);
	Biomatch__V1__Case *message;
	int error = out ? case_find_in(call, txn, &message) : BM_ENOMEM;

	if (!error)
		error = case_check_work(call, txn, message);
	if (!error)
		error = case_is_mine(call, message) ? claiming_extend(call, txn, message)
						    : BM_ECASEOPEN;
	if (error)
		return error;
	out->claimed_until = message->claimed_until;
	out->changed = message->changed;
	out->overtaken = message->overtaken;
	outcome->response = &out->base;
	outcome->is_unlogged = true;
	return 0;
}

const struct rpc renew_claim_rpc = {
	RPC_OF(CaseService, RenewClaim),
	.operation = POLICY_CASES,
	.officer = OFFICER_NEEDED,
	.audit = true,
	.shared = true,
	.prepare = claiming_prepare,
	.read = case_find_first,
	.apply = renew_claim,
};

static int release_case(struct service_call *call, struct db_txn *txn, struct outcome *outcome)
{
	Biomatch__V1__ReleaseCaseResponse *out =
		call_message(call, &biomatch__v1__release_case_response__descriptor);
	int error = out ? case_find_in(call, txn, &out->released) : BM_ENOMEM;

	if (!error)
		error = case_check_waiting(call, out->released);
	if (!error)
		error = claiming_check_ending(call, out->released);
	if (error)
		return error;
	outcome->response = &out->base;
	case_end_claim(out->released);
	return case_store(call, txn, out->released);
}

const struct rpc release_case_rpc = {
	RPC_OF(CaseService, ReleaseCase),
	.operation = POLICY_CASES,
	.officer = OFFICER_NEEDED,
	.audit = true,
	.shared = true,
	.prepare = case_prepare,
	.read = case_find_first,
	.apply = release_case,
};

static int next_case_prepare(struct service_call *call)
{
	const Biomatch__V1__NextCaseRequest *request = CALL_REQUEST(call, NextCase);
	struct queue_filter *filter = call->state;
	int error = officer_check_named(call);

	if (!error)
		error = call_allow(call, request->purpose, NULL);
	*filter = (struct queue_filter){.purpose = call->purpose,
					.gallery = "",
					.sites = request->sites,
					.n_sites = request->n_sites,
					.opened_for = request->opened_for,
					.n_opened_for = request->n_opened_for,
					.only_unclaimed = true};
	if (!error)
		error = queue_check_filter(call, filter);
	if (!error && request->n_skip > QUEUE_FILTER_MAX)
		error = call_failf(call, BM_EINVAL, "skip", "at most %d", QUEUE_FILTER_MAX);
	if (!error)
		error = claiming_check_seconds(call);
	return error ? error : call_check_request_id(call, request->request_id);
}

static bool next_case_suits(const void *ctx, const Biomatch__V1__Case *message)
{
	const struct service_call *call = ctx;
	const Biomatch__V1__NextCaseRequest *request = CALL_REQUEST(call, NextCase);
	const Biomatch__V1__CaseState state = case_state_for_officer(message);

	return case_is_queued(message, clock_wall_ms()) &&
	       (state == CASE_STATE(OPEN) ||
		(state == CASE_STATE(CLAIMED) && case_is_mine(call, message))) &&
	       queue_admits(call->state, message) && !case_own_opinion(call, message) &&
	       !case_lists(request->skip, request->n_skip, message->case_id);
}

/* *out is NULL unless this officer may take the case. */
static int next_case_read(struct service_call *call, struct db_txn *txn, const char *id,
			  Biomatch__V1__Case **out)
{
	int error = case_read_if(call, txn, id, next_case_suits, call, out);
	uint32_t rank;

	if (error || !*out)
		return error;
	error = case_find_rank(call, txn, *out, &rank);
	if (call->request.officer->rank < rank)
		*out = NULL;
	return error;
}

/* The officer's own case comes first. is_begun says that the transaction is from queue_begin. */
static int next_case_find(struct service_call *call, struct db_txn *txn, bool is_begun,
			  Biomatch__V1__Case **out)
{
	struct case_queue *queue = call->service->case_queue;
	struct case_place claim = {0}, place = {0};
	int error = 0;

	*out = NULL;
	while (!error && !*out && queue_next_claim(queue, call->client.uri, &claim))
		error = next_case_read(call, txn, claim.id, out);
	while (!error && !*out && queue_next(queue, call->state, &place)) {
		if (!is_begun || !queue_forget_gone(queue, txn, &place))
			error = next_case_read(call, txn, place.id, out);
	}
	return error;
}

/* If nothing waits, the call ends here, so an idle desk makes no work for the writer. */
static int next_case_look(struct service_call *call, struct outcome *outcome)
{
	Biomatch__V1__Case *message;
	struct db_txn txn;
	int error = queue_begin(call->service, &txn);

	if (error)
		return error;
	((struct queue_filter *)call->state)->rank = call->request.officer->rank;
	error = next_case_find(call, &txn, true, &message);
	db_abort(&txn);
	outcome->is_unlogged = !message;
	outcome->response = call_message(call, &biomatch__v1__next_case_response__descriptor);
	return error || outcome->response ? error : BM_ENOMEM;
}

/* The writer chooses, and sees every claim before this one, so no two officers get one case. */
static int next_case(struct service_call *call, struct db_txn *txn, struct outcome *outcome)
{
	Biomatch__V1__NextCaseResponse *out =
		call_message(call, &biomatch__v1__next_case_response__descriptor);
	const int error = out ? next_case_find(call, txn, false, &out->claimed) : BM_ENOMEM;

	if (error)
		return error;
	outcome->response = &out->base;
	outcome->is_unlogged = !out->claimed;
	if (!out->claimed)
		return 0;
	call->request.case_id = out->claimed->case_id;
	call->request.galleries[0] = out->claimed->gallery;
	call->request.n_galleries = 1;
	call->request.subject = out->claimed->subject_id;
	return claiming_take(call, txn, out->claimed)
		       ?: outlook_list(call, txn, out->claimed, &out->outlooks, &out->n_outlooks);
}

const struct rpc next_case_rpc = {
	RPC_OF(CaseService, NextCase),
	.operation = POLICY_CASES,
	.officer = OFFICER_NEEDED,
	.state_size = sizeof(struct queue_filter),
	.audit = true,
	.shared = true,
	.prepare = next_case_prepare,
	.read = next_case_look,
	.apply = next_case,
};
