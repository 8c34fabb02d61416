#include "http.h"

#include <event2/buffer.h>
#include <event2/bufferevent_ssl.h>
#include <event2/event.h>
#include <event2/http.h>
#include <event2/keyvalq_struct.h>
#include <event2/listener.h>
#include <pthread.h>
#include <signal.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <sys/eventfd.h>
#include <sys/socket.h>
#include <unistd.h>

#include "base/crls.h"
#include "base/listen.h"
#include "base/log.h"
#include "base/tlsconf.h"
#include "base/unicode.h"
#include "identity.h"

#define MAX_HEAD (16 * 1024)
/* How long nothing is accepted once there are no descriptors, or no memory. */
#define PAUSE_S 1

/* A connection, from before it is accepted; freed with its SSL. */
struct guest {
	struct http_server *server;
	SSL *tls;
	struct event *limit;
	bool reads; /* an answer */
};

struct exchange {
	struct http_request request; /* first: what others know of it */
	struct http_server *server;
	struct evhttp_request *event;
	struct http_reply reply;
	char reason[64], case_id[64];
	struct exchange *next;
};

struct http_server {
	struct http_options options;
	struct event_base *base;
	struct evhttp *http;
	struct listening listening;
	struct evconnlistener *listeners[LISTEN_MAX];
	struct event *wake, *again;
	int wake_fd;
	pthread_t thread;
	bool started, has_ended; /* the thread */
	/*
	 * The next connection's TLS, made before it is accepted: evhttp would serve one without TLS
	 * if it got none.
	 */
	struct bufferevent *next;
	unsigned guests, readers;
	unsigned asked;  /* requests that have no answer yet */
	bool is_closing; /* closing, as the server's thread knows it */

	pthread_mutex_t lock; /* for what follows */
	SSL_CTX *tls;
	struct exchange *answered;
	bool closing;
};

/* Connections. */

static pthread_once_t http_once = PTHREAD_ONCE_INIT;
/* Which place of an SSL is its guest's. */
static int http_guest_index;

/* The client has this long to send a whole request, or to read a whole answer. */
static void http_guest_limit(struct guest *guest)
{
	uint32_t ms = guest->server->options.request_ms;
	const struct timeval limit = {.tv_sec = ms / 1000, .tv_usec = ms % 1000 * 1000};

	if (evtimer_add(guest->limit, &limit))
		log_error("osia_timer", NULL);
}

/* libevent then sees the end of the connection, and frees it. */
static void http_guest_late(evutil_socket_t fd, short what, void *ctx)
{
	const struct guest *guest = ctx;

	(void)fd;
	(void)what;
	shutdown(SSL_get_fd(guest->tls), SHUT_RDWR);
}

/* What is freed after the thread's end is freed in a loop of its own, to its end. */
static void http_end_if_idle(struct http_server *server)
{
	if (!server->has_ended && server->is_closing && !server->asked && !server->readers)
		event_base_loopbreak(server->base);
}

static void http_guest_has_read(struct guest *guest)
{
	guest->server->readers -= guest->reads;
	guest->reads = false;
	http_end_if_idle(guest->server);
}

static void http_guest_free(void *parent, void *ctx, CRYPTO_EX_DATA *data, int index, long argl,
			    void *argp)
{
	struct guest *guest = ctx;

	(void)parent;
	(void)data;
	(void)index;
	(void)argl;
	(void)argp;
	if (!guest)
		return;
	http_guest_has_read(guest);
	guest->server->guests--;
	if (!guest->server->is_closing)
		event_active(guest->server->again, EV_TIMEOUT, 0);
	event_free(guest->limit);
	free(guest);
}

static void http_find_guest_index(void)
{
	http_guest_index = SSL_get_ex_new_index(0, NULL, NULL, NULL, http_guest_free);
}

static struct guest *http_guest_of(struct evhttp_request *event)
{
	struct evhttp_connection *connection = evhttp_request_get_connection(event);

	return connection ? SSL_get_ex_data(bufferevent_openssl_get_ssl(
						    evhttp_connection_get_bufferevent(connection)),
					    http_guest_index)
			  : NULL;
}

