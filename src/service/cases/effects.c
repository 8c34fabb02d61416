#include "effects.h"

#include "base/clock.h"
#include "casework.h"
#include "holder.h"
#include "service/core/ids.h"
#include "service/enrolment/admission/further.h"
#include "service/enrolment/admission/matched.h"
#include "service/enrolment/admission/wrong_file.h"
#include "service/matching/decide/dead_ends.h"
#include "service/matching/standing/attempts.h"
#include "service/matching/standing/bars.h"
#include "service/matching/standing/blocking.h"
#include "service/matching/standing/links.h"
#include "service/matching/standing/standing.h"

/* How long the id of a confirmed duplicate is barred: the life of a passport. */
#define EFFECTS_BARRED_MS (INT64_C(3653) * CLOCK_DAY_MS)

/* A write that a verdict has dropped is kept for a review. */
bool effects_has_write(const Biomatch__V1__Case *message)
{
	const Biomatch__V1__CaseWrite *write = message->write;

	return write && (write->state == WRITE_STATE(WAITING) ||
			 (write->state == WRITE_STATE(DROPPED) && !*write->cause));
}

int effects_refer(struct service_call *call, struct db_txn *txn, const Biomatch__V1__Case *decided,
		  Biomatch__V1__Reason reason, int64_t for_ms)
{
	Biomatch__V1__StandingReferral referral = blocking_describe(
		decided, reason == CASE_REASON(DUPLICATE) ? STOPS(ENROLMENT) : STOPS(MATCHES));
	const int64_t now_ms = clock_wall_ms();

	referral.reason = reason;
	return referrals_begin(call->service, txn, referral, now_ms, now_ms + for_ms);
}

/*
 * Finds whether the verdict shows that the id belongs to this person. An application only shows
 * that they match their own photograph. ENROL compares nobody, so it counts only if the id has no
 * face that a gate could match.
 */
int effects_clears_id(struct service_call *call, struct db_txn *txn,
		      const Biomatch__V1__Case *decided, bool *out)
{
	struct gallery_target other = {0};
	struct linked_id *linked = NULL;
	bool is_enrolled = false;
	int error = 0;

	if (decided->finding == FINDING(ENROL))
		error = gallery_is_enrolled(call->service->options.store, txn, decided->gallery,
					    decided->subject_id, &is_enrolled)
				?: referrals_find_elsewhere(call, txn, decided->gallery,
							    decided->subject_id, &other);
	if (!error && decided->finding == FINDING(ENROL))
		error = links_read(call, txn, decided->gallery, decided->subject_id, &linked);
	*out = case_allows(decided) && !is_enrolled && !linked && !other.gallery &&
	       (case_matter(decided) == CASE_OF_GATE || case_matter(decided) == CASE_OF_FACE);
	return error;
}

/* Ends the referral of the case's former finding. A suspicion stays. */
static int effects_end_finding(struct service_call *call, struct db_txn *txn,
			       const Biomatch__V1__Case *decided)
{
	struct referrals_walk walk = referrals_of(call, txn, decided->gallery, decided->subject_id);

	while (referrals_next(&walk)) {
		const Biomatch__V1__StandingReferral *found = referrals_read(&walk);

		if (referrals_is_of_case(&walk, decided->case_id) && (!found || found->finding))
			referrals_remove(&walk);
	}
	return walk.error;
}

/* Each adverse finding at a gate has effects of its own. */
static bool effects_refuses_anew(const Biomatch__V1__Case *decided)
{
	return case_is_of_gate(decided) && decided->n_opinions > 1 &&
	       decided->opinions[decided->n_opinions - 2]->finding != decided->finding;
}

bool effects_is_adverse(const Biomatch__V1__Case *decided)
{
	return case_refuses(decided) && decided->finding != FINDING(TURNED_AWAY);
}

static int effects_of_refusal(struct service_call *call, struct db_txn *txn,
			      const Biomatch__V1__Case *decided)
{
	if (case_matter(decided) == CASE_OF_DUPLICATE)
		return effects_refer(call, txn, decided, BIOMATCH__V1__REASON__REASON_DUPLICATE,
				     EFFECTS_BARRED_MS);
	if (!case_is_of_gate(decided) || !decided->refer_seconds)
		return 0;
	if (!effects_is_adverse(decided))
		return effects_end_finding(call, txn, decided);
	return effects_end_finding(call, txn, decided)
?: holder_keep_refused(call, txn, decided) ?: effects_refer(call, txn, decided,
					BIOMATCH__V1__REASON__REASON_UNSPECIFIED,
					INT64_C(1000) * decided->refer_seconds);
}

