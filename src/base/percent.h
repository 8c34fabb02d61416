/*
 * Percent-encoding (RFC 3986).
 *
 * Thread: any.  Errors: BM_EINVAL.  Owns: nothing.
 */
#ifndef BASE_PERCENT_H
#define BASE_PERCENT_H

#include <stdbool.h>

#include "bytes.h"

/* The printable characters that a path of a URL has to encode. */
#define PERCENT_PATH " !\"#$&'()*+,:;<=>?@[\\]^`{|}"

/*
 * Encodes "%", the characters in `reserved`, and all bytes but printable ASCII. out has room for
 * three times the text, and a NUL. Returns the place of that NUL.
 */
char *percent_encode(struct bytes text, const char *reserved, char *out);
/*
 * *len is the room at out, and then the length without the NUL. out may be the text itself. Returns
 * BM_EINVAL if the result is cut, or has kept a "%" that encodes nothing. Only binary data has %00.
 */
int percent_decode(struct bytes text, bool is_binary, char *out, size_t *len) BM_MUST_CHECK;

#endif
