#include "naming.h"

#include "base/clock.h"
#include "duplicate_search.h"
#include "remembered.h"
#include "service/matching/standing/standing.h"
#include "store/gallery/lookalikes.h"

struct contest {
	struct claim *claim;
	struct gallery_snapshot *snapshot;
	bool lacks_templates; /* the claim's model has none of some references in the gallery */
	float bar;            /* that a rival has to exceed */
};

/* By the model that has decided the claim, whichever has searched. */
static int naming_compare_rival(void *ctx, const char *subject)
{
	struct contest *contest = ctx;
	struct claim *claim = contest->claim;
	const struct gallery_references all = {.max = GALLERY_MAX_REFERENCES,
					       .recognisability = claim->view.recognisability};
	struct gallery_candidate rival;
	uint64_t compared;
	int error = gallery_verify(contest->snapshot, &claim->gallery, subject, &all,
				   claim->view.embedding, clock_earliest_ms(), &rival, &compared);

	if (!error && rival.score > contest->bar) {
		contest->bar = rival.score;
		claim->rival = rival;
	}
	bytes_wipe(&rival, sizeof(rival));
	if (error == BM_ENOREFERENCE && contest->lacks_templates)
		return BM_EMODEL;
	return error == BM_ENOREFERENCE || error == BM_EEXPIRED ? 0 : error;
}

/* rivals may be NULL. BM_EMODEL if the claim's model has no template of a rival. */
static int naming_check_rivals(struct claim *claim, struct gallery_snapshot *snapshot,
			       const struct gallery_info *gallery, const struct search *rivals)
{
	struct contest contest = {claim, snapshot, claim->gallery.encounters != gallery->encounters,
				  claim->best.score};
	int error;

	if (!claim_matched(claim))
		return 0;
	error = lookalikes_visit(snapshot, &claim->gallery, claim->subject, naming_compare_rival,
				 &contest);
	if (!*claim->rival.subject)
		contest.bar += match_clearance(&claim->how);
	for (size_t i = 0; !error && rivals && i < rivals->n_found; i++)
		error = naming_compare_rival(&contest, rivals->found[i].candidate->subject);
	if (error) {
		bytes_wipe(&claim->rival, sizeof(claim->rival));
	} else if (*claim->rival.subject) {
		claim->judged.decision = BIOMATCH__V1__DECISION__DECISION_REFER;
		claim->judged.finding = BM_EOTHERFITS;
	}
	return error;
}

int naming_judge(struct claim *claim, struct gallery_snapshot *snapshot,
		 const struct gallery_info *gallery, const struct model_view *view)
{
	return claim_decide(claim, snapshot, gallery, view)
		       ?: naming_check_rivals(claim, snapshot, gallery, NULL);
}

/* The search has chosen the model, and has compared the candidate already. */
static int naming_adopt(struct claim *claim, struct gallery_snapshot *snapshot,
			const struct gallery_info *gallery, const struct search *search)
{
	claim->how = search->how;
	claim->view = search->view;
	claim->best = *search->found[0].candidate;
	claim->judged = search_judge_first(search);
	return match_templates_of(search->view.pack, snapshot, gallery, &claim->gallery);
}

/* The second model lacks a rival, so the first one compares both. The candidate's match stands. */
static int naming_adopt_by_first(struct claim *claim, struct gallery_snapshot *snapshot,
				 const struct gallery_info *gallery, const struct search *search)
{
	const struct search_part *first = &search->parts[SEARCH_FIRST];
	const struct gallery_references all = {.max = GALLERY_MAX_REFERENCES,
					       .recognisability = first->view.recognisability};
	uint64_t compared;

	claim->how = first->how;
	claim->view = first->view;
	claim->gallery = *gallery;
	return gallery_verify(snapshot, gallery, claim->subject, &all, first->view.embedding,
			      clock_earliest_ms(), &claim->best, &compared);
}

