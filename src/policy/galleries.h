/*
 * The galleries that a policy names, the rules for ids with which they are created, and their
 * rules for standing and admission.
 *
 * Thread: any.  Errors: none.  Owns: nothing.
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

/* Returns the name of a gallery's standing. Unless the policy states one, that is the argument. */
const char *policy_standing(const struct policy *policy, const char *gallery);
/* Returns the least rank that erases a subject under an adverse finding; 0 if anybody may. */
unsigned policy_erase_rank(const struct policy *policy, const char *gallery);
/* Returns how long an id is reserved after a merge or a move; 0 if it is free at once. */
uint64_t policy_reserve_ms(const struct policy *policy, const char *gallery);
/* Returns whether the gallery's cases offer the finding NEW_DOCUMENT. */
bool policy_new_documents(const struct policy *policy, const char *gallery);
/*
 * Returns the gallery, then each other with the same standing, and then NULL. *at begins at 0, or
 * at 1 for the others alone.
 */
const char *policy_next_sharing(const struct policy *policy, const char *gallery, size_t *at);
/*
 * Returns the rules for a write to a gallery: the purpose's, or the gallery's if they are stricter.
 * They always have a target_fmr. A purpose without target_fpir searches for no duplicates.
 */
struct policy_purpose policy_admission(const struct policy *policy,
				       const struct policy_purpose *purpose, const char *gallery);
/*
 * Returns the terms of a case about two ids on file; keep_ms is 0 if no purpose opens one. They are
 * the strictest of the gallery's counters, so the caller's purpose cannot make one officer enough.
 * The case holds no picture or template, so the longest `keep` does no harm.
 */
struct policy_cases policy_duplicate_terms(const struct policy *policy, const char *gallery);

#endif
