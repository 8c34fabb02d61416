#include "dead_ends.h"

#include "applications.h"
#include "hint.h"
#include "policy/step/step.h"
#include "service/core/feature.h"
#include "service/matching/standing/attempts.h"
#include "service/matching/standing/history.h"
#include "service/matching/standing/referrals.h"

/* Returns why a capture that was not compared needs an officer, or 0. */
static int dead_ends_judge_capture(const struct service_call *call, const struct probe *capture)
{
	if (capture->is_clear_attack)
		return BM_EATTACK;
	return capture->finding && (call->attempts.wait_ms || attempts_use_last(call))
		       ? BM_EATTEMPTS
		       : 0;
}

/* The same for a usable capture. A photograph can be replaced, but a chip's picture cannot. */
static int dead_ends_judge_comparison(const struct service_call *call,
				      const Biomatch__V1__CompareResponse *answer, unsigned tries)
{
	const bool has_chip =
		(call->attempts.counted_as ?: call->rpc->operation) == POLICY_VERIFY_DOCUMENT;
	const int finding = call->outcome.reason;

	if (answer->reason_is_reference && has_chip)
		return finding;
	if (!answer->band || answer->decision == BIOMATCH__V1__DECISION__DECISION_MATCH)
		return 0;
	if (finding == BM_EUNDERAGE || finding == BM_ETOOOLD ||
	    (answer->hint && answer->hint->kind == HINT(SEE_OFFICER)))
		return finding;
	return tries >= STEP_TRIES || attempts_have_failed(call, STEP_TRIES)
		       ? finding ?: BM_EDIFFERS
		       : 0;
}

/* The officer compares with the id's face, also if only another gallery of the standing has it. */
static int dead_ends_find_file(struct service_call *call, const char **out)
{
	const char *gallery = call->request.galleries[0], *subject = call->request.subject;
	struct gallery_target other = {0};
	bool is_enrolled;
	struct db_txn txn;
	int error = db_begin_read(call->service->options.db, &txn);

	if (error)
		return error;
	error = gallery_is_enrolled(call->service->options.store, &txn, gallery, subject,
				    &is_enrolled);
	if (!error && !is_enrolled)
		error = referrals_find_elsewhere(call, &txn, gallery, subject, &other);
	db_abort(&txn);
	*out = other.gallery;
	return error;
}

int dead_ends_refer_subject(struct service_call *call, const struct probe *capture, char **case_id)
{
	struct referral referral = {.kind = POLICY_CASE_DEAD_END,
				    .reason = dead_ends_judge_capture(call, capture),
				    .probe = capture,
				    .case_id = case_id};

	if (!referral.reason || !dead_ends_open_cases(call))
		return 0;
	return dead_ends_find_file(call, &referral.gallery_on_file)
		       ?: FEATURES_ASK(call->service, call_refers, call, &referral);
}

/* A call without a subject keeps its cases in the gallery that it searches for morphs. */
static int dead_ends_check_gallery(const struct service_call *call)
{
	const char *gallery = call->purpose->morphs.gallery;
	uint8_t owner[REQUESTS_OWNER_LEN];
	struct db_txn txn;
	int error = gallery ? db_begin_read(call->service->options.db, &txn) : BM_ENOGALLERY;

	if (error)
		return error;
	error = gallery_owner(call->service->options.store, &txn, gallery, "", owner);
	db_abort(&txn);
	return error;
}

/*
 * The officer sees a suspected morph, but the answer keeps its reason, and so does not reveal it.
 */
static int dead_ends_refer_morph(struct service_call *call, const struct compare *compare,
				 char **case_id)
{
	const int finding = call->outcome.reason;
	const int error = morph_refer(call, &compare->morph, &call->outcome, case_id);

	call->outcome.reason = finding;
	return error;
}

static int dead_ends_refer_application(struct service_call *call, struct compare *compare,
				       int reason, char **case_id)
{
	struct referral referral = {.kind = POLICY_CASE_DEAD_END,
				    .reason = reason,
				    .probe = &compare->probe,
				    .photograph = &compare->reference,
				    .case_id = case_id};
	int error = call->request.subject ? 0 : dead_ends_check_gallery(call);

	if (error)
		return error == BM_ENOGALLERY ? 0 : error;
	error = probe_hash(call, &compare->reference)
			?: applications_find_refusal(call, compare, case_id);
	if (error || **case_id)
		return error;
	if (compare->morph.partner && call->outcome.n_scores)
		return dead_ends_refer_morph(call, compare, case_id);
	if (!call->request.subject) {
		referral.gallery = call->purpose->morphs.gallery;
		referral.subject = compare->morph.applicant ?: "";
	}
	return FEATURES_ASK(call->service, call_refers, call, &referral);
}

int dead_ends_refer_comparison(struct service_call *call, struct compare *compare,
			       Biomatch__V1__CompareResponse *answer)
{
	const struct probe *capture = &compare->probe;
	unsigned tries = 0;
	int reason, error;

	if (*answer->case_id || !dead_ends_open_cases(call))
		return 0;
	error = FEATURES_ASK(call->service, call_number_try, call, &tries);
	reason = capture->finding ? dead_ends_judge_capture(call, capture)
				  : dead_ends_judge_comparison(call, answer, tries);
	if (error || !reason)
		return error;
	error = capture->finding && call->request.subject
			? dead_ends_refer_subject(call, capture, &answer->case_id)
			: dead_ends_refer_application(call, compare, reason, &answer->case_id);
	if (error || !*answer->case_id)
		return error;
	answer->hint = hint_make(call, HINT(SEE_OFFICER));
	return answer->hint ? 0 : BM_ENOMEM;
}

void dead_ends_settle(struct service_call *call, const Biomatch__V1__Case *decided)
{
	if (!case_allows(decided) || !(decided->is_application || dead_ends_only_clears(decided)))
		return;
	attempts_forget_inputs(call, decided->attempts);
	attempts_forget_faces(call, decided->endpoint, decided->opened_for);
}
