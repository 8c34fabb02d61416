#include "memstream.h"

#include <stdbool.h>
#include <stdlib.h>
#include <string.h>

#define MEMSTREAM_ROOM 256

struct memstream {
	char *data; /* NULL once something was lost */
	size_t len, room;
	char **text;
	size_t *text_len;
};

static void memstream_publish(const struct memstream *stream)
{
	if (stream->data)
		stream->data[stream->len] = '\0';
	*stream->text = stream->data;
	*stream->text_len = stream->data ? stream->len : 0;
}

static ssize_t memstream_write(void *cookie, const char *data, size_t len)
{
	struct memstream *stream = cookie;

	if (stream->data && len >= stream->room - stream->len) {
		char *larger = realloc(stream->data, stream->room = 2 * (stream->len + len));

		if (!larger)
			free(stream->data);
		stream->data = larger;
	}
	if (stream->data) {
		memcpy(stream->data + stream->len, data, len);
		stream->len += len;
	}
	memstream_publish(stream);
	return stream->data ? (ssize_t)len : 0;
}

/* For ftell and rewind alone. */
static int memstream_seek(void *cookie, off64_t *offset, int whence)
{
	struct memstream *stream = cookie;

	if (*offset)
		return -1;
	if (whence == SEEK_SET)
		stream->len = 0;
	*offset = (off64_t)stream->len;
	memstream_publish(stream);
	return 0;
}

static int memstream_close(void *cookie)
{
	const bool is_whole = ((struct memstream *)cookie)->data;

	memstream_publish(cookie);
	free(cookie);
	return is_whole ? 0 : EOF;
}

FILE *memstream_open(char **text, size_t *len)
{
	static const cookie_io_functions_t functions = {
		.write = memstream_write, .seek = memstream_seek, .close = memstream_close};
	struct memstream *stream = malloc(sizeof(*stream));
	char *data = malloc(MEMSTREAM_ROOM);
	FILE *file = stream && data ? fopencookie(stream, "w", functions) : NULL;

	if (!file) {
		free(data);
		free(stream);
		return NULL;
	}
	*stream = (struct memstream){.room = MEMSTREAM_ROOM, .text = text, .text_len = len};
	stream->data = data;
	return file;
}
