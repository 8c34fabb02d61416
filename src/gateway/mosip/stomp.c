#include "stomp.h"

#include <string.h>

#include "base/parse.h"

/* A frame's head ends with an empty line, whose end may be CR LF as every other's. */
static size_t stomp_head_len(const uint8_t *data, size_t len)
{
	for (const uint8_t *at = data, *end = data + len;
	     (at = memchr(at, '\n', (size_t)(end - at))); at++) {
		if (at + 1 < end && at[1] == '\n')
			return (size_t)(at - data) + 2;
		if (at + 2 < end && at[1] == '\r' && at[2] == '\n')
			return (size_t)(at - data) + 3;
	}
	return 0;
}

/* Ends the line that text begins with, and returns the next one. */
static char *stomp_cut_line(char *text)
{
	char *end = strchr(text, '\n');

	if (end > text && end[-1] == '\r')
		end[-1] = '\0';
	*end = '\0';
	return end + 1;
}

static int stomp_unescape(char *text)
{
	static const char escapes[] = "n\nr\rc:\\\\";
	char *to = text;

	for (; *text; text++) {
		const char *at;

		if (*text != '\\') {
			*to++ = *text;
			continue;
		}
		text++;
		at = *text ? strchr(escapes, *text) : NULL;
		/* What stands for a character is at even places. */
		if (!at || (at - escapes) % 2)
			return BM_EPROTO;
		*to++ = at[1];
	}
	*to = '\0';
	return 0;
}

static int stomp_read_header(char *line, struct stomp_frame *out)
{
	char *value = strchr(line, ':');
	/* STOMP 1.0 has no escapes, and CONNECTED is written as there. */
	bool is_plain = !strcmp(out->command, "CONNECTED");

	if (!value || out->n == STOMP_MAX_HEADERS)
		return BM_EPROTO;
	*value++ = '\0';
	if (!is_plain && (stomp_unescape(line) || stomp_unescape(value)))
		return BM_EPROTO;
	out->headers[out->n].name = line;
	out->headers[out->n++].value = value;
	return 0;
}

/* The length of the body, or SIZE_MAX where it ends with the first NUL. */
static int stomp_body_len(const uint8_t *head, size_t len, size_t *out)
{
	static const char name[] = "\ncontent-length:";
	const char *at = memmem(head, len, name, sizeof(name) - 1);
	uint64_t value = 0;
	char digits[20];
	size_t n;

	*out = SIZE_MAX;
	if (!at)
		return 0;
	at += sizeof(name) - 1;
	n = strspn(at, "0123456789");
	if (n >= sizeof(digits))
		return BM_EPROTO;
	memcpy(digits, at, n);
	digits[n] = '\0';
	if (parse_uint(digits, 0, UINT32_MAX, &value))
		return BM_EPROTO;
	*out = (size_t)value;
	return 0;
}

static int stomp_read_head(uint8_t *data, size_t len, struct stomp_frame *out)
{
	char *line = (char *)data, *end = line + len;
	int error = 0;

	out->command = line;
	for (line = stomp_cut_line(line); !error && line < end;) {
		char *next = stomp_cut_line(line);

		if (*line)
			error = stomp_read_header(line, out);
		line = next;
	}
	return error;
}

int stomp_read(uint8_t *data, size_t len, struct stomp_frame *out, size_t *used)
{
	size_t skip = 0, head, body;
	const uint8_t *end;

	*out = (struct stomp_frame){0};
	/* Between frames are line ends: signs of life. */
	while (skip < len && (data[skip] == '\n' || data[skip] == '\r'))
		skip++;
	*used = skip;
	data += skip;
	len -= skip;
	head = stomp_head_len(data, len);
	if (!head)
		return len > STOMP_MAX_HEAD ? BM_EPROTO : 0;
	if (head > STOMP_MAX_HEAD || memchr(data, '\0', head) || stomp_body_len(data, head, &body))
		return BM_EPROTO;
	out->has_length = body != SIZE_MAX;
	if (out->has_length)
		end = len - head > body ? data + head + body : NULL;
	else
		end = memchr(data + head, '\0', len - head);
	if (!end)
		return 0;
	if (*end)
		return BM_EPROTO;
	out->body = (struct bytes){data + head, (size_t)(end - data) - head};
	*used += (size_t)(end - data) + 1;
	return stomp_read_head(data, head, out);
}

int stomp_read_part(uint8_t *data, size_t len, struct stomp_frame *out, size_t *left)
{
	size_t head = stomp_head_len(data, len), body;

	*out = (struct stomp_frame){0};
	if (!head || head > STOMP_MAX_HEAD || memchr(data, '\0', head) ||
	    stomp_body_len(data, head, &body))
		return BM_EPROTO;
	*left = body == SIZE_MAX ? SIZE_MAX : head + body + 1 - len;
	return stomp_read_head(data, head, out);
}

const char *stomp_value(const struct stomp_frame *frame, const char *name)
{
	/* Of repeated headers the first counts. */
	for (size_t i = 0; i < frame->n; i++) {
		if (!strcmp(frame->headers[i].name, name))
			return frame->headers[i].value;
	}
	return "";
}

void stomp_begin(FILE *out, const char *command)
{
	fprintf(out, "%s\n", command);
}

static void stomp_escape(FILE *out, const char *text)
{
	for (; *text; text++) {
		switch (*text) {
		case '\n':
			fputs("\\n", out);
			break;
		case '\r':
			fputs("\\r", out);
			break;
		case ':':
			fputs("\\c", out);
			break;
		case '\\':
			fputs("\\\\", out);
			break;
		default:
			fputc(*text, out);
		}
	}
}

void stomp_header(FILE *out, const char *name, const char *value)
{
	stomp_escape(out, name);
	fputc(':', out);
	stomp_escape(out, value);
	fputc('\n', out);
}

void stomp_plain_header(FILE *out, const char *name, const char *value)
{
	fprintf(out, "%s:%s\n", name, value);
}

void stomp_end(FILE *out, const char *body)
{
	fprintf(out, "\n%s", body);
	fputc('\0', out);
}
