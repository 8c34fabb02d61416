/*
 * The galleries that a policy names, and the rules for ids with which they are created.
 *
 * Thread: any.  Errors: BM_ECONF with "file:line: reason".  Owns: nothing.
 */
#ifndef POLICY_GALLERIES_H
#define POLICY_GALLERIES_H

#include "base/id_rule.h"
#include "policy.h"

struct policy_gallery {
	const char *name; /* belongs to the policy */
	struct id_rule rule;
};

/* Steps to the next gallery in the order of names. The walk begins with all zeros. */
bool policy_next_gallery(const struct policy *policy, struct policy_gallery *gallery);

/* Checks the policy's option `galleries`, while it is loaded. */
int policy_check_galleries(const struct policy *policy, char *message) BM_MUST_CHECK;
/* Writes a line for each gallery whose rule differs. */
void policy_compare_galleries(const struct policy *from, const struct policy *to, FILE *out);

#endif
