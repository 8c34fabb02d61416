#include "gzip.h"

#define ZLIB_CONST
#include <endian.h>
#include <limits.h>
#include <malloc.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <zlib.h>

#include "base/priority.h"

/* Deflate needs at least two bits for 258 bytes. */
#define GZIP_MAX_RATIO 1032
/* Adding 16 makes zlib expect the header and the trailer of gzip. */
#define GZIP_WINDOW_BITS (MAX_WBITS + 16)
/* Other threads get the processor after this many bytes. */
#define GZIP_STEP ((size_t)64 << 10)

size_t gzip_announced_size(struct bytes in, size_t limit)
{
	uint32_t size;

	if (in.len < sizeof(size))
		return 0;
	memcpy(&size, in.data + in.len - sizeof(size), sizeof(size));
	size = le32toh(size);
	return size <= limit && size / GZIP_MAX_RATIO <= in.len ? size : 0;
}

static void *gzip_alloc(void *ctx, unsigned n, unsigned size)
{
	(void)ctx;
	return calloc(n, size);
}

static void gzip_free(void *ctx, void *memory)
{
	(void)ctx;
	bytes_discard(memory, malloc_usable_size(memory));
}

/* Adds the bytes that it writes to *size. Returns Z_OK while there is more to do. */
static int gzip_step(z_stream *stream, uint8_t *to, size_t room, size_t *size)
{
	int rc;

	stream->next_out = to;
	stream->avail_out = (unsigned)room;
	rc = inflate(stream, Z_NO_FLUSH);
	*size += room - stream->avail_out;
	(void)priority_work(room - stream->avail_out);
	return rc == Z_STREAM_END && stream->avail_in ? inflateReset(stream) : rc;
}

int gzip_inflate(struct bytes in, size_t limit, uint8_t *to, size_t room, size_t *size)
{
	z_stream stream = {.next_in = in.data,
			   .avail_in = (unsigned)in.len,
			   .zalloc = gzip_alloc,
			   .zfree = gzip_free};
	uint8_t excess[16 << 10];
	int rc = Z_OK;

	*size = 0;
	if (in.len > UINT_MAX)
		return BM_ETOOBIG;
	if (inflateInit2(&stream, GZIP_WINDOW_BITS) != Z_OK)
		return BM_ENOMEM;
	while (rc == Z_OK && *size <= limit)
		rc = *size < room
			     ? gzip_step(&stream, to + *size, MIN(room - *size, GZIP_STEP), size)
			     : gzip_step(&stream, excess, sizeof(excess), size);
	(void)inflateEnd(&stream);
	bytes_wipe(excess, sizeof(excess));
	if (*size > limit)
		return BM_ETOOBIG;
	if (rc == Z_MEM_ERROR)
		return BM_ENOMEM;
	return rc == Z_STREAM_END ? 0 : BM_EINVAL;
}
