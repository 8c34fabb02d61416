#include "claim.h"

#include "base/clock.h"
#include "neighbourhood.h"
#include "small_gallery.h"

_Static_assert(POLICY_MAX_REFERENCES <= GALLERY_MAX_REFERENCES, "what a policy may ask for");

/* Corrects the score with the subject's template, and decides. */
static int claim_judge(struct claim *claim, struct gallery_snapshot *snapshot,
		       const float *template)
{
	const struct neighbours_face probe = {.template = claim->view.embedding};
	struct neighbours_face reference = {.template = template};
	struct gallery_candidate *best = &claim->best;
	struct neighbourhoods neighbourhoods;
	int error = 0;

	neighbourhoods_open(&neighbourhoods, &claim->terms, claim->gallery.name, &claim->how);
	if (neighbourhoods.n)
		error = gallery_sample_likeness(claim->terms.service->options.store,
						gallery_snapshot_txn(snapshot), &claim->gallery,
						claim->subject, &reference.person);
	if (!error) {
		best->deduction =
			neighbourhoods_deduct(&neighbourhoods, best->score, &probe, &reference);
		claim->judged = match_judge(&claim->how, best->score, best->deduction,
					    claim->view.recognisability, best->recognisability);
	}
	neighbourhoods_close(&neighbourhoods);
	return error;
}

int claim_decide(struct claim *claim, struct gallery_snapshot *snapshot,
		 const struct gallery_info *gallery, const struct model_view *view)
{
	const struct policy_purpose *purpose = claim->terms.purpose;
	float template[PACK_MAX_DIM];
	const struct gallery_references references = {
		.types = purpose->reference_types,
		.n_types = purpose->n_reference_types,
		.max = purpose->max_references,
		.fused = purpose->fuse_references,
		.set_aside = claim->with_set_aside,
		.except = claim->except,
		.max_age_ms = claim->max_reference_age_ms,
		.recognisability = view->recognisability,
		.template = purpose->without_neighbours ? NULL : template,
	};
	int error = match_templates_of(view->pack, snapshot, gallery, &claim->gallery);

	claim->view = *view;
	if (!error)
		error = gallery_verify(
			snapshot, &claim->gallery, claim->subject, &references, view->embedding,
			claim->guards_write ? clock_earliest_ms() : clock_latest_ms(), &claim->best,
			&claim->compared);
	if (!error)
		error = strictness_of_comparison(&claim->terms, view->pack, claim->compared,
						 &claim->how);
	if (!error)
		small_gallery_guard_comparison(&claim->terms, gallery->name, &claim->how);
	if (!error)
		error = claim_judge(claim, snapshot, references.template);
	bytes_wipe(template, sizeof(template));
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

struct judgement claim_compare_faces(const struct model_view *probe,
				     const struct model_view *reference, const struct terms *terms,
				     struct strictness *how)
{
	const struct neighbours_face faces[] = {{.template = probe->embedding},
						{.template = reference->embedding}};
	const float margin =
		pack_margin(how->pack, probe->recognisability, reference->recognisability);
	struct neighbourhoods neighbourhoods;
	float score, deduction;

	score = pack_score(how->pack, probe->embedding, reference->embedding, margin);
	neighbourhoods_open(&neighbourhoods, terms, NULL, how);
	deduction = neighbourhoods_deduct(&neighbourhoods, score, &faces[0], &faces[1]);
	neighbourhoods_close(&neighbourhoods);
	return match_judge(how, score, deduction, probe->recognisability,
			   reference->recognisability);
}
