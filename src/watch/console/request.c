#include "request.h"

#include <string.h>

/* Copies up to one of the stops. Returns false if that is too long, or not printable. */
static bool request_copy(const char *from, const char *stops, char *to, size_t max)
{
	const size_t len = strcspn(from, stops);

	if (!len || len > max)
		return false;
	for (size_t i = 0; i < len; i++) {
		if (from[i] <= ' ' || from[i] > '~')
			return false;
		to[i] = from[i];
	}
	to[len] = '\0';
	return true;
}

/* "name", "name:port", "[::1]:port" */
static bool request_take_host(const char *value, char out[REQUEST_HOST_MAX + 1])
{
	const bool has_brackets = *value == '[';

	return request_copy(value + has_brackets, has_brackets ? "]" : ":", out, REQUEST_HOST_MAX);
}

static int request_take_head(const struct http1_head *head, struct request *out)
{
	*out = (struct request){.head = !strcmp(head->method, "HEAD")};
	if (*head->target != '/')
		return 400;
	/* OPTIONS is the default of HAProxy's health checks, and is answered like GET. */
	if (!out->head && strcmp(head->method, "GET") != 0 && strcmp(head->method, "OPTIONS") != 0)
		return 405;
	if (!request_copy(head->target, "?", out->path, REQUEST_PATH_MAX))
		return 414;
	return !head->host || request_take_host(head->host, out->host) ? 200 : 400;
}

int request_read(struct http1_reader *reader, struct bytes in, struct request *out)
{
	const enum http1_event event = http1_read(reader, &in);

	if (event == HTTP1_MORE)
		return 0;
	return event == HTTP1_HEAD ? request_take_head(http1_head(reader), out) : (int)event;
}
