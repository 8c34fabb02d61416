/*
 * Decompresses gzip (RFC 1952) into memory of a fixed size. zlib's own buffers are wiped.
 *
 * Thread: any.  Errors: BM_EINVAL for damaged input, BM_ETOOBIG, BM_ENOMEM.  Owns: nothing.
 */
#ifndef NET_GZIP_H
#define NET_GZIP_H

#include "base/bytes.h"
#include "biomatch/error.h"

/*
 * Returns the size that the input's trailer announces, or 0 if that is impossible or above the
 * limit. It is too small if the input has several members, and a sender can lie.
 */
size_t gzip_announced_size(struct bytes in, size_t limit);
/*
 * Writes at most room bytes, and sets *size to the true size, which may be larger, as snprintf
 * does. It stops with BM_ETOOBIG once the size exceeds the limit.
 */
int gzip_inflate(struct bytes in, size_t limit, uint8_t *to, size_t room,
		 size_t *size) BM_MUST_CHECK;

#endif