/* A review that confirms an adverse finding does not bring back a referral that was lifted. */
static int effects_on_standing(struct service_call *call, struct db_txn *txn, bool refused,
			       const Biomatch__V1__Case *decided, bool *clears)
{
	const char *gallery = decided->gallery, *subject = decided->subject_id;
	int error = effects_clears_id(call, txn, decided, clears);

	if (error || (decided->finding == FINDING(ENROL) && !*clears && !refused))
		return error;
	if (case_refuses(decided))
		return refused && !effects_refuses_anew(decided)
			       ? 0
			       : effects_of_refusal(call, txn, decided);
	if (refused && case_is_of_gate(decided) && !*clears)
		error = effects_end_finding(call, txn, decided);
	else if (case_allows(decided))
		error = referrals_end(referrals_of(call, txn, gallery, subject), decided->case_id);
	if (!error && refused)
		error = referrals_end(referrals_barring(call, txn, gallery, subject),
				      decided->case_id);
	if (!error && decided->finding == FINDING(SAME))
		error = holder_free(call, txn, decided);
	return error || !*clears
		       ? error
		       : standing_clear(call, txn, gallery, subject, case_latest_ms(decided));
}

/*
 * If an officer clears the applicant of a Compare, the kiosk may enrol that face in its next call.
 */
static int effects_on_comparison(struct service_call *call, struct db_txn *txn,
				 const Biomatch__V1__Case *decided)
{
	const struct policy_purpose *purpose =
		policy_find(call->policy->policy, decided->opened_for);
	Biomatch__Node__V1__RememberedFace *face = NULL;
	int error = 0;

	if (purpose && purpose->enrols_matched && decided->is_application && case_allows(decided) &&
	    !dead_ends_only_clears(decided))
		error = remembered_read(call, txn, REMEMBERED_CASE_PREFIX, decided->case_id, &face);
	return face ? matched_put(call, txn, decided->endpoint, decided->opened_for, face) : error;
}

/* If the write opens a further case, that shows the same picture. */
static int effects_pass_picture(struct service_call *call, struct db_txn *txn,
				const Biomatch__V1__Case *decided, struct probe *probe)
{
	const int error = case_read_image(call->service, txn, &call->arena, decided->case_id, 0,
					  &probe->picture);

	probe->portrait = probe->picture;
	return error == BM_ECORRUPT ? txn->error : error;
}

/*
 * Erases the write's templates and picture. An applicant's template stays, so that the verdict
 * applies if they come again.
 */
static int effects_forget_write(struct service_call *call, struct db_txn *txn,
				const Biomatch__V1__Case *decided)
{
	Biomatch__Node__V1__RememberedFace *face = NULL;
	int error = 0;

	if (decided->is_application)
		error = remembered_read(call, txn, REMEMBERED_CASE_PREFIX, decided->case_id, &face);
	if (face)
		face->write = NULL;
	return error
		       ?: case_write_face(call->service, txn, &call->arena, decided, face,
					  (struct bytes){0});
}

static int effects_on_write(struct service_call *call, struct db_txn *txn, struct pending *pending,
			    Biomatch__V1__Case **decided)
{
	Biomatch__V1__CaseWrite *write = (*decided)->write;
	int error;

	if (!case_allows(*decided)) {
		write->state = WRITE_STATE(DROPPED);
		return 0;
	}
	error = case_write(call->service, txn, &call->arena, *decided);
	if (!error)
		error = effects_pass_picture(call, txn, *decided, &pending->probe);
	if (!error)
		error = pending_apply(call, txn, pending, *decided);
	if (!error)
		error = case_find_in(call, txn, decided);
	if (error)
		return error;
	(*decided)->write = write;
	/* The verdict also answers the blocks that a merge has just brought along. */
	if (write->kind == WRITE_KIND(MERGE) && write->state == WRITE_STATE(APPLIED))
		error = blocking_record(call, txn, *decided);
	return error ?: effects_forget_write(call, txn, *decided);
}

/*
 * The person has to keep one id. So the other one must have a face in use, or be barred for a third
 * id. Merges can turn two cases round, and both ids would otherwise be barred for each other.
 */
