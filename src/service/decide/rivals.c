#include "rivals.h"

#include "base/clock.h"
#include "store/gallery/lookalikes.h"

struct contest {
	struct claim *claim;
	struct gallery_snapshot *snapshot;
	float bar; /* that a rival has to exceed */
};

/* By the model that has decided the claim, whichever has searched. */
static int rivals_compare(void *ctx, const char *subject)
{
	struct contest *contest = ctx;
	struct claim *claim = contest->claim;
	const struct gallery_references all = {.max = GALLERY_MAX_REFERENCES,
					       .recognisability = claim->view.recognisability};
	struct gallery_candidate rival;
	uint64_t compared;
	int error = gallery_verify(contest->snapshot, &claim->gallery, subject, &all,
				   claim->view.embedding, clock_wall_ms(), &rival, &compared);

	if (!error && rival.score > contest->bar) {
		contest->bar = rival.score;
		claim->rival = rival;
	}
	bytes_wipe(&rival, sizeof(rival));
	return error == BM_ENOREFERENCE || error == BM_EEXPIRED ? 0 : error;
}

int rivals_check(struct claim *claim, struct gallery_snapshot *snapshot,
		 const struct search *search)
{
	struct contest contest = {claim, snapshot, claim->best.score};
	int error;

	if (!claim_matched(claim))
		return 0;
	error = lookalikes_visit(snapshot, &claim->gallery, claim->subject, rivals_compare,
				 &contest);
	if (!*claim->rival.subject)
		contest.bar += match_clearance(&claim->how);
	for (size_t i = 0; !error && search && i < search->n_found; i++)
		error = rivals_compare(&contest, search->found[i].candidate->subject);
	if (*claim->rival.subject) {
		claim->judged.decision = BIOMATCH__V1__DECISION__DECISION_REFER;
		claim->judged.finding = BM_EOTHERFITS;
	}
	return error;
}
