/* These rules follow effects.c and verdict.c. officers_test.py compares them with real verdicts. */
#include "outlook.h"

#include "base/clock.h"
#include "effects.h"
#include "pair_bar.h"
#include "policy/galleries.h"
#include "prospect.h"
#include "service/matching/standing/referrals.h"
#include "store/gallery/faces.h"
#include "withdrawal.h"

/* The facts that are the same for every finding. */
struct outlook_facts {
	const Biomatch__V1__Case *message;
	bool can_write; /* a write waits, and neither the policy nor a bar rules it out */
	bool can_bar;   /* a verdict against the person bars the id */
	bool erases;    /* a verdict for the person replaces a stored picture */
	struct withdrawal withdrawal; /* of the verdict under review */
};

/* A damaged record counts as empty, so that its case can still be claimed. */
static int outlook_load(struct service_call *call, struct db_txn *txn, const char *gallery,
			const char *subject, struct gallery_faces *out)
{
	const int error = gallery_faces(call->service->options.store, txn, gallery, subject,
					&call->arena, out);

	if (error)
		*out = (struct gallery_faces){0};
	return error == BM_ECORRUPT || error == BM_ENOGALLERY ? txn->error : error;
}

static bool outlook_has_type(const struct gallery_faces *has, const char *type)
{
	for (size_t i = 0; i < has->n; i++) {
		if (!strcmp(has->encounters[i].type, type))
			return true;
	}
	return false;
}

/* Finds whether the write brings an encounter of a type that the subject has already. */
static int outlook_find_superseded(struct service_call *call, struct db_txn *txn,
				   const Biomatch__V1__Case *message,
				   const struct gallery_faces *has, bool *out)
{
	const Biomatch__V1__CaseWrite *write = message->write;
	Biomatch__Node__V1__RememberedFace *face = NULL;
	struct gallery_faces from = {0};
	int error = 0;

	if (write->kind == WRITE_KIND(ENROL))
		error = remembered_read(call, txn, REMEMBERED_CASE_PREFIX, message->case_id, &face);
	else if (write->kind == WRITE_KIND(MOVE) || write->kind == WRITE_KIND(MERGE))
		error = outlook_load(call, txn, write->gallery, pending_source(message), &from);
	*out = !error && face && face->write && !face->write->is_undated &&
	       outlook_has_type(has, face->write->encounter_type);
	for (size_t i = 0; i < from.n; i++) {
		if (write->kind == WRITE_KIND(MERGE) ||
		    !strcmp(from.encounters[i].id, write->encounter_id))
			*out |= outlook_has_type(has, from.encounters[i].type);
	}
	return error;
}

static int outlook_find_write(struct service_call *call, struct db_txn *txn,
			      const Biomatch__V1__Case *message, bool *out)
{
	const bool is_enrolment = message->write && message->write->kind == WRITE_KIND(ENROL);
	const struct policy_purpose *purpose;

	*out = effects_has_write(message) &&
	       !policy_decide(call->policy->policy, message->endpoint, message->opened_for,
			      is_enrolment ? POLICY_ENROL : POLICY_UPDATE, message->gallery,
			      &purpose);
	return *out ? prospect_of_write(call, txn, message, out) : 0;
}

static int outlook_find_erasure(struct service_call *call, struct db_txn *txn,
				const Biomatch__V1__Case *message, const struct gallery_faces *has,
				bool *out)
{
	const struct policy *policy = call->policy->policy;
	const struct policy_purpose *purpose = policy_find(policy, message->opened_for);
	const bool supersedes =
		purpose && policy_admission(policy, purpose, message->gallery).supersede;

	*out = false;
	if (!has->n || has->is_held)
		return 0;
	/* The verdict on a counter's Verify also allows its next Enrol. */
	if (!message->write)
		*out = supersedes && message->n_captures &&
		       policy_has_operation(purpose, POLICY_ENROL);
	else if (message->write->kind == WRITE_KIND(UPDATE))
		*out = !message->write->is_stored_face;
	else if (supersedes)
		return outlook_find_superseded(call, txn, message, has, out);
	return 0;
}

/* In this and the next functions, `trial` is the case with the finding as its verdict. */
static uint32_t outlook_refer_seconds(const struct outlook_facts *facts,
				      const Biomatch__V1__Case *trial)
{
	const bool is_new =
		!case_refuses(facts->message) || trial->finding != facts->message->finding;

	if (case_is_of_gate(trial) && is_new && effects_is_adverse(trial) && trial->refer_seconds)
		return trial->refer_seconds;
	return case_allows(trial) ? 0 : facts->withdrawal.refer_seconds;
}

static bool outlook_ends(const Biomatch__V1__Case *trial, bool clears,
			 const Biomatch__V1__StandingReferral *referral)
{
	const bool is_own = !strcmp(referral->case_id, trial->case_id);

	if (!referral->finding && is_own)
		return trial->finding == FINDING(ENROL) ? clears : case_allows(trial);
	if (!referral->finding)
		return clears && case_ms(referral->since) <= case_latest_ms(trial);
	if (is_own)
		return case_is_of_gate(trial) ? !effects_is_adverse(trial) : case_allows(trial);
	return trial->finding == FINDING(SAME) && trial->same_frees_holder &&
	       case_lists(trial->earlier_case_ids, trial->n_earlier_case_ids, referral->case_id);
}

