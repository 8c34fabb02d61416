#include "fetch.h"

#include <errno.h>
#include <netdb.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

/* More than any daemon sends: its families are bounded. */
#define MAX_PAGE ((size_t)16 << 20)

static int fetch_open_socket(const struct addrinfo *at, uint32_t timeout_ms)
{
	const struct timeval wait = {.tv_sec = timeout_ms / 1000,
				     .tv_usec = (suseconds_t)(timeout_ms % 1000) * 1000};
	int fd = socket(at->ai_family, at->ai_socktype | SOCK_CLOEXEC, at->ai_protocol);

	if (fd >= 0 && !setsockopt(fd, SOL_SOCKET, SO_SNDTIMEO, &wait, sizeof(wait)) &&
	    !setsockopt(fd, SOL_SOCKET, SO_RCVTIMEO, &wait, sizeof(wait)) &&
	    !connect(fd, at->ai_addr, at->ai_addrlen))
		return fd;
	if (fd >= 0)
		close(fd);
	return -1;
}

static int fetch_dial(const char *host, uint16_t port, uint32_t timeout_ms)
{
	const struct addrinfo hints = {.ai_socktype = SOCK_STREAM};
	struct addrinfo *list;
	char service[8];
	int fd = -1;

	snprintf(service, sizeof(service), "%u", port);
	if (getaddrinfo(host, service, &hints, &list))
		return -1;
	for (const struct addrinfo *at = list; at && fd < 0; at = at->ai_next)
		fd = fetch_open_socket(at, timeout_ms);
	freeaddrinfo(list);
	return fd;
}

/* All that comes until the end, with a NUL behind it. */
static int fetch_read_all(int fd, char **out)
{
	size_t room = 64 << 10, len = 0;
	char *text = malloc(room), *larger;
	ssize_t n = 1;
	int error = text ? 0 : BM_ENOMEM;

	while (!error && n > 0) {
		if (room - len < 2) {
			larger = room < MAX_PAGE ? realloc(text, 2 * room) : NULL;
			error = larger ? 0 : BM_ENOMEM;
			text = larger ? larger : text;
			room *= 2;
			continue;
		}
		n = recv(fd, text + len, room - len - 1, 0);
		/* A server that wants TLS hangs up on a request without it. */
		error = n >= 0 ? 0 : errno == ECONNRESET ? BM_EINVAL : BM_ENET;
		len += n > 0 ? (size_t)n : 0;
	}
	if (error) {
		free(text);
		return error;
	}
	text[len] = '\0';
	*out = text;
	return 0;
}

int fetch_page(const char *host, uint16_t port, const char *path, uint32_t timeout_ms, char **out,
	       bool *ok)
{
	int fd = fetch_dial(host, port, timeout_ms), error = BM_ENET, len;
	char request[128], *text, *body;

	if (fd < 0)
		return BM_ENET;
	/* The older version of HTTP: the end of the connection is the end of the page. */
	len = snprintf(request, sizeof(request), "GET %s HTTP/1.0\r\nHost: biomatchd\r\n\r\n",
		       path);
	if (send(fd, request, (size_t)len, MSG_NOSIGNAL) == len)
		error = fetch_read_all(fd, &text);
	close(fd);
	if (error)
		return error;
	body = strstr(text, "\r\n\r\n");
	if (!body || strncmp(text, "HTTP/1.", 7)) {
		free(text);
		return BM_EINVAL;
	}
	*ok = !strncmp(text + 8, " 200 ", 5);
	memmove(text, body + 4, strlen(body + 4) + 1);
	*out = text;
	return 0;
}

int fetch_reading(const char *host, uint16_t port, uint32_t timeout_ms, struct reading *out)
{
	char *text;
	bool ok;
	int error = fetch_page(host, port, "/metrics", timeout_ms, &text, &ok);

	if (error)
		return error;
	if (ok)
		return reading_parse(text, out);
	free(text);
	return BM_EINVAL;
}
