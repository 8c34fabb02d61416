/*
 * Encodes and decodes bytes, numbers and keys in a stream of chunks. The first error is kept, and
 * all later reads return zero.
 */
#ifndef STORE_BACKUP_CODEC_H
#define STORE_BACKUP_CODEC_H

#include "format.h"

#define CODEC_CHUNK 32768

struct encoder {
	int (*put)(void *ctx, struct bytes chunk);
	void *ctx;
	int error;
	struct full_key last;
	size_t len;
	uint8_t chunk[CODEC_CHUNK];
};

void encode_bytes(struct encoder *out, const void *data, size_t len);
void encode_number(struct encoder *out, uint64_t number);
/* Writes the first len bytes of a key. */
void encode_key(struct encoder *out, const struct full_key *key, size_t len);
/* Flushes the buffer, and returns the first error. */
int encode_end(struct encoder *out) BM_MUST_CHECK;

struct decoder {
	int (*get)(void *ctx, struct bytes *chunk); /* an empty chunk ends the stream */
	void *ctx;
	int error; /* BM_EBACKUP if the stream ends early or is invalid */
	struct bytes left;
	struct full_key key; /* the key that was read last */
};

void decode_bytes(struct decoder *in, void *data, size_t len);
/* A number above max is invalid. */
uint64_t decode_number(struct decoder *in, uint64_t max);
void decode_key(struct decoder *in);
/* Makes the stream invalid unless a condition holds; returns whether it is valid. */
bool decode_require(struct decoder *in, bool condition);
/* The stream has to end here. */
void decode_end(struct decoder *in);

/* Memory that grows. */
struct buffer {
	uint8_t *data;
	size_t room;
};

/* The content is lost if it has to grow. */
int buffer_reserve(struct buffer *buffer, size_t len) BM_MUST_CHECK;
void buffer_deinit(struct buffer *buffer);

#endif
