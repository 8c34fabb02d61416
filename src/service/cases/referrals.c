#include "referrals.h"

#include <inttypes.h>
#include <stdio.h>

#include "base/clock.h"
#include "casework.h"
#include "service/core/items.h"
#include "service/core/officer.h"
#include "service/core/times.h"

#define REFERRALS_PREFIX  "referral/"
#define REFERRALS_PAGE    100
#define REFERRALS_AT_ONCE 8

/* A walk through the referrals in force, those that end first in front. */
struct referrals_walk {
	struct service_call *call;
	struct db_txn *txn;
	bool has_owner;
	uint8_t owner[REQUESTS_OWNER_LEN];
	char name[ITEM_NAME_LEN];
};

static void referrals_name(int64_t end_ms, const char *rest, char out[ITEM_NAME_LEN])
{
	snprintf(out, ITEM_NAME_LEN, REFERRALS_PREFIX "%0*" PRIx64 "%.*s", CASE_TIME_LEN,
		 (uint64_t)end_ms, CASE_ID_LEN, rest);
}

/* With NULL for the subject, the walk meets everybody's referrals. */
static int referrals_walk(struct service_call *call, struct db_txn *txn, const char *gallery,
			  const char *subject, struct referrals_walk *out)
{
	*out = (struct referrals_walk){.call = call, .txn = txn, .has_owner = subject != NULL};
	referrals_name(clock_wall_ms(), "", out->name);
	return subject ? gallery_owner(call->service->options.store, txn, gallery, subject,
				       out->owner)
		       : 0;
}

static bool referrals_next(struct referrals_walk *walk)
{
	return walk->has_owner
		       ? gallery_next_item_of(walk->txn, walk->owner, REFERRALS_PREFIX, walk->name)
		       : items_next(walk->txn, REFERRALS_PREFIX, walk->name);
}

static int referrals_read(const struct referrals_walk *walk, Biomatch__V1__StandingReferral **out)
{
	ProtobufCMessage *message;
	const int error = items_get(walk->call->service, walk->txn, walk->name,
				    &biomatch__v1__standing_referral__descriptor,
				    &walk->call->arena, &message);

	*out = (Biomatch__V1__StandingReferral *)message;
	return error || message ? error : BM_ECORRUPT;
}

int referrals_check(struct service_call *call, struct db_txn *txn, const char *gallery,
		    const char *subject)
{
	struct referrals_walk walk;
	const int error = referrals_walk(call, txn, gallery, subject, &walk);

	if (error)
		return error;
	return referrals_next(&walk) ? BM_EEARLIER : txn->error;
}

int referrals_show(struct service_call *call, struct db_txn *txn, Biomatch__V1__Case *message)
{
	struct referrals_walk walk;
	bool has_one = false;
	int error = referrals_walk(call, txn, message->gallery, message->subject_id, &walk);

	while (!error && referrals_next(&walk))
		has_one = true;
	if (has_one)
		error = referrals_read(&walk, &message->referral);
	/* A damaged referral still refers, so its subject's cases have to stay decidable. */
	return error && error != BM_ECORRUPT ? error : txn->error;
}

int referrals_begin(struct service_call *call, struct db_txn *txn,
		    const Biomatch__V1__Case *decided, int64_t for_ms)
{
	Biomatch__V1__StandingReferral referral = BIOMATCH__V1__STANDING_REFERRAL__INIT;
	const int64_t now_ms = clock_wall_ms();
	struct referrals_walk walk;
	const int error = referrals_walk(call, txn, decided->gallery, decided->subject_id, &walk);

	referral.gallery = decided->gallery;
	referral.subject_id = decided->subject_id;
	referral.case_id = decided->case_id;
	referral.finding = decided->finding;
	referral.officer = decided->officer;
	referral.rank = case_highest_rank(decided);
	referral.since = time_to_wire(call, now_ms);
	referral.until = time_to_wire(call, now_ms + for_ms);
	if (error || !referral.since || !referral.until)
		return error ? error : BM_ENOMEM;
	referrals_name(now_ms + for_ms, decided->case_id + CASE_TIME_LEN, walk.name);
	return items_put_message(call->service, txn, walk.name, walk.owner, 1, &referral.base);
}

/* A referral's name ends as the id of its case does. */
int referrals_end(struct service_call *call, struct db_txn *txn, const Biomatch__V1__Case *decided)
{
	struct referrals_walk walk;
	int error = referrals_walk(call, txn, decided->gallery, decided->subject_id, &walk);

	while (!error && referrals_next(&walk)) {
		if (strstr(walk.name, decided->case_id + CASE_TIME_LEN))
			error = items_remove(call->service, txn, walk.name);
	}
	return error ? error : txn->error;
}

