/*
 * The head of an HTTP/1 request (RFC 9112), as far as fixed pages need it.
 */
#ifndef WATCH_CONSOLE_REQUEST_H
#define WATCH_CONSOLE_REQUEST_H

#include <stdbool.h>
#include <stddef.h>

#include "net/http1/http1.h"

#define REQUEST_HEAD_MAX 8192
#define REQUEST_PATH_MAX 255
#define REQUEST_HOST_MAX 255

struct request {
	bool head;                       /* HEAD, and not GET */
	char path[REQUEST_PATH_MAX + 1]; /* without the query */
	char host[REQUEST_HOST_MAX + 1]; /* without port and brackets; "" where HTTP/1.0 has none */
};

/*
 * Reads the next bytes. Returns 0 until the head is complete. Then returns the HTTP status: 200 if
 * *out is filled in, 400, 405, 414 or 431.
 */
int request_read(struct http1_reader *reader, struct bytes in, struct request *out);

#endif
