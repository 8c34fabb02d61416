/*
 * A text in memory as UTF-8, also if it arrives in UTF-16 or behind a byte order mark. iconv would
 * leave parts of the text in buffers that are not wiped.
 *
 * Thread: any.  Errors: BM_EINVAL for malformed UTF-16, BM_ENOMEM.  Owns: a converted copy.
 */
#ifndef BASE_UNICODE_H
#define BASE_UNICODE_H

#include "biomatch/error.h"
#include "bytes.h"

struct unicode_text {
	struct bytes utf8; /* without the mark; points into the input or at the copy */
	uint8_t *copy;     /* NULL if the input is UTF-8 */
};

/*
 * UTF-16 without a mark is recognised if it begins with a character of ASCII, as JSON does. UTF-8
 * is not validated. After a failure, there is nothing to release.
 */
int unicode_text_init(struct unicode_text *text, struct bytes in) BM_MUST_CHECK;
/* Wipes and frees the copy. */
void unicode_text_deinit(struct unicode_text *text);
/* Writes a code point as UTF-8, and returns the number of bytes, from 1 to 4. */
size_t unicode_put_utf8(uint8_t *to, uint32_t code);

#endif
