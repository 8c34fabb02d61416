/*
 * The rule for small galleries. Until a sample has enough people to correct the scores, strangers
 * who look alike would exceed every target. So a decision that admits somebody, and an enrolment's
 * search for duplicates, aim far below the target. Checks that a higher threshold would weaken do
 * not call these functions. docs/decisions.md#small-galleries.
 */
#ifndef SERVICE_DECIDE_SMALL_GALLERY_H
#define SERVICE_DECIDE_SMALL_GALLERY_H

#include "match.h"

/* `gallery` is NULL for a reference that was brought. */
bool small_gallery_is(const struct terms *terms, const char *gallery, const struct pack *pack);
/* Tightens the result of strictness_of_comparison, if the rule applies. */
void small_gallery_guard_comparison(const struct terms *terms, const char *gallery,
				    struct strictness *how);
/* The same for a search of n galleries. One whose `set` is 0 is left to another model. */
void small_gallery_guard_search(const struct service_call *call,
				const struct gallery_info *galleries, size_t n,
				struct strictness *how);

#endif
