/*
 * The one way from a candidate to a name, for Verify, Identify and Walk. The candidate is the
 * subject who was claimed, or the first one whom a search has found. Rivals can take the name away:
 * a look-alike who scores higher, or a subject who scores clearly higher in a search for rivals.
 * So can the subject's standing.
 */
#ifndef SERVICE_DECIDE_NAMING_H
#define SERVICE_DECIDE_NAMING_H

#include "claim.h"
#include "search.h"

/*
 * Decides a claim by the first model that has templates of the subject and of all rivals. The
 * errors are those of claim_decide.
 */
int naming_decide(struct service_call *call, struct gallery_snapshot *snapshot,
		  const struct gallery_info *gallery, const struct probe *probe,
		  struct claim *claim) BM_MUST_CHECK;
/*
 * The same for the first candidate of the call's search, after search_candidates. *finding is 0 if
 * the candidate may be named. A rival's score is added to the outcome.
 */
int naming_decide_found(struct service_call *call, struct outcome *outcome,
			int *finding) BM_MUST_CHECK;
/* The matcher alone, for admission: decides a claim by one model, with look-alikes as rivals. */
int naming_judge(struct claim *claim, struct gallery_snapshot *snapshot,
		 const struct gallery_info *gallery, const struct model_view *view) BM_MUST_CHECK;

#endif