static bool referrals_first_ended(struct db_txn *txn, char name[ITEM_NAME_LEN])
{
	char now[ITEM_NAME_LEN];

	referrals_name(clock_wall_ms(), "", now);
	strcpy(name, REFERRALS_PREFIX);
	return items_next(txn, REFERRALS_PREFIX, name) && strcmp(name, now) < 0;
}

static bool referrals_have_ended(void *ctx, struct db_txn *txn)
{
	char name[ITEM_NAME_LEN];

	(void)ctx;
	return referrals_first_ended(txn, name);
}

static int referrals_erase_ended(struct job_step *step)
{
	char name[ITEM_NAME_LEN];
	unsigned n = 0;
	int error = 0;

	for (; !error && n < REFERRALS_AT_ONCE && referrals_first_ended(step->txn, name); n++)
		error = items_remove(step->ctx, step->txn, name);
	step->more = n == REFERRALS_AT_ONCE;
	return error ? error : step->txn->error;
}

const struct job old_referrals_job = {
	.name = "old_referrals",
	.place = JOB_SHARED,
	.is_due = referrals_have_ended,
	.step = referrals_erase_ended,
};

static int list_referrals_prepare(struct service_call *call)
{
	return case_prepare_list(call, CASE_ID_LEN);
}

static int list_referrals_fill(struct referrals_walk *walk,
			       Biomatch__V1__ListReferralsResponse *out)
{
	struct service_call *call = walk->call;
	const Biomatch__V1__ListReferralsRequest *request = (const void *)call->request.message;
	char *token = walk->name + strlen(REFERRALS_PREFIX);

	if (strcmp(request->page_token, token) > 0)
		snprintf(token, CASE_ID_LEN + 1, "%s", request->page_token);
	for (unsigned n = 0; n < REFERRALS_PAGE; n++) {
		Biomatch__V1__StandingReferral *referral;
		int error;

		if (!referrals_next(walk))
			return walk->txn->error;
		error = referrals_read(walk, &referral);
		if (error && error != BM_ECORRUPT)
			return error;
		if (!error && policy_has_gallery(call->purpose, referral->gallery) &&
		    (!*request->gallery || !strcmp(request->gallery, referral->gallery)))
			out->referrals[out->n_referrals++] = referral;
	}
	out->next_page_token = arena_strndup(&call->arena, token, strlen(token));
	return out->next_page_token ? 0 : BM_ENOMEM;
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
	error = referrals_walk(call, &txn, call->request.galleries[0], call->request.subject,
			       &walk);
	if (!error)
		error = list_referrals_fill(&walk, out);
	db_abort(&txn);
	outcome->response = &out->base;
	outcome->listed = out->n_referrals;
	return error;
}

const struct rpc list_referrals_rpc = {
	.path = "/biomatch.v1.CaseService/ListReferrals",
	.operation = POLICY_CASES,
	.officer = OFFICER_NEEDED,
	.request = &biomatch__v1__list_referrals_request__descriptor,
	.audit = true,
	.prepare = list_referrals_prepare,
	.read = list_referrals,
};

static int lift_referral_prepare(struct service_call *call)
{
	const Biomatch__V1__LiftReferralRequest *request = (const void *)call->request.message;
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

static int lift_referral_one(const struct referrals_walk *walk, struct outcome *outcome)
{
	Biomatch__V1__StandingReferral *referral;
	int error = referrals_read(walk, &referral);

	if (error && error != BM_ECORRUPT)
		return error;
	/* A damaged referral may be the finding of an officer of any rank. */
	outcome->case_id = error ? NULL : referral->case_id;
	error = case_check_senior(walk->call, error ? POLICY_MAX_RANK : referral->rank);
	return error ? error : items_remove(walk->call->service, walk->txn, walk->name);
}

static int lift_referral(struct service_call *call, struct db_txn *txn, struct outcome *outcome)
{
	struct referrals_walk walk;
	unsigned n = 0;
	int error =
		referrals_walk(call, txn, call->request.galleries[0], call->request.subject, &walk);

	for (; !error && referrals_next(&walk); n++)
		error = lift_referral_one(&walk, outcome);
	if (error || txn->error)
		return error ? error : txn->error;
	if (!n)
		return call_fail(call, BM_ENOREFERRAL, "subject_id", NULL);
	outcome->response = call_message(call, &biomatch__v1__lift_referral_response__descriptor);
	return outcome->response ? 0 : BM_ENOMEM;
}

const struct rpc lift_referral_rpc = {
	.path = "/biomatch.v1.CaseService/LiftReferral",
	.operation = POLICY_CASES,
	.officer = OFFICER_NEEDED,
	.request = &biomatch__v1__lift_referral_request__descriptor,
	.audit = true,
	.shared = true,
	.prepare = lift_referral_prepare,
	.apply = lift_referral,
};
