/*
 * The rule for the subject ids of a gallery: a normal form, and a pattern that it has to match.
 * text/id_form.h makes and applies rules.
 *
 * Thread: any.  Errors: none.  Owns: nothing.
 */
#ifndef BASE_ID_RULE_H
#define BASE_ID_RULE_H

#include <stdbool.h>
#include <stdint.h>

/* Bytes of the longest id. */
#define ID_RULE_ID_MAX 128

enum id_rule_case { ID_RULE_AS_WRITTEN, ID_RULE_UPPER, ID_RULE_LOWER };

/* As it is stored. All zeros is no rule. */
struct id_rule {
	char pattern[224];   /* "" for any id */
	char ignored[31];    /* characters that the normal form leaves out */
	uint8_t letter_case; /* enum id_rule_case */
};

_Static_assert(sizeof(struct id_rule) == 256, "no padding in stored structs");

static inline bool id_rule_is_set(const struct id_rule *rule)
{
	return *rule->pattern || *rule->ignored || rule->letter_case;
}

/* Whether the texts of one that was read from somewhere end. */
static inline bool id_rule_is_whole(const struct id_rule *rule)
{
	return !rule->pattern[sizeof(rule->pattern) - 1] &&
	       !rule->ignored[sizeof(rule->ignored) - 1];
}

/*
 * A spelling says how an id differs from its normal form, and holds nothing else of it: that of
 * "a123456(3)" is "~######(#)". Its marks stand for the next byte of the normal form: as it is, in
 * the other letter case, in full width, and both. Any other byte, or one after a backslash, is
 * inserted.
 */
#define ID_SPELLING_MARKS "#~@%"
#define ID_SPELLING_SIZE  (2 * ID_RULE_ID_MAX + 1)

/* Returns false if the id does not differ from its normal form. */
bool id_rule_spelling_of(const struct id_rule *rule, const char *id, char out[ID_SPELLING_SIZE]);
/* Writes a normal form in a spelling. Returns false if the spelling is for another length. */
bool id_spell(const char *spelling, const char *normal, char out[ID_RULE_ID_MAX + 1]);

#endif
