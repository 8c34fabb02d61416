#include "listen.h"

#include <arpa/inet.h>
#include <errno.h>
#include <netdb.h>
#include <netinet/tcp.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "log.h"
#include "parse.h"

#define BACKLOG 1024

static int listen_fail(const char *address, char message[256], const char *why)
{
	snprintf(message, 256, "%.120s: %.100s", address, why);
	return BM_ENET;
}

/* A port that was found for one address is wanted at the others, too. */
static void set_port(struct sockaddr *at, uint16_t port)
{
	if (at->sa_family == AF_INET6)
		((struct sockaddr_in6 *)(void *)at)->sin6_port = htons(port);
	else
		((struct sockaddr_in *)(void *)at)->sin_port = htons(port);
}

static uint16_t port_of(int fd)
{
	union {
		struct sockaddr_in6 six;
		struct sockaddr_in four;
		struct sockaddr any;
	} at = {.six = {0}};
	socklen_t len = sizeof(at);

	if (getsockname(fd, &at.any, &len))
		return 0;
	return ntohs(at.any.sa_family == AF_INET6 ? at.six.sin6_port : at.four.sin_port);
}

/* Of localhost, a machine without IPv6 lacks ::1 for good. */
static void listen_tell_missing(const struct addrinfo *at)
{
	char text[INET6_ADDRSTRLEN];

	if (!getnameinfo(at->ai_addr, at->ai_addrlen, text, sizeof(text), NULL, 0,
			 NI_NUMERICHOST) &&
	    strcmp(text, "::1") != 0)
		log_warning("address_missing", "address=%s", text);
}

/*
 * DHCP, a slow switch, a floating address: what the machine does not have yet comes later, and so
 * do its clients.
 */
static int listen_bind(int fd, const struct addrinfo *at)
{
	const int on = 1;

	if (!bind(fd, at->ai_addr, at->ai_addrlen))
		return 0;
	if (errno != EADDRNOTAVAIL ||
	    (at->ai_family == AF_INET6
		     ? setsockopt(fd, IPPROTO_IPV6, IPV6_FREEBIND, &on, sizeof(on))
		     : setsockopt(fd, IPPROTO_IP, IP_FREEBIND, &on, sizeof(on))))
		return -1;
	listen_tell_missing(at);
	return bind(fd, at->ai_addr, at->ai_addrlen);
}

/* The socket, or -1 and errno. alone: whether [::] may have the IPv4 addresses as well. */
static int bind_address(const struct addrinfo *at, bool alone)
{
	const int on = 1, only = !alone;
	int error, fd = socket(at->ai_family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);

	if (fd < 0)
		return -1;
	/* Connections inherit TCP_NODELAY. Without it, an answer's second write waits for 40 ms. */
	if (!setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &on, sizeof(on)) &&
	    !setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &on, sizeof(on)) &&
	    (at->ai_family != AF_INET6 ||
	     !setsockopt(fd, IPPROTO_IPV6, IPV6_V6ONLY, &only, sizeof(only))) &&
	    !listen_bind(fd, at) && !listen(fd, BACKLOG))
		return fd;
	error = errno;
	close(fd);
	errno = error;
	return -1;
}

/* The C library gives 127.0.0.1 twice where /etc/hosts has ::1 for the same name. */
static bool is_repeated(const struct addrinfo *found, const struct addrinfo *at)
{
	for (; found != at; found = found->ai_next) {
		if (found->ai_addrlen == at->ai_addrlen &&
		    !memcmp(found->ai_addr, at->ai_addr, at->ai_addrlen))
			return true;
	}
	return false;
}

/* 0 or errno. */
static int bind_all(const struct addrinfo *found, struct listening *out)
{
	int missing = 0;

	for (const struct addrinfo *at = found; at && out->n < LISTEN_MAX; at = at->ai_next) {
		int fd;

		if (out->n)
			set_port(at->ai_addr, out->port);
		if (is_repeated(found, at))
			continue;
		fd = bind_address(at, !found->ai_next);
		if (fd < 0 && errno != EAFNOSUPPORT)
			return errno;
		if (fd < 0) {
			missing = errno;
			continue;
		}
		out->fds[out->n++] = fd;
		out->port = port_of(fd);
		set_port(at->ai_addr, out->port);
	}
	return out->n ? 0 : missing;
}

int listen_open(const char *address, struct listening *out, char message[256])
{
	struct addrinfo hints = {.ai_flags = AI_PASSIVE | AI_NUMERICSERV,
				 .ai_socktype = SOCK_STREAM},
			*found;
	char host[PARSE_HOST_MAX + 1], service[8];
	uint16_t port;
	int rc;

	*out = (struct listening){0};
	if (parse_address(address, host, &port))
		return listen_fail(address, message, "not of the form host:port");
	snprintf(service, sizeof(service), "%u", port);
	rc = getaddrinfo(*host ? host : NULL, service, &hints, &found);
	if (rc)
		return listen_fail(address, message, gai_strerror(rc));
	rc = bind_all(found, out);
	/* A port that is free here may be taken there; another one is as good. */
	for (int i = 0; rc == EADDRINUSE && !port && i < 20; i++) {
		listen_close(out);
		set_port(found->ai_addr, 0);
		rc = bind_all(found, out);
	}
	freeaddrinfo(found);
	if (!rc)
		return 0;
	listen_close(out);
	return listen_fail(address, message, strerror(rc));
}

void listen_close(struct listening *listening)
{
	for (unsigned i = 0; i < listening->n; i++)
		close(listening->fds[i]);
	listening->n = 0;
}
