#include "http1.h"

#include <ctype.h>
#include <llhttp.h>
#include <stdlib.h>
#include <strings.h>

struct http1_reader {
	llhttp_t parser;
	void (*body)(void *ctx, struct bytes piece);
	void *ctx;
	struct http1_head head;
	bool has_head;
	uint8_t last; /* the latest byte of the head */
	size_t max_head, head_bytes;
	size_t len, part; /* the bytes in text, and where its unfinished string begins */
	char text[];      /* the target, then names and values, each with a NUL */
};

/* Trailers are ignored. */
static int http1_append(struct http1_reader *reader, const char *data, size_t len)
{
	if (reader->has_head)
		return 0;
	if (len > reader->max_head - reader->len)
		return -1;
	memcpy(reader->text + reader->len, data, len);
	reader->len += len;
	return 0;
}

static int http1_on_text(llhttp_t *parser, const char *data, size_t len)
{
	return http1_append(parser->data, data, len);
}

static int http1_on_text_end(llhttp_t *parser)
{
	struct http1_reader *reader = parser->data;
	int result;

	while (reader->len > reader->part && isblank((uint8_t)reader->text[reader->len - 1]))
		reader->len--;
	result = http1_append(reader, "", 1);
	reader->part = reader->len;
	return result;
}

static int http1_on_name_end(llhttp_t *parser)
{
	struct http1_reader *reader = parser->data;

	for (size_t i = reader->part; i < reader->len; i++) {
		if (isblank((uint8_t)reader->text[i]))
			return -1;
		reader->text[i] = (char)tolower((uint8_t)reader->text[i]);
	}
	return http1_on_text_end(parser);
}

static int http1_on_body(llhttp_t *parser, const char *data, size_t len)
{
	const struct http1_reader *reader = parser->data;

	if (reader->body && len)
		reader->body(reader->ctx, (struct bytes){(const uint8_t *)data, len});
	return 0;
}

/* An offer to change the protocol is ignored. */
static int http1_pause(llhttp_t *parser)
{
	parser->upgrade = 0;
	return HPE_PAUSED;
}

struct http1_reader *http1_reader_new(size_t max_head, void (*body)(void *ctx, struct bytes piece),
				      void *ctx)
{
	static const llhttp_settings_t settings = {
		.on_url = http1_on_text,
		.on_url_complete = http1_on_text_end,
		.on_header_field = http1_on_text,
		.on_header_field_complete = http1_on_name_end,
		.on_header_value = http1_on_text,
		.on_header_value_complete = http1_on_text_end,
		.on_headers_complete = http1_pause,
		.on_body = http1_on_body,
		.on_message_complete = http1_pause,
	};
	struct http1_reader *reader = calloc(1, sizeof(*reader) + max_head + 1);

	if (!reader)
		return NULL;
	llhttp_init(&reader->parser, HTTP_REQUEST, &settings);
	reader->parser.data = reader;
	reader->body = body;
	reader->ctx = ctx;
	reader->max_head = max_head;
	return reader;
}

void http1_reader_free(struct http1_reader *reader)
{
	if (reader)
		bytes_wipe(reader->text, reader->len);
	free(reader);
}

const struct http1_head *http1_head(const struct http1_reader *reader)
{
	return &reader->head;
}

bool http1_next_field(const struct http1_reader *reader, struct http1_field *field)
{
	const char *last = field->value ? field->value : reader->text,
		   *end = reader->text + reader->len;

	field->name = last + strlen(last) + 1;
	if (field->name >= end)
		return false;
	field->value = field->name + strlen(field->name) + 1;
	return field->value < end;
}

static enum http1_event http1_finish_head(struct http1_reader *reader)
{
	const bool is_1_1 = reader->parser.http_minor == 1;
	struct http1_head *head = &reader->head;
	unsigned hosts = 0;

	reader->has_head = true;
	head->method = llhttp_method_name(reader->parser.method);
	head->target = reader->text;
	head->keeps_alive = is_1_1 && llhttp_should_keep_alive(&reader->parser);
	for (struct http1_field field = {0}; http1_next_field(reader, &field);) {
		if (!strcmp(field.name, "host") && !hosts++)
			head->host = field.value;
		if (!strcmp(field.name, "expect"))
			head->expects_continue = is_1_1 && !strcasecmp(field.value, "100-continue");
	}
	if (reader->parser.http_major != 1 || hosts > 1 || (is_1_1 && !hosts))
		return HTTP1_MALFORMED;
	llhttp_resume(&reader->parser);
	return HTTP1_HEAD;
}

/* Before version 9, llhttp accepts a lone CR or LF in some places of a head, and folded lines. */
static bool http1_check_line_ends(struct http1_reader *reader, struct bytes part)
{
	for (size_t i = 0; i < part.len; i++) {
		if ((reader->last == '\r') != (part.data[i] == '\n') ||
		    (reader->last == '\n' && isblank(part.data[i])))
			return false;
		reader->last = part.data[i];
	}
	return true;
}

enum http1_event http1_read(struct http1_reader *reader, struct bytes *in)
{
	const size_t room = reader->has_head ? in->len : reader->max_head - reader->head_bytes;
	struct bytes part = {in->data, in->len < room ? in->len : room};
	const llhttp_errno_t result =
		llhttp_execute(&reader->parser, (const char *)part.data, part.len);

	if (result == HPE_PAUSED)
		part.len =
			(size_t)(llhttp_get_error_pos(&reader->parser) - (const char *)part.data);
	else if (result != HPE_OK)
		return HTTP1_MALFORMED;
	*in = (struct bytes){in->data + part.len, in->len - part.len};
	if (reader->has_head)
		return result == HPE_PAUSED ? HTTP1_END : HTTP1_MORE;
	reader->head_bytes += part.len;
	if (!http1_check_line_ends(reader, part))
		return HTTP1_MALFORMED;
	if (result == HPE_PAUSED)
		return http1_finish_head(reader);
	return reader->head_bytes < reader->max_head ? HTTP1_MORE : HTTP1_HEAD_TOO_LARGE;
}

const char *http1_status_text(int status)
{
	static const struct {
		int status;
		const char *text;
	} texts[] = {
		{200, "OK"},
		{400, "Bad Request"},
		{401, "Unauthorized"},
		{403, "Forbidden"},
		{404, "Not Found"},
		{405, "Method Not Allowed"},
		{409, "Conflict"},
		{414, "URI Too Long"},
		{415, "Unsupported Media Type"},
		{421, "Misdirected Request"},
		{429, "Too Many Requests"},
		{431, "Request Header Fields Too Large"},
		{499, "Client Closed Request"},
		{501, "Not Implemented"},
		{503, "Service Unavailable"},
		{504, "Gateway Timeout"},
	};

	for (size_t i = 0; i < sizeof(texts) / sizeof(texts[0]); i++) {
		if (texts[i].status == status)
			return texts[i].text;
	}
	return "Internal Server Error";
}
