#include "console.h"

#include <arpa/inet.h>
#include <errno.h>
#include <event2/buffer.h>
#include <event2/bufferevent.h>
#include <event2/event.h>
#include <netdb.h>
#include <pthread.h>
#include <signal.h>
#include <stdbool.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <sys/eventfd.h>
#include <sys/socket.h>
#include <time.h>
#include <unistd.h>

#include "base/listen.h"
#include "base/log.h"
#include "base/memstream.h"
#include "request.h"

/* From the connection to the last byte of its answer, whatever is sent meanwhile. */
#define LIMIT_S 10
/* Connections at one time. The next one replaces the oldest. */
#define GUESTS_MAX 32

#define CONTENT_POLICY                                                                             \
	"default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self'; "                \
	"connect-src 'self'; base-uri 'none'; form-action 'none'; frame-ancestors 'none'"

/* A connection: one request, one answer. */
struct guest {
	struct guest *next; /* a later one */
	struct console *console;
	struct bufferevent *events;
	struct event *limit;
	struct http1_reader *reader;
	bool answered, half_closed;
};

struct console {
	struct console_options options;
	char names[2][NI_MAXHOST]; /* this machine's, short and whole */
	struct event_base *base;
	struct listening listening;
	struct event *accept[LISTEN_MAX], *accept_again, *stop;
	struct guest *oldest;
	unsigned n_guests;
	int stop_fd;
	pthread_t thread;
	bool started;
};

/* Pages. */

static int console_render(const struct console *console, const struct console_page *page,
			  struct evbuffer *body)
{
	char *text = NULL;
	size_t len = 0;
	int status;
	FILE *out;

	if (!page->render)
		return evbuffer_add(body, page->content.data, page->content.len) ? 500 : 200;
	out = memstream_open(&text, &len);
	if (!out)
		return 500;
	status = page->render(console->options.ctx, out);
	if (fclose(out) || evbuffer_add(body, text, len))
		status = 500;
	free(text);
	return status;
}

static const struct console_page *console_find_page(const struct console *console, const char *path)
{
	for (size_t i = 0; i < console->options.n_pages; i++) {
		if (!strcmp(console->options.pages[i].path, path))
			return &console->options.pages[i];
	}
	return NULL;
}

/* Whether a word of a list, separated by commas or spaces. */
static bool console_is_listed(const char *list, const char *name)
{
	static const char between[] = ", \t";
	size_t len = strlen(name);

	while (list && *(list += strspn(list, between))) {
		size_t n = strcspn(list, between);

		if (n == len && !strncasecmp(list, name, n))
			return true;
		list += n;
	}
	return false;
}

/* What `biomatch top` calls every daemon. */
#define TOP_NAME "biomatchd"

/*
 * A page elsewhere may have its own name point here, and then read in a browser what the browser's
 * owner may see. Such a request names that other host; an address names nobody.
 */
static bool console_is_ours(const struct console *console, const char *host)
{
	struct in6_addr address;

	return !*host || !strcasecmp(host, "localhost") || !strcmp(host, TOP_NAME) ||
	       inet_pton(AF_INET, host, &address) == 1 ||
	       inet_pton(AF_INET6, host, &address) == 1 || !strcasecmp(host, console->names[0]) ||
	       !strcasecmp(host, console->names[1]) ||
	       console_is_listed(console->options.names, host);
}

static int console_answer_body(const struct console *console, int status,
			       const struct request *request, const char **type,
			       struct evbuffer *body)
{
	const struct console_page *page =
		status == 200 ? console_find_page(console, request->path) : NULL;

	*type = "text/plain; charset=utf-8";
	if (status == 200 && !(page && page->any_host) &&
	    !console_is_ours(console, request->host)) {
		evbuffer_add_printf(body,
				    "%s is not a name of this service; ops.names lists them\n",
				    request->host);
		return 421;
	}
	if (page) {
		*type = page->type;
		return console_render(console, page, body);
	}
	status = status == 200 ? 404 : status;
	evbuffer_add_printf(body, "%s\n", http1_status_text(status));
	return status;
}