/* An SSL with its guest; NULL when memory is out. */
static SSL *http_guest_new(struct http_server *server)
{
	struct guest *guest = calloc(1, sizeof(*guest));
	SSL *tls;

	if (!guest)
		return NULL;
	pthread_mutex_lock(&server->lock);
	tls = SSL_new(server->tls);
	pthread_mutex_unlock(&server->lock);
	guest->server = server;
	guest->tls = tls;
	guest->limit = evtimer_new(server->base, http_guest_late, guest);
	if (tls && guest->limit && SSL_set_ex_data(tls, http_guest_index, guest) == 1) {
		server->guests++;
		return tls;
	}
	if (guest->limit)
		event_free(guest->limit);
	free(guest);
	SSL_free(tls);
	return NULL;
}

static struct bufferevent *http_next_new(struct http_server *server)
{
	struct bufferevent *next;
	SSL *tls = http_guest_new(server);

	if (!tls)
		return NULL;
	next = bufferevent_openssl_socket_new(server->base, -1, tls, BUFFEREVENT_SSL_ACCEPTING,
					      BEV_OPT_CLOSE_ON_FREE);
	if (!next)
		SSL_free(tls);
	return next;
}

/* Accepts while there is a connection's TLS ready. */
static void http_look(struct http_server *server)
{
	if (!server->next && !server->is_closing &&
	    server->guests < server->options.max_connections)
		server->next = http_next_new(server);
	for (unsigned i = 0; i < server->listening.n; i++) {
		if (server->next && !server->is_closing)
			evconnlistener_enable(server->listeners[i]);
		else
			evconnlistener_disable(server->listeners[i]);
	}
}

static void http_look_again(evutil_socket_t fd, short what, void *ctx)
{
	(void)fd;
	(void)what;
	http_look(ctx);
}

/* The next connection's TLS may be from before a reload. It stays only if memory is out. */
static void http_renew_next(struct http_server *server)
{
	struct bufferevent *fresh;
	bool is_stale;

	pthread_mutex_lock(&server->lock);
	is_stale = SSL_get_SSL_CTX(bufferevent_openssl_get_ssl(server->next)) != server->tls;
	pthread_mutex_unlock(&server->lock);
	fresh = is_stale ? http_next_new(server) : NULL;
	if (!fresh)
		return;
	bufferevent_free(server->next);
	server->next = fresh;
}

/* evhttp has accepted a connection; it is served by what this returns. */
static struct bufferevent *http_take_next(struct event_base *base, void *ctx)
{
	struct http_server *server = ctx;
	struct bufferevent *next;

	(void)base;
	http_renew_next(server);
	next = server->next;
	server->next = NULL;
	http_guest_limit(SSL_get_ex_data(bufferevent_openssl_get_ssl(next), http_guest_index));
	http_look(server);
	return next;
}

/* There are no descriptors left, for instance. The connection waits until http_look_again. */
static void http_not_accepted(struct evconnlistener *listener, void *ctx)
{
	(void)ctx;
	evconnlistener_disable(listener);
}

/* Requests. */

static const char *http_method(struct evhttp_request *event)
{
	switch (evhttp_request_get_command(event)) {
	case EVHTTP_REQ_GET:
		return "GET";
	case EVHTTP_REQ_POST:
		return "POST";
	case EVHTTP_REQ_PUT:
		return "PUT";
	default:
		return "DELETE";
	}
}

static const char *http_header(struct evhttp_request *event, const char *name)
{
	const char *value = evhttp_find_header(evhttp_request_get_input_headers(event), name);

	return value ? value : "";
}

/* Where a proxy in front could see another end of the request than libevent does. */
static bool http_is_ambiguous(struct evhttp_request *event)
{
	const char *coding = http_header(event, "Transfer-Encoding");

	return *coding && (strcasecmp(coding, "chunked") || *http_header(event, "Content-Length"));
}

/* The origin of the page that asks, where its browser may let it. */
static const char *http_allowed_origin(const struct http_server *server,
				       struct evhttp_request *event)
{
	const char *origin = http_header(event, "Origin"), *list = server->options.origins;
	size_t len = strlen(origin);

