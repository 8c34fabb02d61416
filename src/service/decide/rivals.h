/*
 * Rivals: other subjects who fit a probe better than the one that it has matched.
 */
#ifndef SERVICE_DECIDE_RIVALS_H
#define SERVICE_DECIDE_RIVALS_H

#include "claim.h"
#include "search.h"

/*
 * Refers a claim that has matched if one of the subject's look-alikes scores higher, or one of
 * those whom a search has found scores clearly higher. search may be NULL.
 */
int rivals_check(struct claim *claim, struct gallery_snapshot *snapshot,
		 const struct search *search) BM_MUST_CHECK;

#endif
