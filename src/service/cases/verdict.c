/* DecideCase and ReviewCase: how opinions become a verdict. */
#include "casework.h"
#include "effects.h"
#include "opinion.h"
#include "pair_bar.h"
#include "pairs.h"
#include "prospect.h"
#include "service/core/feature.h"
#include "service/enrolment/admission/former.h"
#include "service/enrolment/admission/wrong_file.h"
#include "service/matching/rates/correction.h"
#include "withdrawal.h"

/* The state of a call. */
struct verdict {
	struct opinion_request request;
	const Biomatch__V1__Case *decided; /* NULL if this call has decided nothing */
	Biomatch__V1__CaseFinding former;  /* 0 except in a review */
	bool was_allowing;                 /* that former verdict */
	bool clears_id;
	char *barred_id; /* as the request names it */
	struct pending pending;
};

static bool verdict_needs_two(const struct service_call *call, const Biomatch__V1__Case *message)
{
	const struct verdict *verdict = call->state;

	return !call->purpose->office_of_one &&
	       (message->needs_second_officer || verdict->request.finding == FINDING(FILE_WRONG));
}

/* Returns false if this opinion cannot be a final verdict for the person. That saves a search. */
static bool verdict_may_allow(const struct service_call *call, const Biomatch__V1__Case *message)
{
	const struct opinion_request *request = &((const struct verdict *)call->state)->request;
	Biomatch__V1__Case trial = *message;

	if (!request->is_review &&
	    (message->decided_at || (verdict_needs_two(call, message) && !message->n_opinions)))
		return false;
	for (size_t i = 0; i < request->n_candidates; i++) {
		if (!case_clears_candidate(request->candidates[i]->finding))
			return false;
	}
	trial.n_opinions = 0;
	trial.finding = request->finding ?: FINDING(DIFFERENT);
	return case_allows(&trial);
}

/* The case's write may need a search for duplicates, which comes before the writer. */
static int verdict_read(struct service_call *call, struct outcome *outcome)
{
	struct verdict *verdict = call->state;
	Biomatch__V1__Case *message;
	struct db_txn txn;
	int error = db_begin_read(call->service->options.db, &txn);

	(void)outcome;
	if (error)
		return error;
	error = case_find(call, &txn, &message);
	for (size_t i = 0; !error && i < verdict->request.n_candidates; i++)
		error = case_respell(call, &txn, message,
				     &verdict->request.candidates[i]->subject_id);
	if (!error && *verdict->barred_id)
		error = case_respell(call, &txn, message, &verdict->barred_id);
	call->uses_stored_faces = !error && verdict_may_allow(call, message);
	if (call->uses_stored_faces && effects_has_write(message))
		error = pending_load(call, &txn, message, &verdict->pending);
	db_abort(&txn);
	/* The id will have no face, so the holder's needs the search for duplicates. */
	if (!error && call->admission && verdict->request.finding == FINDING(FILE_WRONG))
		call->admission->targets->is_vouched = true;
	return error;
}

static int verdict_face(struct service_call *call, struct faceworker *worker)
{
	struct verdict *verdict = call->state;

	return call->admission ? pending_face(call, worker, &verdict->pending) : 0;
}

/* If the write opens a further case, that shows the document, too. */
static int verdict_pass_document(struct service_call *call, struct db_txn *txn,
				 const Biomatch__V1__Case *message)
{
	const int error = case_read_photograph(call->service, txn, &call->arena, message->case_id,
					       &call->admission->document);

	return error == BM_ECORRUPT ? txn->error : error;
}

/* If the holder cannot be stored any more, the pictures on file stay as they are. */
static int verdict_correct_file(struct service_call *call, struct db_txn *txn,
				Biomatch__V1__Case *message)
{
	const struct verdict *verdict = call->state;
	const bool lets_in = !verdict->was_allowing && withdrawal_is_possible(call, message);
	const bool is_new = verdict->former != message->finding;
	int error = lets_in ? former_note(call, txn, message) : 0;

	if (!error && message->n_set_aside &&
	    (lets_in || (is_new && verdict->former == FINDING(FILE_WRONG))))
		error = wrong_file_undo(call, txn, message);
	if (error || !is_new || message->finding != FINDING(FILE_WRONG) || !call->admission ||
	    verdict->pending.obstacle)
		return error;
	return wrong_file_correct(call, txn, message);
}

