/* Which settings of a policy may be slips of the pen. compare.c puts the results into lines. */
#ifndef POLICY_DOUBTS_H
#define POLICY_DOUBTS_H

#include "option.h"
#include "review.h"

#define DOUBTS_WHY_LEN 512

/* The policy under review. former and facts may be NULL. */
struct doubts_scope {
	const struct policy *policy, *former;
	const struct policy_facts *facts;
};

/* The reasons to doubt one setting, each behind "; ". All zeros means that there is none. */
struct doubts {
	char why[DOUBTS_WHY_LEN];
	bool is_new;
};

/*
 * Adds the reasons that a rule of the tables finds in a value. `was` is the former policy's value.
 * Both may be NULL. The purpose is only needed for a rule about galleries.
 */
void doubts_of_value(const struct doubts_scope *scope, const struct policy_doubt *rule,
		     const struct policy_purpose *purpose, const struct yaml_value *value,
		     const struct yaml_value *was, struct doubts *out);
/* Judges an entry of `galleries` that is in one of the two policies. */
struct doubts doubts_of_rules(const struct doubts_scope *scope, const char *gallery);
/* These judge a purpose or a group that only the former policy has. */
struct doubts doubts_of_lost_purpose(const struct doubts_scope *scope,
				     const struct policy_purpose *lost);
/* `added` has the groups whose site and class are new, and ends with NULL. */
struct doubts doubts_of_lost_group(const struct doubts_scope *scope,
				   const struct estate_group *lost,
				   const struct estate_group *const *added);
/* Returns whether a policy has a group of the same site and class. */
bool doubts_has_post(const struct policy *policy, const struct estate_group *group);

#endif