	while (list && *list && len) {
		size_t each = strcspn(list, ", ");

		if (each == len && !memcmp(list, origin, len))
			return origin;
		list += each + strspn(list + each, ", ");
	}
	return NULL;
}

/* A browser asks first whether the page may ask. */
static bool http_is_preflight(struct evhttp_request *event)
{
	return evhttp_request_get_command(event) == EVHTTP_REQ_OPTIONS;
}

static void http_refuse(struct evhttp_request *event, int status)
{
	evhttp_add_header(evhttp_request_get_output_headers(event), "Connection", "close");
	evhttp_send_reply(event, status, NULL, NULL);
}

/* The certificate may have been revoked since the handshake. */
static bool http_is_revoked(const struct guest *guest)
{
	struct crls *crls = guest->server->options.crls;

	return crls && crls_revoke(crls, SSL_get0_verified_chain(guest->tls));
}

static void http_arrived(struct evhttp_request *event, void *ctx)
{
	static const struct http_reply preflight = {.status = 204};
	struct evbuffer *body = evhttp_request_get_input_buffer(event);
	struct exchange *exchange = calloc(1, sizeof(*exchange));
	struct guest *guest = http_guest_of(event);
	struct http_server *server = ctx;
	size_t len = evbuffer_get_length(body);
	unsigned char *data = evbuffer_pullup(body, -1);
	int refusal;

	if (!exchange || !guest || (len && !data) || server->is_closing) {
		free(exchange);
		http_refuse(event, 500);
		return;
	}
	refusal = http_is_revoked(guest) ? 403 : http_is_ambiguous(event) ? 400 : 0;
	if (refusal) {
		free(exchange);
		http_refuse(event, refusal);
		return;
	}
	evtimer_del(guest->limit);
	server->asked++;
	exchange->server = server;
	exchange->event = event;
	exchange->request = (struct http_request){
		.method = http_method(event),
		.path = evhttp_uri_get_path(evhttp_request_get_evhttp_uri(event)),
		.query = evhttp_uri_get_query(evhttp_request_get_evhttp_uri(event)),
		.authorization = http_header(event, "Authorization"),
		.accept = http_header(event, "Accept"),
		.charset = unicode_find_charset(bytes_of_text(http_header(event, "Content-Type"))),
		.body = {data, len},
	};
	if (http_is_preflight(event))
		http_answer(&exchange->request, &preflight);
	else
		server->options.handle(server->options.ctx, &exchange->request);
}

/* Answers. */

static void http_sent(struct evhttp_request *event, void *guest)
{
	(void)event;
	http_guest_limit(guest);
	http_guest_has_read(guest);
}

static void http_free_body(const void *data, size_t len, void *ctx)
{
	(void)data;
	bytes_discard(ctx, len);
}

static void http_add_origin(struct evkeyvalq *headers, const struct exchange *exchange)
{
	const char *origin = http_allowed_origin(exchange->server, exchange->event);

	if (!origin)
		return;
	evhttp_add_header(headers, "Access-Control-Allow-Origin", origin);
	if (http_is_preflight(exchange->event)) {
		evhttp_add_header(headers, "Access-Control-Allow-Methods",
				  "GET, POST, PUT, DELETE");
		evhttp_add_header(headers, "Access-Control-Allow-Headers",
				  "Authorization, Content-Type");
		evhttp_add_header(headers, "Access-Control-Max-Age", "3600");
	} else {
		evhttp_add_header(headers, "Access-Control-Expose-Headers",
				  "Biomatch-Reason, Retry-After, Biomatch-Case, Biomatch-Write");
	}
}

