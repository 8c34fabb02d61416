/*
 * UndoCamera. It goes through all suspicions, then through the undecided cases. Each page is one
 * short transaction, so decisions go on between the pages.
 */
#include <stdio.h>

#include "base/clock.h"
#include "base/utc.h"
#include "casework.h"
#include "service/core/audit_entry.h"
#include "service/core/officer.h"
#include "service/core/times.h"
#include "service/matching/decide/dead_ends.h"
#include "service/matching/standing/attempts.h"
#include "service/matching/standing/referrals.h"
#include "service/matching/standing/unshared.h"

/* The most records that a page reads, and the most that it undoes. */
#define UNDO_READS   256
#define UNDO_CHANGES 32
/* A page token is the name of the last referral, or this and the id of the last case. */
#define UNDO_CASES "case/"

struct undo {
	const Biomatch__V1__UndoCameraRequest *request;
	int64_t since_ms, before_ms;
	char since[UTC_SIZE], before[UTC_SIZE];
	char *terms[3]; /* for the audit entry */

	Biomatch__V1__UndoCameraResponse out;
	char token[ITEM_NAME_LEN];
	unsigned reads;
	const Biomatch__V1__StandingReferral *ended[UNDO_CHANGES];
	const Biomatch__V1__Case *closed[UNDO_CHANGES];
};

static bool undo_has_prefix(const char *token, const char *prefix)
{
	return !strncmp(token, prefix, strlen(prefix));
}

static int undo_prepare_period(struct service_call *call, struct undo *undo)
{
	const Biomatch__V1__UndoCameraRequest *request = undo->request;
	const int error = time_from_wire(call, "since", request->since, 0, &undo->since_ms)
				  ?: time_from_wire(call, "before", request->before,
						    clock_wall_ms() + 1, &undo->before_ms);

	if (error)
		return error;
	if (!request->since)
		return call_fail(call, BM_EMISSING, "since", "say when the camera's fault began");
	if (undo->since_ms >= undo->before_ms)
		return call_fail(call, BM_EINVAL, "since",
				 "the period must begin before it ends; check the time zone");
	return 0;
}

static int undo_prepare(struct service_call *call)
{
	const Biomatch__V1__UndoCameraRequest *request = CALL_REQUEST(call, UndoCamera);
	const char *token = request->page_token;
	struct undo *undo = call->state;
	struct policy_endpoint endpoint;
	const int error = officer_check_named(call) ?: call_allow(call, request->purpose, NULL);

	if (error)
		return error;
	if (policy_endpoint_parse(request->endpoint, &endpoint))
		return call_fail(call, BM_EINVAL, "endpoint",
				 "write it as biomatch://DEPLOYMENT/SITE/CLASS/NUMBER");
	if (strlen(token) >= ITEM_NAME_LEN ||
	    (*token && !undo_has_prefix(token, REFERRALS_PREFIX) &&
	     !undo_has_prefix(token, UNDO_CASES)))
		return call_fail(call, BM_EINVAL, "page_token", "it is from no response");
	undo->request = request;
	return undo_prepare_period(call, undo) ?: call_check_request_id(call, request->request_id);
}

static bool undo_is_full(const struct undo *undo)
{
	return undo->reads >= UNDO_READS || undo->out.suspicions + undo->out.cases >= UNDO_CHANGES;
}

static bool undo_covers(const struct undo *undo, int64_t ms)
{
	return ms >= undo->since_ms && ms < undo->before_ms;
}

static bool undo_is_upheld(const void *ctx, const Biomatch__V1__Case *message)
{
	(void)ctx;
	return message->decided_at ? case_refuses(message) : case_is_contested(message);
}

/* The person's history shows who has ended the suspicion. */
static int undo_leave_entry(struct service_call *call, struct db_txn *txn,
			    const Biomatch__V1__StandingReferral *referral)
{
	Biomatch__V1__AuditEntry entry = BIOMATCH__V1__AUDIT_ENTRY__INIT;

	entry.endpoint = call->client.uri;
	entry.officer = call->request.officer->name;
	entry.case_id = referral->case_id;
	return audit_entry_leave(call->service, txn, "lifting", referral->gallery,
				 referral->subject_id, entry);
}

/* A suspicion stays if an officer has agreed with it, even before the final verdict. */
static int undo_suspicion(struct undo *undo, struct referrals_walk *walk)
{
	const Biomatch__V1__StandingReferral *referral = referrals_read(walk);
	Biomatch__V1__Case *upheld;
	int error;

	if (!referral || referral->finding ||
	    !unshared_is_from(referral, undo->request->endpoint) ||
	    !undo_covers(undo, case_ms(referral->since)) ||
	    !policy_has_gallery(walk->call->purpose, referral->gallery))
		return walk->error;
	error = case_read_if(walk->call, walk->txn, referral->case_id, undo_is_upheld, NULL,
			     &upheld);
	if (error || upheld)
		return error;
	undo->ended[undo->out.suspicions++] = referral;
	if (undo->request->dry_run)
		return 0;
	referrals_remove(walk);
	return walk->error ?: undo_leave_entry(walk->call, walk->txn, referral);
}

static int undo_suspicions(struct service_call *call, struct db_txn *txn, struct undo *undo)
{
	struct referrals_walk walk = referrals_of(call, txn, NULL, NULL);

	strcpy(walk.name, undo->token);
	for (; !undo_is_full(undo) && referrals_next(&walk); undo->reads++)
		walk.error = undo_suspicion(undo, &walk);
	strcpy(undo->token, undo_is_full(undo) ? walk.name : UNDO_CASES);
	return walk.error;
}