static int console_write_head(struct evbuffer *out, int status, const char *type, size_t len)
{
	time_t now = time(NULL);
	char date[40];
	struct tm tm;

	gmtime_r(&now, &tm);
	strftime(date, sizeof(date), "%a, %d %b %Y %H:%M:%S GMT", &tm);
	return evbuffer_add_printf(out,
				   "HTTP/1.1 %d %s\r\n"
				   "Date: %s\r\n"
				   "Content-Type: %s\r\n"
				   "Content-Length: %zu\r\n"
				   "Connection: close\r\n"
				   "%s"
				   "Cache-Control: no-store\r\n"
				   "X-Content-Type-Options: nosniff\r\n"
				   "Content-Security-Policy: " CONTENT_POLICY "\r\n"
				   "Referrer-Policy: no-referrer\r\n\r\n",
				   status, http1_status_text(status), date, type, len,
				   status == 405 ? "Allow: GET, HEAD, OPTIONS\r\n" : "");
}

/* Connections. */

static void console_guest_close(struct guest *guest)
{
	struct console *console = guest->console;
	struct guest **at = &console->oldest;

	while (*at != guest)
		at = &(*at)->next;
	*at = guest->next;
	console->n_guests--;
	bufferevent_free(guest->events);
	event_free(guest->limit);
	http1_reader_free(guest->reader);
	free(guest);
}

/* May close the guest. */
static void console_guest_answer(struct guest *guest, int status, const struct request *request)
{
	struct evbuffer *body = evbuffer_new(), *out = bufferevent_get_output(guest->events);
	const char *type;
	bool sent = false;

	guest->answered = true;
	if (body) {
		status = console_answer_body(guest->console, status, request, &type, body);
		sent = console_write_head(out, status, type, evbuffer_get_length(body)) >= 0 &&
		       (request->head || !evbuffer_add_buffer(out, body));
		evbuffer_free(body);
	}
	if (!sent)
		console_guest_close(guest);
}

/* It bounds the input itself: a watermark of libevent crashes when memory is out. */
static void console_readable(struct bufferevent *events, void *ctx)
{
	struct evbuffer *in = bufferevent_get_input(events);
	struct request request = {0};
	struct guest *guest = ctx;
	uint8_t part[REQUEST_HEAD_MAX];
	const int len = evbuffer_remove(in, part, sizeof(part));
	int status;

	evbuffer_drain(in, evbuffer_get_length(in));
	if (guest->answered || len <= 0)
		return;
	status = request_read(guest->reader, (struct bytes){part, (size_t)len}, &request);
	if (status)
		console_guest_answer(guest, status, &request);
}

/* The client has it all, and closes; a socket closed here first could lose it some. */
static void console_written(struct bufferevent *events, void *ctx)
{
	struct guest *guest = ctx;

	if (guest->half_closed)
		console_guest_close(guest);
	else if (guest->answered)
		shutdown(bufferevent_getfd(events), SHUT_WR);
}

static void console_ended(struct bufferevent *events, short what, void *ctx)
{
	struct guest *guest = ctx;

	/* Who has asked and sends no more may still read. */
	guest->half_closed =
		what & BEV_EVENT_EOF && evbuffer_get_length(bufferevent_get_output(events));
	if (!guest->half_closed)
		console_guest_close(guest);
}

static void console_time_is_up(evutil_socket_t fd, short what, void *ctx)
{
	(void)fd;
	(void)what;
	console_guest_close(ctx);
}

/* Takes the socket. */
static void console_guest_open(struct console *console, int fd)
{
	const struct timeval limit = {.tv_sec = LIMIT_S};
	struct guest *guest = calloc(1, sizeof(*guest)), **at = &console->oldest;

	if (!guest) {
		close(fd);
		return;
	}
	guest->console = console;
	guest->events = bufferevent_socket_new(console->base, fd, BEV_OPT_CLOSE_ON_FREE);
	guest->limit = evtimer_new(console->base, console_time_is_up, guest);
	if (!guest->events || !guest->limit || evtimer_add(guest->limit, &limit)) {
		if (guest->events)
			bufferevent_free(guest->events);
		else
			close(fd);
		if (guest->limit)
			event_free(guest->limit);
		free(guest);
		return;
	}
	while (*at)
		at = &(*at)->next;
	*at = guest;
	console->n_guests++;
	bufferevent_setcb(guest->events, console_readable, console_written, console_ended, guest);
	guest->reader = http1_reader_new(REQUEST_HEAD_MAX, NULL, NULL);
	if (!guest->reader || bufferevent_enable(guest->events, EV_READ | EV_WRITE))
		console_guest_close(guest);
}

/* The socket stays ready while a connection waits, so the loop must not watch it. */
static void console_pause(struct console *console)
{
	const struct timeval pause = {.tv_usec = 100 * 1000};

	/* Without the timer, the pause would never end. */
	if (evtimer_add(console->accept_again, &pause))
		return;
	for (unsigned i = 0; i < console->listening.n; i++)
		event_del(console->accept[i]);
}

