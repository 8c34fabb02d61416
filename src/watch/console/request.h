/*
 * The head of an HTTP/1 request (RFC 9112), as far as fixed pages need it.
 */
#ifndef WATCH_CONSOLE_REQUEST_H
#define WATCH_CONSOLE_REQUEST_H

#include <stdbool.h>
#include <stddef.h>

#include "base/bytes.h"

#define REQUEST_PATH_MAX 255
#define REQUEST_HOST_MAX 255

struct request {
	bool head;                       /* HEAD, and not GET */
	char path[REQUEST_PATH_MAX + 1]; /* without the query */
	char host[REQUEST_HOST_MAX + 1]; /* without port and brackets; "" where HTTP/1.0 has none */
};

/*
 * Reads what stands before the empty line. The HTTP status that it has earned: 200 where *out is
 * filled in, 400, 405 or 414.
 */
int request_parse(struct bytes head, struct request *out);

#endif