static void http_add_headers(struct evkeyvalq *headers, const struct exchange *exchange)
{
	const struct http_reply *reply = &exchange->reply;
	char seconds[16];

	evhttp_add_header(headers, "Cache-Control", "no-store");
	evhttp_add_header(headers, "X-Content-Type-Options", "nosniff");
	http_add_origin(headers, exchange);
	if (reply->type)
		evhttp_add_header(headers, "Content-Type", reply->type);
	if (*exchange->reason)
		evhttp_add_header(headers, "Biomatch-Reason", exchange->reason);
	if (*exchange->case_id)
		evhttp_add_header(headers, "Biomatch-Case", exchange->case_id);
	if (reply->is_waiting)
		evhttp_add_header(headers, "Biomatch-Write", "WAITING");
	if (reply->status == 401)
		evhttp_add_header(headers, "WWW-Authenticate", "Bearer");
	if (reply->retry_after) {
		snprintf(seconds, sizeof(seconds), "%u", reply->retry_after);
		evhttp_add_header(headers, "Retry-After", seconds);
	}
}

static void http_send(struct exchange *exchange)
{
	struct evhttp_request *event = exchange->event;
	const struct http_reply *reply = &exchange->reply;
	struct guest *guest = http_guest_of(event);
	struct evbuffer *body = evbuffer_new();

	exchange->server->asked--;
	if (guest) {
		guest->reads = true;
		exchange->server->readers++;
		http_guest_limit(guest);
		evhttp_request_set_on_complete_cb(event, http_sent, guest);
	}
	http_add_headers(evhttp_request_get_output_headers(event), exchange);
	if (!body || (reply->len && evbuffer_add_reference(body, reply->body, reply->len,
							   http_free_body, reply->body))) {
		free(reply->body);
		http_refuse(event, 500);
	} else {
		if (!reply->len)
			free(reply->body);
		evhttp_send_reply(event, reply->status, NULL, body);
	}
	if (body)
		evbuffer_free(body);
	free(exchange);
}

static void http_woken(evutil_socket_t fd, short what, void *ctx)
{
	struct http_server *server = ctx;
	struct exchange *answered;
	uint64_t n;

	(void)what;
	if (read(fd, &n, sizeof(n)) != sizeof(n))
		return;
	pthread_mutex_lock(&server->lock);
	answered = server->answered;
	server->answered = NULL;
	server->is_closing = server->closing;
	pthread_mutex_unlock(&server->lock);
	for (struct exchange *next; answered; answered = next) {
		next = answered->next;
		http_send(answered);
	}
	if (!server->is_closing)
		return;
	http_look(server);
	http_end_if_idle(server);
}

static void http_wake(struct http_server *server)
{
	const uint64_t one = 1;

	if (write(server->wake_fd, &one, sizeof(one)) != sizeof(one))
		log_error("osia_not_woken", NULL);
}

void http_answer(struct http_request *request, const struct http_reply *reply)
{
	struct exchange *exchange = (struct exchange *)(void *)request;
	struct http_server *server = exchange->server;

	exchange->reply = *reply;
	snprintf(exchange->reason, sizeof(exchange->reason), "%s",
		 reply->reason ? reply->reason : "");
	snprintf(exchange->case_id, sizeof(exchange->case_id), "%s", reply->case_id ?: "");
	pthread_mutex_lock(&server->lock);
	exchange->next = server->answered;
	server->answered = exchange;
	pthread_mutex_unlock(&server->lock);
	http_wake(server);
}

/* The server. */

static void *http_run(void *ctx)
{
	struct http_server *server = ctx;

	pthread_setname_np(pthread_self(), "http");
	event_base_dispatch(server->base);
	return NULL;
}

static int http_listen(struct http_server *server)
{
	for (unsigned i = 0; i < server->listening.n; i++) {
		struct evhttp_bound_socket *bound =
			evhttp_accept_socket_with_handle(server->http, server->listening.fds[i]);

		if (!bound)
			return BM_ENOMEM;
		server->listeners[i] = evhttp_bound_socket_get_listener(bound);
		evconnlistener_set_error_cb(server->listeners[i], http_not_accepted);
	}
	return 0;
}

