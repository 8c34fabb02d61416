/*
 * Makes a rule for ids (base/id_rule.h), and brings ids to its normal form.
 *
 * Thread: any.  Errors: none.  Owns: nothing.
 */
#ifndef BASE_TEXT_ID_FORM_H
#define BASE_TEXT_ID_FORM_H

#include "base/id_rule.h"

#define ID_RULE_FAULT_LEN 192

/* Returns NULL, or a sentence about what is wrong, which may be stored in fault. */
const char *id_rule_init(struct id_rule *rule, const char *pattern, unsigned letter_case,
			 const char *ignored, char fault[ID_RULE_FAULT_LEN]);
/* Brings an id to its normal form, in place. False if that is empty, too long or does not match. */
bool id_rule_apply(const struct id_rule *rule, char *id);

#endif
