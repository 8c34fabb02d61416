/*
 * Texts that look the same and differ in their bytes, and names that are mistyped.
 *
 * The plain spelling of a text has no control or invisible characters, no space at either end, no
 * other space than U+0020, no full-width forms of ASCII, and composed accents (NFC). It keeps the
 * letter case. This is close to the rules for user names in RFC 8265.
 *
 * Thread: any.  Errors: BM_EINVAL (not UTF-8, or too long), BM_ENOMEM.  Owns: nothing.
 */
#ifndef BASE_TEXT_SPELLING_H
#define BASE_TEXT_SPELLING_H

#include <stdbool.h>
#include <stddef.h>

#include "biomatch/error.h"

/* Bytes of the longest text, with its NUL. */
#define SPELLING_MAX       4096
#define SPELLING_CAUSE_LEN 128

bool spelling_is_ascii(const char *text);
int spelling_plain(const char *text, char *out, size_t room) BM_MUST_CHECK;
/* The plain spelling without letter case, for comparisons. */
int spelling_fold(const char *text, char *out, size_t room) BM_MUST_CHECK;
/*
 * Whether a text differs from its plain spelling. cause then continues a sentence about it, without
 * quoting it: "has a carriage return (U+000D) at its end; remove it".
 */
bool spelling_is_odd(const char *text, char cause[SPELLING_CAUSE_LEN]);
/* Whether two names differ at most in letter case, spaces and punctuation. */
bool spelling_alike(const char *a, const char *b);
/* The one of names, which end with NULL, that is most like word; NULL where none is close. */
const char *spelling_nearest(const char *word, const char *const *names);

#endif
