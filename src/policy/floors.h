/* Finds the purposes that admit people by a search, and are looser the fewer people they search. */
#ifndef POLICY_FLOORS_H
#define POLICY_FLOORS_H

#include "review.h"

/* The floor of doors.yaml. docs/doors-reference.md has the figures by which it was chosen. */
#define FLOORS_FMR 0.000002

/* Reports each such purpose with the line to add, unless it states search_fmr. */
void policy_review_floors(const struct policy *policy, const struct policy_adviser *to);

#endif
