#include "listener.h"

#include <arpa/inet.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "base/listen.h"
#include "base/log.h"
#include "base/parse.h"

/* Connections taken at once before other work gets its turn. */
#define ACCEPT_AT_ONCE 64

struct listener {
	struct net_core *core;
	struct listening listening;
	bool inherited; /* the socket is whoever's who started the daemon */
	int reserve_fd;
	struct event *accept[LISTEN_MAX], *accept_again;
	void (*accepted)(void *ctx, int fd);
	void *ctx;
};

static int listener_fail(const struct listener *listener, char message[256], const char *why)
{
	snprintf(message, 256, "%.120s: %.100s", listener->core->options.listen, why);
	return BM_ENET;
}

static int listener_inherit(struct listener *listener, char message[256])
{
	struct sockaddr_storage at = {0};
	int listening = 0;
	socklen_t len = sizeof(listening), at_len = sizeof(at);
	uint64_t fd;

	if (parse_uint(listener->core->options.listen + 3, 0, 65535, &fd) ||
	    getsockopt((int)fd, SOL_SOCKET, SO_ACCEPTCONN, &listening, &len) || !listening ||
	    fcntl((int)fd, F_SETFL, O_NONBLOCK) || fcntl((int)fd, F_SETFD, FD_CLOEXEC))
		return listener_fail(listener, message, "not a listening socket");
	if (getsockname((int)fd, (struct sockaddr *)&at, &at_len))
		return listener_fail(listener, message, strerror(errno));
	listener->listening = (struct listening){.fds = {(int)fd}, .n = 1};
	if (at.ss_family == AF_INET)
		listener->listening.port = ntohs(((struct sockaddr_in *)(void *)&at)->sin_port);
	else if (at.ss_family == AF_INET6)
		listener->listening.port = ntohs(((struct sockaddr_in6 *)(void *)&at)->sin6_port);
	return 0;
}

static int listener_bind(struct listener *listener, char message[256])
{
	const char *address = listener->core->options.listen;

	listener->inherited = !strncmp(address, "fd:", 3);
	return listener->inherited ? listener_inherit(listener, message)
				   : listen_open(address, &listener->listening, message);
}

int listener_open(struct net_core *core, struct listener **out, char message[256])
{
	struct listener *listener = calloc(1, sizeof(*listener));
	int error;

	if (!listener)
		return BM_ENOMEM;
	listener->core = core;
	error = listener_bind(listener, message);
	if (error) {
		free(listener);
		return error;
	}
	listener->reserve_fd = open("/dev/null", O_RDONLY | O_CLOEXEC);
	*out = listener;
	return 0;
}

/* The socket stays ready while clients wait, so the loop must not watch it. */
static void listener_pause(struct listener *listener)
{
	const struct timeval pause = {.tv_usec = 100 * 1000};

	/* Without the timer, the pause would never end. */
	if (evtimer_add(listener->accept_again, &pause))
		return;
	for (unsigned i = 0; i < listener->listening.n; i++)
		event_del(listener->accept[i]);
}

/* The reserve is spent to turn one client away instead of leaving it in the queue. */
static void listener_spend_reserve(struct listener *listener, int socket)
{
	int fd;

	log_error("out_of_descriptors", "connections=%u",
		  atomic_load(&listener->core->connections));
	close(listener->reserve_fd);
	fd = accept(socket, NULL, NULL);
	if (fd >= 0)
		close(fd);
	listener->reserve_fd = open("/dev/null", O_RDONLY | O_CLOEXEC);
	listener_pause(listener);
}

/*
 * Those that have not shown a certificate get half the places at most: they may
 * delay others that are new, not lock out who is known.
 */
static bool listener_is_full(struct listener *listener)
{
	unsigned max = listener->core->options.max_connections;

	return atomic_load(&listener->core->connections) >= max ||
	       atomic_load(&listener->core->handshaking) >= (max + 1) / 2;
}

static void listener_again(evutil_socket_t fd, short what, void *ctx)
{
	struct listener *listener = ctx;

	(void)fd;
	(void)what;
	for (unsigned i = 0; i < listener->listening.n; i++)
		if (event_add(listener->accept[i], NULL))
			listener_pause(listener);
}

static void listener_take(struct listener *listener, int fd)
{
	atomic_fetch_add(&listener->core->connections, 1);
	atomic_fetch_add(&listener->core->handshaking, 1);
	atomic_fetch_add(&listener->core->accepted, 1);
	listener->accepted(listener->ctx, fd);
}

static void listener_ready(evutil_socket_t socket, short what, void *ctx)
{
	struct listener *listener = ctx;

	(void)what;
	for (int i = 0; i < ACCEPT_AT_ONCE; i++) {
		int fd;

		if (listener_is_full(listener)) {
			listener_pause(listener);
			return;
		}
		fd = accept4(socket, NULL, NULL, SOCK_NONBLOCK | SOCK_CLOEXEC);
		if (fd >= 0) {
			listener_take(listener, fd);
		} else if (errno == EMFILE || errno == ENFILE || errno == ENOBUFS ||
			   errno == ENOMEM) {
			listener_spend_reserve(listener, socket);
			return;
		} else if (errno == EAGAIN) {
			return;
		}
	}
}

int listener_start(struct listener *listener, struct event_base *base,
		   void (*accepted)(void *ctx, int fd), void *ctx)
{
	listener->accepted = accepted;
	listener->ctx = ctx;
	listener->accept_again = evtimer_new(base, listener_again, listener);
	if (!listener->accept_again)
		return BM_ENOMEM;
	for (unsigned i = 0; i < listener->listening.n; i++) {
		listener->accept[i] = event_new(base, listener->listening.fds[i],
						EV_READ | EV_PERSIST, listener_ready, listener);
		if (!listener->accept[i] || event_add(listener->accept[i], NULL))
			return BM_ENOMEM;
	}
	return 0;
}

void listener_stop(struct listener *listener)
{
	for (unsigned i = 0; i < listener->listening.n; i++) {
		if (listener->accept[i])
			event_free(listener->accept[i]);
		listener->accept[i] = NULL;
	}
	if (listener->accept_again)
		event_free(listener->accept_again);
	listener->accept_again = NULL;
	if (listener->inherited)
		listener->listening.n = 0;
	listen_close(&listener->listening);
	if (listener->reserve_fd >= 0)
		close(listener->reserve_fd);
	listener->reserve_fd = -1;
}

void listener_close(struct listener *listener)
{
	if (!listener)
		return;
	listener_stop(listener);
	free(listener);
}

uint16_t listener_port(const struct listener *listener)
{
	return listener->listening.port;
}
