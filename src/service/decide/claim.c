#include "claim.h"

#include "base/clock.h"

_Static_assert(POLICY_MAX_REFERENCES <= GALLERY_MAX_REFERENCES, "what a policy may ask for");

int claim_decide(struct claim *claim, struct gallery_snapshot *snapshot,
		 const struct gallery_info *gallery, const struct model_view *view)
{
	const struct policy_purpose *purpose = claim->terms.purpose;
	const struct gallery_references references = {
		.types = purpose->reference_types,
		.n_types = purpose->n_reference_types,
		.max = purpose->max_references,
		.fused = purpose->fuse_references,
		.recognisability = view->recognisability,
	};
	int error = match_templates_of(view->pack, snapshot, gallery, &claim->gallery);

	claim->view = *view;
	if (!error)
		error = gallery_verify(snapshot, &claim->gallery, claim->subject, &references,
				       view->embedding, clock_wall_ms(), &claim->best,
				       &claim->compared);
	if (!error)
		error = strictness_of_comparison(&claim->terms, view->pack, claim->compared,
						 &claim->how);
	if (!error)
		claim->judged = match_judge(&claim->how, claim->best.score, view->recognisability,
					    claim->best.recognisability);
	return error;
}

bool claim_is_undecided(int error)
{
	return error == BM_EMODEL || error == BM_ENOREFERENCE || error == BM_EEXPIRED ||
	       error == BM_ETARGET;
}

int claim_refer(struct claim *claim, const struct pack *pack, int finding)
{
	claim->compared = 0;
	claim->judged = match_refer(finding);
	return strictness_of_comparison(&claim->terms, pack, 1, &claim->how);
}