/* Counts the camera's captures of the period. A case that lists none has one. */
static size_t undo_count_captures(const struct undo *undo, const Biomatch__V1__Case *message)
{
	const char *endpoint = undo->request->endpoint;
	size_t n = 0;

	if (!message->n_captures)
		return !strcmp(message->endpoint, endpoint) &&
		       undo_covers(undo, case_ms(message->opened_at));
	for (size_t i = 0; i < message->n_captures; i++)
		n += !strcmp(message->captures[i]->endpoint, endpoint) &&
		     undo_covers(undo, case_ms(message->captures[i]->taken_at));
	return n;
}

static bool undo_concerns(const void *ctx, const Biomatch__V1__Case *message)
{
	const struct service_call *call = ctx;

	return !message->closed_at && policy_has_gallery(call->purpose, message->gallery) &&
	       undo_count_captures(call->state, message);
}

/* The fault explains no write, no second person, and no capture from elsewhere. */
static bool undo_explains(const struct undo *undo, const Biomatch__V1__Case *message)
{
	return (case_is_of_gate(message) || dead_ends_only_clears(message)) &&
	       !message->n_candidates && !case_is_contested(message) &&
	       undo_count_captures(undo, message) >= message->n_captures &&
	       case_latest_ms(message) < undo->before_ms;
}

static int undo_case(struct service_call *call, struct db_txn *txn, const char *id)
{
	struct undo *undo = call->state;
	Biomatch__V1__Case *message;
	const int error = case_read_if(call, txn, id, undo_concerns, call, &message);

	if (error || !message)
		return error;
	if (!undo_explains(undo, message)) {
		undo->out.cases_left++;
		return 0;
	}
	undo->closed[undo->out.cases++] = message;
	if (undo->request->dry_run)
		return 0;
	message->revision++;
	message->closed_at = time_to_wire(call, clock_wall_ms());
	if (!message->closed_at)
		return BM_ENOMEM;
	return case_leave_entry(call->service, txn, message, "closing")
		       ?: case_write(call->service, txn, &call->arena, message);
}

static int undo_cases(struct service_call *call, struct db_txn *txn, struct undo *undo)
{
	char *id = undo->token + strlen(UNDO_CASES);
	bool is_held;
	int error = 0;

	for (; !error && !undo_is_full(undo) && case_next(txn, CASES_WAITING, id, &is_held);
	     undo->reads++)
		error = undo_case(call, txn, id);
	if (!undo_is_full(undo))
		*undo->token = '\0';
	return error ?: txn->error;
}

static int undo_state_terms(struct service_call *call, struct db_txn *txn,
			    const struct outcome_change *change)
{
	struct undo *undo = call->state;

	(void)txn;
	(void)change;
	utc_format_time(undo->since_ms / 1000, undo->since);
	utc_format_time(undo->before_ms / 1000, undo->before);
	undo->terms[0] = undo->request->endpoint;
	undo->terms[1] = undo->since;
	undo->terms[2] = undo->before;
	call->entry->reasons = undo->terms;
	call->entry->n_reasons = sizeof(undo->terms) / sizeof(*undo->terms);
	return 0;
}

/* The writer may run a call again, so this starts from the request. */
static int undo_apply(struct service_call *call, struct db_txn *txn, struct outcome *outcome)
{
	static const struct outcome_change terms = {.apply = undo_state_terms};
	struct undo *undo = call->state;
	int error = case_check_senior(call, 0);

	biomatch__v1__undo_camera_response__init(&undo->out);
	undo->out.next_page_token = strcpy(undo->token, undo->request->page_token);
	undo->reads = 0;
	if (!error && !undo_has_prefix(undo->token, UNDO_CASES))
		error = undo_suspicions(call, txn, undo);
	if (!error && undo_has_prefix(undo->token, UNDO_CASES))
		error = undo_cases(call, txn, undo);
	outcome->response = &undo->out.base;
	outcome->verdict = undo->request->dry_run ? "DRY_RUN" : NULL;
	outcome->listed = undo->out.suspicions + undo->out.cases;
	outcome->change = &terms;
	return error;
}

static void undo_forget_attempts(const struct service_call *call, const Biomatch__V1__Case *closed)
{
	attempts_forget_subject(call, closed->gallery, closed->subject_id);
	attempts_forget_at(call, closed->endpoint, closed->opened_for, closed->gallery,
			   closed->subject_id);
	attempts_forget_faces(call, closed->endpoint, closed->opened_for);
	attempts_forget_inputs(call, closed->attempts);
}

/* A call whose commit was in doubt ends as a repeat, and still has its lists. Others have none. */
static void undo_settle(struct service_call *call)
{
	const struct undo *undo = call->state;

	if (undo->request->dry_run)
		return;
	for (size_t i = 0; i < undo->out.suspicions; i++)
		attempts_forget_subject(call, undo->ended[i]->gallery, undo->ended[i]->subject_id);
	for (size_t i = 0; i < undo->out.cases; i++)
		undo_forget_attempts(call, undo->closed[i]);
}

const struct rpc undo_camera_rpc = {
	RPC_OF(CaseService, UndoCamera),
	.operation = POLICY_CASES,
	.officer = OFFICER_NEEDED,
	.state_size = sizeof(struct undo),
	.audit = true,
	.shared = true,
	.prepare = undo_prepare,
	.apply = undo_apply,
	.settle = undo_settle,
};