static void console_accept_again(evutil_socket_t fd, short what, void *ctx)
{
	struct console *console = ctx;

	(void)fd;
	(void)what;
	for (unsigned i = 0; i < console->listening.n; i++)
		if (event_add(console->accept[i], NULL))
			console_pause(console);
}

static void console_accept_ready(evutil_socket_t listener, short what, void *ctx)
{
	struct console *console = ctx;
	int fd = accept4(listener, NULL, NULL, SOCK_NONBLOCK | SOCK_CLOEXEC);

	(void)what;
	if (fd >= 0) {
		if (console->n_guests == GUESTS_MAX)
			console_guest_close(console->oldest);
		console_guest_open(console, fd);
	} else if (errno == EMFILE || errno == ENFILE || errno == ENOBUFS || errno == ENOMEM) {
		console_pause(console);
	}
}

/* The thread. */

static void console_stop(evutil_socket_t fd, short what, void *ctx)
{
	(void)fd;
	(void)what;
	event_base_loopbreak(((struct console *)ctx)->base);
}

static void *console_run(void *ctx)
{
	struct console *console = ctx;

	pthread_setname_np(pthread_self(), "console");
	event_base_dispatch(console->base);
	return NULL;
}

static int console_start(struct console *console)
{
	sigset_t all, before;

	sigfillset(&all);
	pthread_sigmask(SIG_SETMASK, &all, &before);
	console->started = !pthread_create(&console->thread, NULL, console_run, console);
	pthread_sigmask(SIG_SETMASK, &before, NULL);
	return console->started ? 0 : BM_ENOMEM;
}

/* What this machine calls itself; "" where that cannot be found out. */
static void console_find_names(struct console *console)
{
	const struct addrinfo hints = {.ai_flags = AI_CANONNAME, .ai_socktype = SOCK_STREAM};
	struct addrinfo *found;

	if (gethostname(console->names[0], NI_MAXHOST - 1) ||
	    getaddrinfo(console->names[0], NULL, &hints, &found))
		return;
	if (found->ai_canonname)
		snprintf(console->names[1], NI_MAXHOST, "%s", found->ai_canonname);
	freeaddrinfo(found);
}

static int console_open_events(struct console *console)
{
	console->base = event_base_new();
	console->stop_fd = eventfd(0, EFD_NONBLOCK | EFD_CLOEXEC);
	if (!console->base || console->stop_fd < 0)
		return BM_ENOMEM;
	console->stop = event_new(console->base, console->stop_fd, EV_READ, console_stop, console);
	console->accept_again = evtimer_new(console->base, console_accept_again, console);
	if (!console->stop || !console->accept_again || event_add(console->stop, NULL))
		return BM_ENOMEM;
	for (unsigned i = 0; i < console->listening.n; i++) {
		console->accept[i] = event_new(console->base, console->listening.fds[i],
					       EV_READ | EV_PERSIST, console_accept_ready, console);
		if (!console->accept[i] || event_add(console->accept[i], NULL))
			return BM_ENOMEM;
	}
	return 0;
}

int console_open(const struct console_options *options, struct console **out, char message[256])
{
	struct console *console = calloc(1, sizeof(*console));
	int error;

	if (!console)
		return BM_ENOMEM;
	console->options = *options;
	console->stop_fd = -1;
	console_find_names(console);
	error = listen_open(options->listen, &console->listening, message);
	if (!error)
		error = console_open_events(console);
	if (!error)
		error = console_start(console);
	if (error) {
		console_close(console);
		return error;
	}
	*out = console;
	return 0;
}

uint16_t console_port(const struct console *console)
{
	return console->listening.port;
}

static void console_forget_event(struct event *event)
{
	if (event)
		event_free(event);
}

void console_close(struct console *console)
{
	const uint64_t one = 1;

	if (console->started) {
		if (write(console->stop_fd, &one, sizeof(one)) != sizeof(one))
			log_error("console_not_stopped", "reason=%s", strerror(errno));
		pthread_join(console->thread, NULL);
	}
	for (struct guest *guest = console->oldest, *next; guest; guest = next) {
		next = guest->next;
		console_guest_close(guest);
	}
	for (unsigned i = 0; i < console->listening.n; i++)
		console_forget_event(console->accept[i]);
	console_forget_event(console->accept_again);
	console_forget_event(console->stop);
	if (console->base)
		event_base_free(console->base);
	listen_close(&console->listening);
	if (console->stop_fd >= 0)
		close(console->stop_fd);
	free(console);
}
