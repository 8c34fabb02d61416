/*
 * Records in a stream: a length, four bytes, big-endian, and a packed DumpRecord.
 */
#ifndef STORE_DUMP_STREAM_H
#define STORE_DUMP_STREAM_H

#include <openssl/evp.h>

#include "biomatch/arena.h"
#include "biomatch/v1/dump.pb-c.h"
#include "dump.h"

#define DUMP_FORMAT "biomatch-dump-1"
/* The longest is a picture; a subject with all its encounters is below half of it. */
#define DUMP_RECORD_MAX (GALLERY_IMAGE_MAX + ((size_t)1 << 20))
/* Of a record unpacked. */
#define DUMP_MEMORY     ((size_t)8 << 20)
#define DUMP_DIGEST_LEN DUMP_SHA256_LEN

_Static_assert(GALLERY_MAX_ENCOUNTERS *(PACK_MAX_DIM * sizeof(float) + 1024) < DUMP_RECORD_MAX / 2,
	       "every subject fits");
_Static_assert(GALLERY_IMAGE_MAX + 8192 < DUMP_RECORD_MAX, "every picture and item fits");

/* A stream and the digest of what has passed. */
struct dump_stream {
	int fd; /* negative for the digest alone */
	EVP_MD_CTX *digest;
	struct dump_counts counts;
	struct dump_source source; /* of a stream that is read */
	struct bytes unread;
	size_t len; /* the bytes in the buffer that are not written yet */
	uint8_t buffer[32768];
};

int stream_open(struct dump_stream *stream, int fd) BM_MUST_CHECK;
void stream_close(struct dump_stream *stream);
/* Takes bytes that were read or are to be written into the digest. */
int stream_take(struct dump_stream *stream, const void *data, size_t len) BM_MUST_CHECK;
/* These pass the bytes through the digest. The input's end is BM_EDUMP. */
int stream_write(struct dump_stream *stream, const void *data, size_t len) BM_MUST_CHECK;
int stream_flush(struct dump_stream *stream) BM_MUST_CHECK;
int stream_read(struct dump_stream *stream, void *data, size_t len) BM_MUST_CHECK;
/* A dump_source that reads the file of another stream into its buffer. */
struct bytes stream_next_of_file(void *file);
/* The digest of what has passed by now. */
int stream_digest(const struct dump_stream *stream, uint8_t out[DUMP_DIGEST_LEN]) BM_MUST_CHECK;

#endif