/* The barred id of a pair is its subject. If a review names the other one, the former bar ends. */
static int verdict_turn_pair(struct service_call *call, struct db_txn *txn,
			     Biomatch__V1__Case *pair, bool *refused)
{
	bool clears;
	int error;

	pair->finding = FINDING(UNDECIDED);
	error = effects_apply(call, txn, *refused, NULL, &pair, &clears);
	pair->finding = FINDING(SAME);
	pair_bar_turn(pair);
	*refused = false;
	return error;
}

/* Makes the last opinion the decision of the case. */
static int verdict_reach(struct service_call *call, struct db_txn *txn,
			 Biomatch__V1__Case **decided)
{
	Biomatch__V1__Case *message = *decided;
	const Biomatch__V1__CaseOpinion *opinion = opinion_last(message);
	bool refused = case_refuses(message);
	struct verdict *verdict = call->state;
	int error;

	verdict->former = message->finding;
	case_set_officer(message, opinion);
	message->finding = opinion->finding;
	message->note = opinion->note;
	message->revision++;
	if (!message->decided_at)
		message->decided_at = opinion->given_at;
	error = pairs_learn(call, txn, message, opinion)
			?: verdict_correct_file(call, txn, message);
	if (!error && opinion->bars_candidate)
		error = verdict_turn_pair(call, txn, message, &refused);
	if (!error && call->admission)
		error = verdict_pass_document(call, txn, message);
	if (!error)
		error = effects_apply(call, txn, refused, &verdict->pending, decided,
				      &verdict->clears_id);
	verdict->decided = *decided;
	return error;
}

/* The answer to a repeated request decides nothing anew. */
static void verdict_settle(struct service_call *call)
{
	const struct verdict *verdict = call->state;

	if (verdict->decided)
		effects_settle(call, verdict->decided, verdict->clears_id);
	if (!verdict->decided || verdict->former == verdict->decided->finding)
		return;
	FEATURES_CALL(call->service, case_decided, call, verdict->decided);
	if (verdict->former)
		correction_count(call, verdict->decided->trial, verdict->former, -1);
	correction_count(call, verdict->decided->trial, verdict->decided->finding, 1);
}

static int decide_case_prepare(struct service_call *call)
{
	const Biomatch__V1__DecideCaseRequest *request = CALL_REQUEST(call, DecideCase);
	struct verdict *verdict = call->state;

	verdict->request = (struct opinion_request){request->finding, request->candidates,
						    request->n_candidates, request->note, false};
	verdict->barred_id = request->barred_id;
	return opinion_prepare(call, &verdict->request);
}

/* Returns a case to the queue if it needs a further officer, and returns whether it does. */
static bool decide_case_pass_on(const struct service_call *call, Biomatch__V1__Case *message)
{
	if (!verdict_needs_two(call, message) || message->n_opinions > 2)
		return false;
	message->needs_second_officer = true;
	if (message->n_opinions == 2) {
		const uint32_t senior = case_senior_rank(call, case_highest_rank(message));

		if (opinion_agrees(message->opinions[0], message->opinions[1]))
			return false;
		if (senior > message->min_rank)
			message->min_rank = senior;
	}
	case_end_claim(message);
	return true;
}

static int decide_case_check(struct service_call *call, struct db_txn *txn,
			     const Biomatch__V1__Case *message)
{
	const Biomatch__V1__DecideCaseRequest *request = CALL_REQUEST(call, DecideCase);
	const int error = case_check_work(call, txn, message);

	if (error || message->state != CASE_STATE(CLAIMED))
		return error ? error : BM_ECASEOPEN;
	if (request->revision)
		return request->revision == message->revision ? 0 : BM_ECASECHANGED;
	return message->changed ? BM_ECASECHANGED : 0;
}