static int http_start(struct http_server *server)
{
	const struct timeval pause = {.tv_sec = PAUSE_S};
	const struct http_options *o = &server->options;
	int error;

	server->base = event_base_new();
	server->wake_fd = eventfd(0, EFD_NONBLOCK | EFD_CLOEXEC);
	if (!server->base || server->wake_fd < 0)
		return BM_ENOMEM;
	server->http = evhttp_new(server->base);
	server->again = event_new(server->base, -1, EV_PERSIST, http_look_again, server);
	server->wake =
		event_new(server->base, server->wake_fd, EV_READ | EV_PERSIST, http_woken, server);
	if (!server->http || !server->again || !server->wake || event_add(server->wake, NULL) ||
	    event_add(server->again, &pause))
		return BM_ENOMEM;
	evhttp_set_bevcb(server->http, http_take_next, server);
	evhttp_set_gencb(server->http, http_arrived, server);
	evhttp_set_max_headers_size(server->http, MAX_HEAD);
	evhttp_set_max_body_size(server->http, (ev_ssize_t)o->max_body);
	evhttp_set_allowed_methods(server->http, EVHTTP_REQ_GET | EVHTTP_REQ_POST | EVHTTP_REQ_PUT |
							 EVHTTP_REQ_DELETE |
							 (o->origins ? EVHTTP_REQ_OPTIONS : 0));
	error = http_listen(server);
	if (error)
		return error;
	http_look(server);
	server->started = !pthread_create(&server->thread, NULL, http_run, server);
	return server->started ? 0 : BM_ENOMEM;
}

static int http_read_identity(const struct http_server *server, SSL_CTX **out, char message[256])
{
	const struct http_options *o = &server->options;
	SSL_CTX *tls = NULL;
	int error = identity_open(o->certificate, o->private_key, o->client_ca, o->allows_tls_1_2,
				  &tls, message);

	if (!error && o->crls)
		error = crls_attach(o->crls, SSL_CTX_get_cert_store(tls));
	if (error)
		SSL_CTX_free(tls);
	else
		*out = tls;
	return error;
}

int http_open(const struct http_options *options, struct http_server **out, char message[256])
{
	struct http_server *server = calloc(1, sizeof(*server));
	int error;

	if (!server)
		return BM_ENOMEM;
	pthread_once(&http_once, http_find_guest_index);
	pthread_mutex_init(&server->lock, NULL);
	server->options = *options;
	server->wake_fd = -1;
	error = http_read_identity(server, &server->tls, message);
	if (!error)
		error = listen_open(options->listen, &server->listening, message);
	if (!error)
		error = http_start(server);
	if (error) {
		http_close(server);
		return error;
	}
	*out = server;
	return 0;
}

uint16_t http_port(const struct http_server *server)
{
	return server->listening.port;
}

int http_reload(struct http_server *server, char message[256])
{
	SSL_CTX *fresh, *old;
	int error = http_read_identity(server, &fresh, message);

	if (error)
		return error;
	if (tlsconf_is_current(server->tls) && !tlsconf_is_current(fresh)) {
		snprintf(message, 256,
			 "%.120s: has ended or is not valid yet; the former one stays",
			 server->options.certificate);
		SSL_CTX_free(fresh);
		return BM_ETLS;
	}
	pthread_mutex_lock(&server->lock);
	old = server->tls;
	server->tls = fresh;
	pthread_mutex_unlock(&server->lock);
	SSL_CTX_free(old);
	return 0;
}

void http_close(struct http_server *server)
{
	if (server->started) {
		pthread_mutex_lock(&server->lock);
		server->closing = true;
		pthread_mutex_unlock(&server->lock);
		http_wake(server);
		pthread_join(server->thread, NULL);
		server->has_ended = true;
	}
	server->is_closing = true;
	/* These events use the listeners, so they must not run in the last loop below. */
	if (server->again)
		event_free(server->again);
	if (server->wake)
		event_free(server->wake);
	if (server->http)
		evhttp_free(server->http);
	if (server->next)
		bufferevent_free(server->next);
	/* libevent frees connections in its loop. */
	if (server->base)
		event_base_loop(server->base, EVLOOP_NONBLOCK);
	if (server->base)
		event_base_free(server->base);
	/* The others were closed with their listeners. */
	for (unsigned i = 0; i < server->listening.n; i++) {
		if (!server->listeners[i])
			close(server->listening.fds[i]);
	}
	if (server->wake_fd >= 0)
		close(server->wake_fd);
	SSL_CTX_free(server->tls);
	pthread_mutex_destroy(&server->lock);
	free(server);
}
