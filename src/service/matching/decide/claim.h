/*
 * A claim to be a subject, and its decision by one model. It needs no call, so a model on trial is
 * asked exactly as the one that answers.
 */
#ifndef SERVICE_DECIDE_CLAIM_H
#define SERVICE_DECIDE_CLAIM_H

#include "match.h"

struct claim {
	struct terms terms;
	const char *subject;
	int64_t max_reference_age_ms; /* 0 for no limit */
	const char *except;           /* an encounter that is not compared; or NULL */
	bool with_set_aside;          /* inactive references are compared, too */
	bool guards_write;            /* so are references that only may have expired */

	/* What came of it. */
	struct strictness how;
	struct judgement judged;
	uint64_t compared; /* references; with 0, what follows is not set */
	struct model_view view;
	struct gallery_info gallery; /* about the templates of that model */
	struct gallery_candidate best;
	struct gallery_candidate rival; /* who fits better; its subject is "" for nobody */
};

/* Compares a view of the probe with the subject's references, and decides. */
int claim_decide(struct claim *claim, struct gallery_snapshot *snapshot,
		 const struct gallery_info *gallery, const struct model_view *view) BM_MUST_CHECK;
/* Whether an error of claim_decide says only that this model lacks templates or a calibration. */
bool claim_is_undecided(int error);
/* Refers it without a comparison. BM_ETARGET. */
int claim_refer(struct claim *claim, const struct pack *pack, int finding) BM_MUST_CHECK;
/* Decides with a reference that is in no gallery. how is from strictness_of_comparison. */
struct judgement claim_compare_faces(const struct model_view *probe,
				     const struct model_view *reference, const struct terms *terms,
				     struct strictness *how);

static inline bool claim_matched(const struct claim *claim)
{
	return claim->judged.decision == BIOMATCH__V1__DECISION__DECISION_MATCH;
}

/* Whether the score says something about the recogniser: no age or finding has overruled it. */
static inline bool claim_counts(const struct claim *claim)
{
	return claim->compared && claim->judged.finding != BM_EUNDERAGE &&
	       claim->judged.finding != BM_ETOOOLD && claim->judged.finding != BM_EEARLIER;
}

/* Whether the references are too old or unreadable, or a good picture has matched only narrowly. */
static inline bool claim_wants_renewal(const struct claim *claim)
{
	if (claim->judged.finding == BM_ETOOOLD ||
	    (claim->compared && pack_is_unreadable(claim->view.pack, claim->best.recognisability)))
		return true;
	return match_is_narrow(&claim->how, &claim->judged) &&
	       pack_uncertainty(claim->view.pack, claim->view.recognisability) <= 0;
}

#endif