static int decide_case(struct service_call *call, struct db_txn *txn, struct outcome *outcome)
{
	Biomatch__V1__DecideCaseResponse *out =
		call_message(call, &biomatch__v1__decide_case_response__descriptor);
	struct verdict *verdict = call->state;
	int error = out ? case_find_in(call, txn, &out->decided) : BM_ENOMEM;

	verdict->decided = NULL;
	if (!error)
		error = decide_case_check(call, txn, out->decided);
	if (!error)
		error = opinion_give(call, &verdict->request, out->decided)
				?: pair_bar_choose(call, txn, out->decided, verdict->barred_id);
	if (!error && !decide_case_pass_on(call, out->decided))
		error = verdict_reach(call, txn, &out->decided);
	if (error)
		return error;
	out->passes = verdict->decided && prospect_passes(out->decided);
	outcome->response = &out->base;
	return case_store(call, txn, out->decided);
}

const struct rpc decide_case_rpc = {
	RPC_OF(CaseService, DecideCase),
	.operation = POLICY_CASES,
	.officer = OFFICER_NEEDED,
	.state_size = sizeof(struct verdict),
	.audit = true,
	.shared = true,
	.prepare = decide_case_prepare,
	.read = verdict_read,
	.face = verdict_face,
	.scan = admission_scan,
	.apply = decide_case,
	.settle = verdict_settle,
};

static int review_case_prepare(struct service_call *call)
{
	const Biomatch__V1__ReviewCaseRequest *request = CALL_REQUEST(call, ReviewCase);
	struct verdict *verdict = call->state;

	verdict->request = (struct opinion_request){request->finding, request->candidates,
						    request->n_candidates, request->note, true};
	verdict->barred_id = request->barred_id;
	return opinion_prepare(call, &verdict->request);
}

/* An enrolment may also have passed because this case had cleared one of several candidates. */
static bool review_case_uncleared(const Biomatch__V1__Case *message)
{
	const Biomatch__V1__CaseOpinion *before = message->opinions[message->n_opinions - 2],
					*now = opinion_last(message);

	for (size_t i = 0; !message->is_pair && i < now->n_candidate_findings; i++) {
		if (case_clears_candidate(opinion_about(before, i)) &&
		    !case_clears_candidate(opinion_about(now, i)))
			return true;
	}
	return false;
}

/* The change comes first: the other review may also have raised the rank that this one needs. */
static int review_case_check(struct service_call *call, struct db_txn *txn,
			     const Biomatch__V1__Case *message)
{
	const Biomatch__V1__ReviewCaseRequest *request = CALL_REQUEST(call, ReviewCase);

	if (message->decided_at && request->revision && request->revision != message->revision)
		return BM_ECASECHANGED;
	return case_check_review(call, txn, message);
}

static int review_case(struct service_call *call, struct db_txn *txn, struct outcome *outcome)
{
	Biomatch__V1__ReviewCaseResponse *out =
		call_message(call, &biomatch__v1__review_case_response__descriptor);
	struct verdict *verdict = call->state;
	int error = out ? case_find_in(call, txn, &out->reviewed) : BM_ENOMEM;
	bool had_let_in;

	if (!error)
		error = review_case_check(call, txn, out->reviewed);
	if (!error)
		error = opinion_recall(call, out->reviewed);
	if (error)
		return error;
	verdict->was_allowing = case_allows(out->reviewed);
	had_let_in = withdrawal_is_possible(call, out->reviewed);
	error = opinion_give(call, &verdict->request, out->reviewed)
			?: pair_bar_choose(call, txn, out->reviewed, verdict->barred_id);
	if (!error)
		error = verdict_reach(call, txn, &out->reviewed);
	if (!error && !case_allows(out->reviewed) &&
	    (had_let_in || review_case_uncleared(out->reviewed)))
		error = withdrawal_apply(call, txn, out);
	if (error)
		return error;
	outcome->response = &out->base;
	return case_store(call, txn, out->reviewed);
}

const struct rpc review_case_rpc = {
	RPC_OF(CaseService, ReviewCase),
	.operation = POLICY_CASES,
	.officer = OFFICER_NEEDED,
	.state_size = sizeof(struct verdict),
	.audit = true,
	.shared = true,
	.prepare = review_case_prepare,
	.read = verdict_read,
	.face = verdict_face,
	.scan = admission_scan,
	.apply = review_case,
	.settle = verdict_settle,
};