/* The case shows one referral, but the person passes gates again only if all of them end. */
static int outlook_find_end(struct service_call *call, struct db_txn *txn,
			    const Biomatch__V1__Case *trial, Biomatch__V1__FindingOutlook *out)
{
	const Biomatch__V1__StandingReferral *shown = trial->referral;
	struct referrals_walk walk;
	bool clears = false;

	if (shown && shown->stops == STOPS(ENROLMENT))
		out->ends_referral =
			!strcmp(shown->case_id, trial->case_id) && !case_refuses(trial);
	if (!shown || shown->stops != STOPS(MATCHES))
		return 0;
	walk = referrals_of(call, txn, trial->gallery, trial->subject_id);
	walk.error = effects_clears_id(call, txn, trial, &clears);
	out->ends_referral = !walk.error;
	while (out->ends_referral && referrals_next(&walk)) {
		const Biomatch__V1__StandingReferral *found = referrals_read(&walk);

		out->ends_referral = found && outlook_ends(trial, clears, found);
	}
	return walk.error == BM_ECORRUPT ? txn->error : walk.error;
}

static void outlook_describe(const struct outlook_facts *facts, const Biomatch__V1__Case *trial,
			     Biomatch__V1__FindingOutlook *out)
{
	const Biomatch__V1__Case *now = facts->message;
	const bool refuses =
		*trial->subject_id && case_refuses(trial) && !case_refuses(facts->message);
	const struct step_facts allowed = prospect_of_verdict(trial);

	out->finding = trial->finding;
	out->passes = !trial->decided_at && prospect_passes(trial);
	out->retries = allowed.is_cleared;
	out->applies_write = facts->can_write && case_allows(trial);
	out->erases = facts->erases && case_allows(trial) && trial->finding != FINDING(FILE_WRONG);
	out->bars = refuses && facts->can_bar;
	out->refuses_picture = refuses && case_matter(trial) != CASE_OF_DUPLICATE &&
			       !case_is_of_gate(trial) && !facts->withdrawal.refer_seconds;
	out->sets_aside = !case_allows(trial) && facts->withdrawal.sets_aside;
	out->puts_back =
		(!case_allows(trial) && facts->withdrawal.puts_back) ||
		(now->n_set_aside && trial->finding != now->finding &&
		 (now->is_pair || now->finding == FINDING(FILE_WRONG) || case_allows(trial)));
	out->refer_seconds = outlook_refer_seconds(facts, trial);
}

/* A review that names the other id first puts the subject's pictures back. */
static int outlook_find_bars(struct service_call *call, struct db_txn *txn,
			     const Biomatch__V1__Case *pair, Biomatch__V1__FindingOutlook *out)
{
	Biomatch__V1__Case trial = *pair;
	char *other = pair->candidates[0];
	int error = 0;

	out->can_bar = call_alloc(call, 2 * sizeof(*out->can_bar));
	if (!out->can_bar)
		return BM_ENOMEM;
	trial.candidates = &other;
	trial.n_opinions = 0;
	for (int side = 0; !error && side < 2; side++, pair_bar_turn(&trial)) {
		bool bars;

		error = effects_bars_pair(call, txn, &trial, &bars);
		if (side ? bars || pair->n_set_aside : bars && !case_refuses(pair))
			out->can_bar[out->n_can_bar++] = trial.subject_id;
	}
	out->bars = out->n_can_bar && !case_refuses(pair);
	return error == BM_ECORRUPT ? txn->error : error;
}

int outlook_list(struct service_call *call, struct db_txn *txn, const Biomatch__V1__Case *message,
		 Biomatch__V1__FindingOutlook ***out, size_t *n)
{
	const bool is_last =
		message->decided_at || message->n_opinions > 1 || call->purpose->office_of_one;
	struct outlook_facts facts = {.message = message,
				      .can_bar = case_matter(message) == CASE_OF_DUPLICATE &&
						 !message->is_pair};
	struct gallery_faces has = {0};
	Biomatch__V1__Case trial = *message;
	int error = 0;

	if (*message->subject_id)
		error = outlook_load(call, txn, message->gallery, message->subject_id, &has)
				?: outlook_find_write(call, txn, message, &facts.can_write);
	if (!error && (facts.can_write || !message->write))
		error = outlook_find_erasure(call, txn, message, &has, &facts.erases);
	*out = call_alloc(call, CASE_FINDINGS_MAX * sizeof(**out));
	if (error || !*out)
		return error ?: BM_ENOMEM;
	if (withdrawal_is_possible(call, message))
		facts.withdrawal = withdrawal_foresee(message, &has);
	trial.n_opinions = 0;
	for (size_t i = 0; !error && i < message->n_findings; i++) {
		Biomatch__V1__FindingOutlook *one =
			call_message(call, &biomatch__v1__finding_outlook__descriptor);

		if (!one)
			return BM_ENOMEM;
		trial.finding = message->findings[i];
		outlook_describe(&facts, &trial, one);
		one->needs_agreement = !is_last && (message->needs_second_officer ||
						    trial.finding == FINDING(FILE_WRONG));
		error = outlook_find_end(call, txn, &trial, one);
		if (!error && message->is_pair && !case_is_merged_pair(message) &&
		    trial.finding == FINDING(SAME))
			error = outlook_find_bars(call, txn, message, one);
		(*out)[i] = one;
	}
	*n = error ? 0 : message->n_findings;
	return error;
}
