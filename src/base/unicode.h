/*
 * The one way from bytes to text. iconv reads them in the encoding that the user has named, or else
 * in that of their byte order mark, or else as UTF-8. Nothing is guessed from the content.
 *
 * Thread: any.  Errors: BM_EINVAL if the bytes are not in that encoding, BM_ENOMEM.
 * Owns: a converted copy.
 */
#ifndef BASE_UNICODE_H
#define BASE_UNICODE_H

#include <iconv.h>
#include <stdbool.h>

#include "biomatch/error.h"
#include "bytes.h"

#define UNICODE_UTF8 "UTF-8"
/* The byte order mark, as every encoding has it after its conversion. */
#define UNICODE_MARK "\xef\xbb\xbf"
/* What a caller has to do if its JSON is not text. */
#define UNICODE_JSON_ADVICE                                                                        \
	"send UTF-8, or UTF-16 with a byte order mark or with its charset in Content-Type"

/* Returns the encoding whose byte order mark the bytes begin with, or NULL. */
const char *unicode_find_mark(struct bytes start);
/*
 * Returns the charset of a Content-Type, or NULL unless it is UTF-16 or UTF-32. Clients name other
 * charsets by default, whatever they send, and no caller may choose the modules that iconv loads.
 */
const char *unicode_find_charset(struct bytes content_type);

/* The encoding is a name that iconv(1) knows. Returns BM_EINVAL for any other. */
int unicode_open(const char *encoding, iconv_t *out) BM_MUST_CHECK;
/*
 * Advances *in, and leaves an incomplete last character there. *len is the room at out, and then
 * the number of bytes that were written, also after an error.
 */
int unicode_convert(iconv_t converter, struct bytes *in, uint8_t *out, size_t *len) BM_MUST_CHECK;
void unicode_close(iconv_t converter);

struct unicode_text {
	struct bytes utf8; /* without the mark; points into the input or into the copy */
	uint8_t *copy;     /* NULL if the input is UTF-8, which is not validated */
	size_t copy_len;
};

/* charset is a result of unicode_find_charset. After a failure, there is nothing to release. */
int unicode_text_init(struct unicode_text *text, struct bytes in,
		      const char *charset) BM_MUST_CHECK;
/* Wipes and frees the copy. */
void unicode_text_deinit(struct unicode_text *text);

/*
 * Returns the length of the first character, or 0 if it is not valid UTF-8 (RFC 3629). The C client
 * needs this, and does not link libunistring.
 */
size_t unicode_read(struct bytes utf8, uint32_t *code);
/* Writes a code point as UTF-8, and returns the number of bytes, from 1 to 4. */
size_t unicode_put_utf8(uint8_t *to, uint32_t code);
/* Returns whether a character controls a terminal, or the line or direction of what follows. */
bool unicode_is_control(uint32_t code);

#endif
