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

struct bytes stream_next_of_file(void *file)
{
	struct dump_stream *stream = file;
	const ssize_t n =
		TEMP_FAILURE_RETRY(read(stream->fd, stream->buffer, sizeof(stream->buffer)));

	return (struct bytes){stream->buffer, n > 0 ? (size_t)n : 0};
}

/* An early end is BM_EDUMP. The caller that provides the source has the real cause. */
int stream_read(struct dump_stream *stream, void *data, size_t len)
{
	struct bytes *unread = &stream->unread;

	for (size_t at = 0, n; at < len; at += n) {
		if (!unread->len)
			*unread = stream->source.next(stream->source.ctx);
		if (!unread->len)
			return BM_EDUMP;
		n = len - at < unread->len ? len - at : unread->len;
		memcpy((uint8_t *)data + at, unread->data, n);
		*unread = (struct bytes){unread->data + n, unread->len - n};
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
