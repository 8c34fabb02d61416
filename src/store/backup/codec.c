#include "codec.h"

#include <stdlib.h>

#include "base/protobuf.h"

static void encode_flush(struct encoder *out)
{
	if (!out->error && out->len)
		out->error = out->put(out->ctx, (struct bytes){out->chunk, out->len});
	out->len = 0;
}

void encode_bytes(struct encoder *out, const void *data, size_t len)
{
	for (size_t at = 0, n; at < len; at += n) {
		n = len - at < CODEC_CHUNK - out->len ? len - at : CODEC_CHUNK - out->len;
		memcpy(out->chunk + out->len, (const uint8_t *)data + at, n);
		out->len += n;
		if (out->len == CODEC_CHUNK)
			encode_flush(out);
	}
}

void encode_number(struct encoder *out, uint64_t number)
{
	uint8_t digits[PROTOBUF_VARINT_MAX];

	encode_bytes(out, digits, (size_t)(protobuf_put_varint(digits, number) - digits));
}

void encode_key(struct encoder *out, const struct full_key *key, size_t len)
{
	size_t shared = full_key_shared(&out->last, key);

	shared = shared < len ? shared : len;
	encode_number(out, shared);
	encode_number(out, len - shared);
	encode_bytes(out, key->data + shared, len - shared);
	full_key_copy(&out->last, key, len);
}

int encode_end(struct encoder *out)
{
	encode_flush(out);
	return out->error;
}

bool decode_require(struct decoder *in, bool condition)
{
	if (!in->error && !condition)
		in->error = BM_EBACKUP;
	return !in->error;
}

/* Returns whether a byte is left. */
static bool decode_fill(struct decoder *in)
{
	if (!in->error && !in->left.len)
		in->error = in->get(in->ctx, &in->left);
	return !in->error && in->left.len;
}

void decode_bytes(struct decoder *in, void *data, size_t len)
{
	uint8_t *to = data;

	while (len && decode_require(in, decode_fill(in))) {
		const size_t n = len < in->left.len ? len : in->left.len;

		memcpy(to, in->left.data, n);
		in->left = (struct bytes){in->left.data + n, in->left.len - n};
		to += n;
		len -= n;
	}
	if (len)
		memset(to, 0, len);
}

uint64_t decode_number(struct decoder *in, uint64_t max)
{
	uint64_t number = 0;
	uint8_t digit = 0x80;

	for (unsigned shift = 0; digit & 0x80 && decode_require(in, shift < 64); shift += 7) {
		decode_bytes(in, &digit, 1);
		number |= (uint64_t)(digit & 0x7f) << shift;
	}
	return decode_require(in, number <= max) ? number : 0;
}

void decode_key(struct decoder *in)
{
	const size_t shared = decode_number(in, in->key.len);
	const size_t others = decode_number(in, RECORD_KEY_MAX - shared);

	decode_bytes(in, in->key.data + shared, others);
	in->key.len = shared + others;
}

void decode_end(struct decoder *in)
{
	(void)decode_require(in, !decode_fill(in));
}

void buffer_deinit(struct buffer *buffer)
{
	bytes_discard(buffer->data, buffer->room);
	*buffer = (struct buffer){0};
}

int buffer_reserve(struct buffer *buffer, size_t len)
{
	if (buffer->data && len <= buffer->room)
		return 0;
	buffer_deinit(buffer);
	buffer->data = malloc(len + PIECE_LEN);
	buffer->room = buffer->data ? len + PIECE_LEN : 0;
	return buffer->data ? 0 : BM_ENOMEM;
}
