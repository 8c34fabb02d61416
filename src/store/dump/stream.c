#include "stream.h"

#include <errno.h>
#include <unistd.h>

#include "base/file.h"

int stream_open(struct dump_stream *stream, int fd)
{
	*stream = (struct dump_stream){.fd = fd, .digest = EVP_MD_CTX_new()};
	return stream->digest && EVP_DigestInit_ex(stream->digest, EVP_sha256(), NULL) == 1
		       ? 0
		       : BM_ENOMEM;
}

void stream_close(struct dump_stream *stream)
{
	EVP_MD_CTX_free(stream->digest);
	bytes_wipe(stream->buffer, sizeof(stream->buffer));
}

int stream_take(struct dump_stream *stream, const void *data, size_t len)
{
	return EVP_DigestUpdate(stream->digest, data, len) == 1 ? 0 : BM_ENOMEM;
}

int stream_flush(struct dump_stream *stream)
{
	const size_t len = stream->len;

	stream->len = 0;
	return file_write_part(stream->fd, stream->buffer, len);
}

int stream_write(struct dump_stream *stream, const void *data, size_t len)
{
	int error = stream_take(stream, data, len);

	for (size_t at = 0, n; !error && stream->fd >= 0 && at < len; at += n) {
		n = sizeof(stream->buffer) - stream->len;
		n = len - at < n ? len - at : n;
		memcpy(stream->buffer + stream->len, (const uint8_t *)data + at, n);
		stream->len += n;
		if (stream->len == sizeof(stream->buffer))
			error = stream_flush(stream);
	}
	return error;
}

/* Whoever feeds the stream knows why it ended early. */
static int stream_fill(struct dump_stream *stream)
{
	const ssize_t n =
		TEMP_FAILURE_RETRY(read(stream->fd, stream->buffer, sizeof(stream->buffer)));

	stream->at = 0;
	stream->len = n > 0 ? (size_t)n : 0;
	return n > 0 ? 0 : BM_EDUMP;
}

int stream_read(struct dump_stream *stream, void *data, size_t len)
{
	for (size_t at = 0, n; at < len; at += n) {
		if (stream->at == stream->len && stream_fill(stream))
			return BM_EDUMP;
		n = len - at < stream->len - stream->at ? len - at : stream->len - stream->at;
		memcpy((uint8_t *)data + at, stream->buffer + stream->at, n);
		stream->at += n;
	}
	return stream_take(stream, data, len);
}

int stream_digest(const struct dump_stream *stream, uint8_t out[DUMP_DIGEST_LEN])
{
	EVP_MD_CTX *copy = EVP_MD_CTX_new();
	int ok = copy && EVP_MD_CTX_copy_ex(copy, stream->digest) == 1 &&
		 EVP_DigestFinal_ex(copy, out, NULL) == 1;

	EVP_MD_CTX_free(copy);
	return ok ? 0 : BM_ENOMEM;
}