int effects_bars_pair(struct service_call *call, struct db_txn *txn, const Biomatch__V1__Case *pair,
		      bool *out)
{
	struct referrals_walk walk;
	struct gallery_faces other;

	*out = false;
	if (case_is_merged_pair(pair))
		return 0;
	walk = referrals_barring(call, txn, pair->gallery, pair->candidates[0]);
	walk.error = gallery_faces(call->service->options.store, txn, pair->gallery,
				   pair->candidates[0], &call->arena, &other);
	*out = !walk.error && further_has_reference(&other);
	while (!*out && referrals_next(&walk)) {
		Biomatch__V1__StandingReferral bar = {.gallery = pair->gallery};

		walk.error = bars_name_first(&walk, &bar);
		*out = bar.n_candidates && strcmp(bar.candidates[0], pair->subject_id) != 0;
	}
	return walk.error;
}

/* A bar stops only an id without a face in use, so the id's pictures are set aside with it. */
static int effects_bar_pair(struct service_call *call, struct db_txn *txn,
			    Biomatch__V1__Case *decided)
{
	struct gallery_faces faces;
	bool bars;
	const int error = effects_bars_pair(call, txn, decided, &bars);

	if (error || !bars)
		return error;
	return effects_of_refusal(call, txn, decided)
		?: gallery_faces(call->service->options.store, txn, decided->gallery,
				 decided->subject_id, &call->arena, &faces)
		?: wrong_file_set_aside(call, txn, &faces, decided);
}

static bool effects_has_set_aside(const void *subject, const Biomatch__V1__Case *message)
{
	return message->is_pair && message->n_set_aside && !case_is_merged_pair(message) &&
	       !strcmp(message->subject_id, subject);
}

/*
 * Several pairs can bar one id. Its pictures return when the last bar has ended, whichever case has
 * set them aside. After a merge of the two they stay aside, since they may show another person.
 * `reviewed` is a case that the caller will store, or NULL.
 */
static int effects_put_back(struct service_call *call, struct db_txn *txn,
			    const struct gallery_target *id, Biomatch__V1__Case *reviewed)
{
	struct referrals_walk bars = referrals_barring(call, txn, id->gallery, id->subject);
	struct history *all = NULL;
	int error;

	if (referrals_next(&bars) || bars.error)
		return bars.error;
	error = cases_among(call, txn, CASES_DECIDED, id, effects_has_set_aside, id->subject, &all);
	for (; !error && all; all = all->next) {
		if (reviewed && !strcmp(all->message->case_id, reviewed->case_id))
			error = wrong_file_undo(call, txn, reviewed);
		else
			error = wrong_file_undo(call, txn, all->message)
					?: case_write(call->service, txn, &call->arena,
						      all->message);
	}
	return error;
}

int effects_of_lift(struct service_call *call, struct db_txn *txn, const char *gallery,
		    const char *subject)
{
	struct gallery_target place;
	size_t at = 0;
	int error = 0;

	while (ids_next_sharing(call, txn, gallery, subject, &at, &place, &error))
		error = policy_has_gallery(call->purpose, place.gallery)
				? effects_put_back(call, txn, &place, NULL)
				: 0;
	return error;
}

static int effects_on_pair(struct service_call *call, struct db_txn *txn, bool refused,
			   Biomatch__V1__Case *decided)
{
	const struct gallery_target id = {decided->gallery, decided->subject_id};
	int error = 0;

	if (!refused && case_refuses(decided))
		error = effects_bar_pair(call, txn, decided);
	if (refused && !case_refuses(decided))
		error = referrals_end(referrals_barring(call, txn, id.gallery, id.subject),
				      decided->case_id)
				?: effects_put_back(call, txn, &id, decided);
	return error ?: blocking_record(call, txn, decided);
}

int effects_apply(struct service_call *call, struct db_txn *txn, bool refused,
		  struct pending *pending, Biomatch__V1__Case **decided, bool *clears)
{
	int error = 0;

	*clears = false;
	if ((*decided)->is_pair)
		return effects_on_pair(call, txn, refused, *decided);
	if (*(*decided)->subject_id)
		error = effects_on_standing(call, txn, refused, *decided, clears)
				?: blocking_record(call, txn, *decided);
	if (error)
		return error;
	if (!(*decided)->write)
		return effects_on_comparison(call, txn, *decided);
	return effects_has_write(*decided) ? effects_on_write(call, txn, pending, decided) : 0;
}

void effects_settle(struct service_call *call, const Biomatch__V1__Case *decided, bool clears)
{
	admission_settle(call);
	if (!case_allows(decided))
		return;
	if (clears || (decided->write && decided->write->state == WRITE_STATE(APPLIED)))
		attempts_forget_subject(call, decided->gallery, decided->subject_id);
	if (!clears || !case_is_of_gate(decided))
		return;
	attempts_forget_faces(call, decided->endpoint, decided->opened_for);
	attempts_forget_at(call, decided->endpoint, decided->opened_for, decided->gallery,
			   decided->subject_id);
}
