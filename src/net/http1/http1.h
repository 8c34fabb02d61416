/*
 * Reads one request of HTTP/1.0 or 1.1 (RFC 9112) with llhttp, and bounds its head.
 *
 * Thread: one at a time for each reader.
 * Errors: a bad request yields the HTTP status to answer with.
 * Owns: a copy of the head, which is wiped. The body is not copied.
 */
#ifndef NET_HTTP1_HTTP1_H
#define NET_HTTP1_HTTP1_H

#include <stdbool.h>

#include "base/bytes.h"

struct http1_reader;

/* Reading continues only after the first two. */
enum http1_event {
	HTTP1_MORE, /* the input is used up */
	HTTP1_HEAD, /* the head is complete; read on, even if no input is left */
	HTTP1_END,  /* the request is complete; the input that is left belongs to the next */
	HTTP1_MALFORMED = 400,
	HTTP1_HEAD_TOO_LARGE = 431,
};

/* The strings live as long as the reader. */
struct http1_head {
	const char *method, *target;
	const char *host; /* NULL if a request of HTTP/1.0 has none */
	bool keeps_alive, expects_continue;
};

/* The name is in lower case, and the value is trimmed. */
struct http1_field {
	const char *name, *value;
};

/* body gets the pieces of the body, and may be NULL. Returns NULL if memory is out. */
struct http1_reader *http1_reader_new(size_t max_head, void (*body)(void *ctx, struct bytes piece),
				      void *ctx);
/* Accepts NULL. */
void http1_reader_free(struct http1_reader *reader);
/* Consumes bytes from the front of *in, up to the next event. */
enum http1_event http1_read(struct http1_reader *reader, struct bytes *in);

/* These two are valid from HTTP1_HEAD on. */
const struct http1_head *http1_head(const struct http1_reader *reader);
/* Moves to the next field, or from a zeroed one to the first. Returns false after the last. */
bool http1_next_field(const struct http1_reader *reader, struct http1_field *field);

/* Returns the reason phrase of a status. */
const char *http1_status_text(int status);

#endif
