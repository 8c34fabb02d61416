/*
 * The patterns of ids, which PCRE2 matches against a whole id, byte by byte.
 *
 * Galleries store their patterns, so the meaning of one may never change, and may not depend on the
 * version of PCRE2. Patterns are therefore a subset of its syntax: no back references, assertions,
 * options or verbs, and no escaped letters but \d, \s, \w and their opposites.
 *
 * Thread: any.  Errors: none.  Owns: nothing.
 */
#ifndef BASE_TEXT_ID_PATTERN_H
#define BASE_TEXT_ID_PATTERN_H

#include <stdbool.h>
#include <stddef.h>

/* Returns false with a sentence in fault, which names the place and the cause. */
bool id_pattern_check(const char *pattern, char *fault, size_t room);
/*
 * The pattern fits a struct id_rule, and the id has at most ID_RULE_ID_MAX bytes. Also returns
 * false without memory, and if a contrived pattern with a count after a group would hold up the
 * caller.
 */
bool id_pattern_matches(const char *pattern, const char *id);

#endif
