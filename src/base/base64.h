/*
 * Base64 (RFC 4648).
 *
 * Thread: any.  Errors: BM_EINVAL.  Owns: nothing.
 */
#ifndef BASE_BASE64_H
#define BASE_BASE64_H

#include "bytes.h"

/* The room for the text of len bytes with its NUL, and for the bytes of len characters. */
#define BASE64_TEXT_SIZE(len)  (((len) + 2) / 3 * 4 + 1)
#define BASE64_BYTES_SIZE(len) ((len) / 4 * 3 + 3)

#define BASE64_LINE_ENDS "\r\n"
#define BASE64_SPACES    " \t\r\n"

/* The form for URLs has no padding either. */
enum base64_form { BASE64_PADDED, BASE64_UNPADDED, BASE64_URL };

/* Returns the length of the text. The data must be shorter than 1 GiB. */
size_t base64_encode(struct bytes data, enum base64_form form, char *out);
/*
 * Accepts all three forms, and ignores the characters in `skipped`. out may be the text itself. It
 * is overwritten after an error, too.
 */
int base64_decode(struct bytes text, const char *skipped, uint8_t *out, size_t *len) BM_MUST_CHECK;

#endif
