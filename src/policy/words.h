/* The values of a policy as a review prints them. */
#ifndef POLICY_WORDS_H
#define POLICY_WORDS_H

#include "option.h"

/* Returns an option's value as a description has it, for the caller to free; NULL without memory.
 */
char *words_of_option(const struct policy_option *option, const struct policy_purpose *purpose);
/* Writes that text so that nobody can misread it: "6 minutes", "0.05 (one stranger in 20)". */
void words_put_value(const struct policy_option *option, const char *text, FILE *out);
/* Writes a text with each time spelt out. */
void words_put_times(const char *text, FILE *out);
/* Returns whether the policy has a purpose for gates that the group may use. */
bool words_is_gate(const struct policy *policy, const struct estate_group *group);
/* Writes "; 376 gates use this purpose", or nothing if the estate lists none. */
void words_put_users(const struct policy *policy, const struct policy_purpose *purpose, FILE *out);

#endif