/* A face that cannot be compared with the refused one may be the same. */
static int naming_check_refused(struct referrals_walk walk, const struct probe *probe)
{
	while (referrals_next(&walk)) {
		const Biomatch__V1__StandingReferral *found = referrals_read(&walk);
		enum remembered_likeness likeness = REMEMBERED_UNKNOWN;

		if (found)
			walk.error = remembered_compare(walk.call, walk.txn,
							REFUSED_TEMPLATE_PREFIX, found->case_id,
							probe, REMEMBERED_REFUSES, &likeness);
		if (likeness != REMEMBERED_OTHER)
			return walk.error ?: BM_EEARLIER;
	}
	return walk.error;
}

/* A search for duplicates, or of stored faces, has to find a subject whom the gates refer. */
static int naming_check_referred(struct service_call *call, struct gallery_snapshot *snapshot,
				 const struct gallery_info *gallery, const struct probe *probe,
				 struct claim *claim)
{
	int error;

	if (claim->judged.finding || duplicate_search_is(call) ||
	    call->rpc->operation == POLICY_IDENTIFY_STORED)
		return 0;
	error = standing_check(call, gallery_snapshot_txn(snapshot), gallery->name, claim->subject,
			       0);
	if (!error)
		error = naming_check_refused(referrals_among(call, gallery_snapshot_txn(snapshot),
							     gallery->name, claim->subject,
							     SCOPE(FACE_AT_GATES)),
					     probe);
	if (error != BM_EEARLIER)
		return error;
	match_overrule(&claim->judged, error);
	return 0;
}

int naming_decide(struct service_call *call, struct gallery_snapshot *snapshot,
		  const struct gallery_info *gallery, const struct probe *probe,
		  struct claim *claim)
{
	const struct search *search = call->search;
	const bool is_found = search && !search->is_for_rivals;
	struct model_view views[PROBE_VIEWS];
	const size_t n = is_found ? 1 : probe_views(call, snapshot, probe, views);
	int error = BM_EMODEL;

	for (size_t i = 0; i < n && claim_is_undecided(error); i++) {
		error = is_found ? naming_adopt(claim, snapshot, gallery, search)
				 : claim_decide(claim, snapshot, gallery, &views[i]);
		if (!error)
			error = naming_check_rivals(claim, snapshot, gallery,
						    is_found ? search->rivals : search);
	}
	if (is_found && error == BM_EMODEL)
		error = naming_adopt_by_first(claim, snapshot, gallery, search)
				?: naming_check_rivals(claim, snapshot, gallery, search->rivals);
	if (!error)
		return naming_check_referred(call, snapshot, gallery, probe, claim);
	if (!claim_is_undecided(error) || !is_found)
		return error;
	/* The candidate was deleted after the search. */
	claim->judged = match_refer(BM_EUNCERTAIN);
	return 0;
}

int naming_decide_found(struct service_call *call, struct outcome *outcome, int *finding)
{
	const struct search *search = call->search;
	const struct found *first = &search->found[0];
	struct claim *claim = call_alloc(call, sizeof(*claim));
	struct gallery_snapshot *snapshot;
	struct gallery_info gallery;
	int error =
		claim ? gallery_snapshot_open(call->service->options.store, &snapshot) : BM_ENOMEM;

	if (error)
		return error;
	claim->subject = first->candidate->subject;
	error = find_gallery(call, snapshot, first->gallery, search->field, &gallery);
	if (!error)
		error = naming_decide(call, snapshot, &gallery, search->probe, claim);
	gallery_snapshot_close(snapshot);
	if (!error && outcome->score_models)
		outcome->score_models[outcome->n_scores] = claim->view.pack->model;
	if (!error && *claim->rival.subject)
		outcome->scores[outcome->n_scores++] = (struct outcome_score){
			first->gallery, claim->rival.subject, claim->rival.score, 0};
	*finding = claim->judged.finding;
	return error;
}
