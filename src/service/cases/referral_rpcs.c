/* ListReferrals and LiftReferral. */
#include <stdio.h>

#include "base/clock.h"
#include "casework.h"
#include "effects.h"
#include "service/core/officer.h"
#include "service/matching/standing/attempts.h"
#include "service/matching/standing/blocking.h"

#define REFERRALS_PAGE 100

static int list_referrals_prepare(struct service_call *call)
{
	return case_prepare_list(call, CASE_ID_LEN);
}

/* Programs expect one entry for a bar or a gate's finding. It covers its case's blocks, too. */
static bool list_referrals_cover(const Biomatch__V1__ListReferralsResponse *listed,
				 const Biomatch__V1__StandingReferral *referral)
{
	for (size_t i = 0; referral->stops >= STOPS(WRITES) && i < listed->n_referrals; i++) {
		const Biomatch__V1__StandingReferral *wider = listed->referrals[i];

		if (wider->stops <= STOPS(ENROLMENT) && !strcmp(wider->case_id, referral->case_id))
			return true;
	}
	return false;
}

/* A finding also covers its case's suspicion, which stays stored in case the finding is withdrawn.
 */
static bool list_referrals_is_upheld(struct referrals_walk *at,
				     const Biomatch__V1__StandingReferral *referral)
{
	struct referrals_walk walk = referrals_unshared(
		referrals_of(at->call, at->txn, referral->gallery, referral->subject_id));

	if (referral->finding || referral->stops != STOPS(MATCHES) || !*referral->case_id ||
	    !*referral->subject_id)
		return false;
	while (referrals_next(&walk)) {
		const Biomatch__V1__StandingReferral *found = referrals_read(&walk);

		if (found && found->finding && !strcmp(found->case_id, referral->case_id))
			return true;
	}
	at->error = walk.error;
	return false;
}

/* Returns whether the page is full. */
static bool list_referrals_fill(struct referrals_walk *walk,
				Biomatch__V1__ListReferralsResponse *out)
{
	const char *gallery = walk->subject ? NULL : walk->gallery;

	for (size_t n = out->n_referrals; n < REFERRALS_PAGE; n++) {
		Biomatch__V1__StandingReferral *referral;

		if (!referrals_next(walk))
			return false;
		referral = referrals_read(walk);
		if (referral && policy_has_gallery(walk->call->purpose, referral->gallery) &&
		    (!gallery || !strcmp(gallery, referral->gallery)) &&
		    !list_referrals_cover(out, referral) &&
		    !list_referrals_is_upheld(walk, referral))
			out->referrals[out->n_referrals++] = referral;
	}
	return true;
}

static int list_referrals_of_all(struct referrals_walk walk,
				 Biomatch__V1__ListReferralsResponse *out)
{
	const char *after = call_text(walk.call, "page_token");
	const Biomatch__V1__ListReferralsRequest *request = CALL_REQUEST(walk.call, ListReferrals);
	const char *prefix = request->barred ? BARRED_PREFIX : REFERRALS_PREFIX;
	char *token = walk.name + strlen(prefix);

	walk.scopes = request->barred ? SCOPE(ENROLMENT) : SCOPE(MATCHES);
	items_name_timed(prefix, clock_earliest_ms(), "", walk.name);
	if (strcmp(after, token) > 0)
		snprintf(token, CASE_ID_LEN + 1, "%s", after);
	if (list_referrals_fill(&walk, out))
		out->next_page_token = arena_strndup(&walk.call->arena, token, strlen(token));
	return out->next_page_token ? walk.error : BM_ENOMEM;
}

static int list_referrals_of_one(struct referrals_walk walk,
				 Biomatch__V1__ListReferralsResponse *out)
{
	walk.scopes = SCOPES_ALL;
	list_referrals_fill(&walk, out);
	return walk.error;
}

static int list_referrals(struct service_call *call, struct outcome *outcome)
{
	Biomatch__V1__ListReferralsResponse *out =
		call_message(call, &biomatch__v1__list_referrals_response__descriptor);
	struct referrals_walk walk;
	struct db_txn txn;
	int error;

	if (!out)
		return BM_ENOMEM;
	out->referrals = call_alloc(call, REFERRALS_PAGE * sizeof(*out->referrals));
	error = out->referrals ? db_begin_read(call->service->options.db, &txn) : BM_ENOMEM;
	if (error)
		return error;
	walk = referrals_of(call, &txn, call->request.galleries[0], call->request.subject);
	error = walk.subject ? list_referrals_of_one(walk, out) : list_referrals_of_all(walk, out);
	db_abort(&txn);
	outcome->response = &out->base;
	outcome->listed = out->n_referrals;
	return error;
}

const struct rpc list_referrals_rpc = {
	RPC_OF(CaseService, ListReferrals), .operation = POLICY_CASES,
	.officer = OFFICER_NEEDED,          .audit = true,
	.prepare = list_referrals_prepare,  .read = list_referrals,
};

static int lift_referral_prepare(struct service_call *call)
{
	const Biomatch__V1__LiftReferralRequest *request = CALL_REQUEST(call, LiftReferral);
	int error = call_check_text(call, "gallery", request->gallery, 1, GALLERY_NAME_MAX);

	if (!error)
		error = call_check_text(call, "subject_id", request->subject_id, 1,
					GALLERY_SUBJECT_MAX);
	if (!error)
		error = officer_check_named(call);
	if (!error)
		error = call_allow_subject(call, request->purpose, request->gallery,
					   request->subject_id);
	return error ? error : call_check_request_id(call, request->request_id);
}

/* A damaged referral may be the finding of an officer of any rank. */
static int lift_referral_all(struct referrals_walk walk, unsigned *n)
{
	while (referrals_next(&walk)) {
		const Biomatch__V1__StandingReferral *referral = referrals_read(&walk);

		if (walk.error ||
		    (referral && !policy_has_gallery(walk.call->purpose, referral->gallery)))
			continue;
		if (!*n || walk.stops < STOPS(WRITES))
			walk.call->outcome.case_id = referral ? referral->case_id : NULL;
		walk.error =
			case_check_senior(walk.call, referral ? referral->rank : POLICY_MAX_RANK);
		referrals_remove(&walk);
		++*n;
	}
	return walk.error;
}

static int lift_referral(struct service_call *call, struct db_txn *txn, struct outcome *outcome)
{
	const char *gallery = call->request.galleries[0], *subject = call->request.subject;
	unsigned n = 0;
	const int error =
		blocking_convert(call, txn, gallery, subject)
			?: lift_referral_all(
				   referrals_among(call, txn, gallery, subject, SCOPES_ALL), &n);

	if (error)
		return error;
	if (!n)
		return call_fail(call, BM_ENOREFERRAL, "subject_id", NULL);
	outcome->response = call_message(call, &biomatch__v1__lift_referral_response__descriptor);
	return outcome->response ? effects_of_lift(call, txn, gallery, subject) : BM_ENOMEM;
}

static void lift_referral_settle(struct service_call *call)
{
	if (!call->job.repeated)
		attempts_forget_subject(call, call->request.galleries[0], call->request.subject);
}

const struct rpc lift_referral_rpc = {
	RPC_OF(CaseService, LiftReferral),
	.operation = POLICY_CASES,
	.officer = OFFICER_NEEDED,
	.audit = true,
	.shared = true,
	.prepare = lift_referral_prepare,
	.apply = lift_referral,
	.settle = lift_referral_settle,
};
