#include "grpc.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "base/base64.h"
#include "base/clock.h"
#include "base/percent.h"
#include "base/populate.h"

#define TIMEOUT_DIGITS 8
/* The first allocation for a message; from there on it doubles. */
#define FIRST_ROOM (64 * 1024)
/* A message of unknown length is often small, and must then count as small. */
#define FIRST_BARE_ROOM (4 * 1024)
/* A large message gets addresses for this many times its room, so that it is seldom copied. */
#define RESERVE 8

int grpc_timeout_parse(const char *s, size_t len, int64_t *ns)
{
	static const struct {
		char unit;
		int64_t ns;
	} units[] = {
		{'n', 1},
		{'u', CLOCK_NS_PER_US},
		{'m', CLOCK_NS_PER_MS},
		{'S', CLOCK_NS_PER_SEC},
		{'M', 60 * CLOCK_NS_PER_SEC},
		{'H', 3600 * CLOCK_NS_PER_SEC},
	};
	int64_t value = 0;

	if (len < 2 || len > TIMEOUT_DIGITS + 1)
		return BM_EINVAL;
	for (size_t i = 0; i < len - 1; i++) {
		if (s[i] < '0' || s[i] > '9')
			return BM_EINVAL;
		value = value * 10 + (s[i] - '0');
	}
	for (size_t i = 0; i < sizeof(units) / sizeof(units[0]); i++) {
		if (units[i].unit != s[len - 1])
			continue;
		if (__builtin_mul_overflow(value, units[i].ns, ns))
			*ns = INT64_MAX;
		return 0;
	}
	return BM_EINVAL;
}

bool grpc_content_type(const char *type, const char *s, size_t len)
{
	size_t n = strlen(type);

	return len >= n && !memcmp(s, type, n) && (len == n || s[n] == '+' || s[n] == ';');
}

char *grpc_message_encode(const char *s, size_t max)
{
	const size_t len = strnlen(s, max);
	char *out = calloc(3 * len + 1, 1), *end = out;

	/* HTTP/2 forbids a space at either end of a value, and the cut may leave one. */
	for (size_t i = 0; out && i < len; i++)
		end = percent_encode((struct bytes){(const uint8_t *)s + i, 1},
				     !i || i + 1 == len ? " " : "", end);
	return out;
}

char *grpc_binary_encode(const uint8_t *data, size_t len)
{
	char *out = malloc(BASE64_TEXT_SIZE(len));

	if (out)
		base64_encode((struct bytes){data, len}, BASE64_UNPADDED, out);
	return out;
}

static bool grpc_lower_hex(const char *s, size_t len)
{
	return strspn(s, "0123456789abcdef") >= len;
}

bool grpc_traceparent_valid(const char *s, size_t len)
{
	char text[56];

	if (len != 55)
		return false;
	memcpy(text, s, len);
	text[len] = '\0';
	return !memcmp(text, "00-", 3) && grpc_lower_hex(text + 3, 32) && text[35] == '-' &&
	       grpc_lower_hex(text + 36, 16) && text[52] == '-' && grpc_lower_hex(text + 53, 2) &&
	       strspn(text + 3, "0") < 32 && strspn(text + 36, "0") < 16;
}

/* A plain realloc would leave the old bytes behind. */
static int grpc_reader_move(struct grpc_reader *reader, size_t size)
{
	uint8_t *data = malloc(size);

	if (!data)
		return BM_ENOMEM;
	if (reader->data) {
		memcpy(data, reader->data, reader->filled);
		bytes_discard(reader->data, reader->filled);
	}
	reader->data = data;
	reader->reserved = size;
	return 0;
}

/* Doubles the room, up to the whole message. Reserved addresses beyond it take no memory. */
static int grpc_reader_grow(struct grpc_reader *reader)
{
	const size_t first = reader->is_bare ? FIRST_BARE_ROOM : FIRST_ROOM;
	const size_t most = reader->len ? reader->len : 1;
	const size_t room = MIN(reader->room ? 2 * reader->room : first, most);
	const bool is_large = room > FIRST_ROOM;

	assert(room > reader->filled);
	if ((!reader->data || room > reader->reserved) &&
	    grpc_reader_move(reader, is_large ? MIN(RESERVE * room, most) : room))
		return BM_ENOMEM;
	if (is_large)
		populate_pages(reader->data + reader->filled, room - reader->filled);
	reader->room = room;
	return 0;
}

static size_t grpc_take(struct bytes *in, uint8_t *to, size_t want)
{
	size_t n = in->len < want ? in->len : want;

	if (!n)
		return 0;
	assert(to);
	memcpy(to, in->data, n);
	in->data += n;
	in->len -= n;
	return n;
}

static int grpc_begin_message(struct grpc_reader *reader)
{
	reader->len = bytes_get_be32(reader->prefix + 1);
	reader->filled = 0;
	if (reader->prefix[0] > 1)
		return BM_EPROTO;
	reader->is_compressed = reader->prefix[0];
	if (reader->is_compressed && !reader->allows_compressed)
		return BM_EUNIMPL;
	if (reader->len > reader->max_message)
		return BM_ETOOBIG;
	return 0;
}

int grpc_reader_expect(struct grpc_reader *reader, const uint64_t *len)
{
	if (len && *len > reader->max_message)
		return BM_ETOOBIG;
	reader->is_bare = true;
	reader->is_compressed = reader->allows_compressed;
	reader->prefix_len = GRPC_PREFIX;
	reader->len = len ? *len : reader->max_message;
	return 0;
}

int grpc_reader_end(struct grpc_reader *reader, uint8_t **data, size_t *len)
{
	if (!reader->data && grpc_reader_grow(reader))
		return BM_ENOMEM;
	*data = reader->data;
	*len = reader->filled;
	reader->data = NULL;
	reader->prefix_len = reader->room = 0;
	return 1;
}

int grpc_reader_take(struct grpc_reader *reader, struct bytes *in, uint8_t **data, size_t *len)
{
	int error;

	if (reader->prefix_len < GRPC_PREFIX) {
		reader->prefix_len += grpc_take(in, reader->prefix + reader->prefix_len,
						GRPC_PREFIX - reader->prefix_len);
		if (reader->prefix_len < GRPC_PREFIX)
			return 0;
		error = grpc_begin_message(reader);
		if (error)
			return error;
	}
	while (!reader->data || reader->filled < reader->len) {
		if (reader->len && !in->len)
			return 0;
		if (reader->filled == reader->room) {
			error = grpc_reader_grow(reader);
			if (error)
				return error;
		}
		reader->filled += grpc_take(
			in, reader->data + reader->filled,
			(reader->room < reader->len ? reader->room : reader->len) - reader->filled);
	}
	if (reader->is_bare)
		return in->len ? BM_ETOOBIG : 0;
	return grpc_reader_end(reader, data, len);
}

bool grpc_reader_inside(const struct grpc_reader *reader)
{
	return reader->prefix_len > 0;
}

void grpc_reader_deinit(struct grpc_reader *reader)
{
	bytes_discard(reader->data, reader->filled);
	reader->data = NULL;
	reader->prefix_len = reader->filled = reader->room = 0;
}
