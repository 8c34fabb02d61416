#include "conn.h"

#include <errno.h>
#include <openssl/err.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <sys/socket.h>

#include "base/bytes.h"
#include "base/clock.h"
#include "base/log.h"
#include "protocol.h"
#include "tls.h"

/* Handed to HTTP/2 at once: what few bytes ask for, compressed headers say, can take long. */
#define CONN_PIECE (2 * 1024)
/* Between the two GOAWAYs of a shutdown, for calls under way to the server (RFC 9113, 6.8). */
#define CONN_GOAWAY_PAUSE_NS (200 * CLOCK_NS_PER_MS)
/* Bytes that are discarded from a socket at once. */
#define CONN_DISCARDED_AT_ONCE (1 << 20)
/* For the client to take what was sent last. */
#define CONN_LINGER_NS CLOCK_NS_PER_SEC

struct conn {
	struct streams streams; /* first: it is what they are given */
	const struct protocol *protocol;
	struct conns *conns;
	struct conn *prev, *next, *next_touched;
	int fd;
	SSL *ssl;
	struct event *readable, *writable;
	struct event *again; /* comes back to it without its socket */
	int64_t stalled_since_ns, drained_ns;
	int64_t over_ns;   /* when the last was sent */
	int64_t linger_ns; /* the client has this long from then on to close */
	bool touched;
	bool read_paused; /* as the peer does not read */
	bool resting;     /* having had more than its share of the loop */
	bool watched;     /* readable is added */
	bool is_unwanted; /* see struct arrival */
	uint8_t *pending; /* what the socket did not take */
	size_t pending_len, pending_sent;
};

struct conns {
	struct net_core *core;
	struct loop *loop;
	struct conn *first;
	struct conn *touched; /* with something to send when the loop settles */
	bool draining, closing;
	struct loop_post drain, recheck;
	atomic_bool recheck_posted;
};

static void conn_drop_pending(struct conn *conn)
{
	bytes_discard(conn->pending, conn->pending_len);
	conn->pending = NULL;
	conn->pending_len = conn->pending_sent = 0;
}

static void conn_flush(struct conn *conn);

static void conn_touch(struct streams *streams)
{
	struct conn *conn = (void *)streams;

	if (conn->touched)
		return;
	conn->touched = true;
	conn->next_touched = conn->conns->touched;
	conn->conns->touched = conn;
}

static void conn_forget_touch(struct conn *conn)
{
	struct conn **at = &conn->conns->touched;

	while (*at != conn)
		at = &(*at)->next_touched;
	*at = conn->next_touched;
	conn->touched = false;
}

static void conns_settle(void *ctx)
{
	struct conns *conns = ctx;

	while (conns->touched) {
		struct conn *conn = conns->touched;

		conns->touched = conn->next_touched;
		conn->touched = false;
		conn_flush(conn);
	}
}

static void conn_free_event(struct event **event)
{
	if (*event)
		event_free(*event);
	*event = NULL;
}

static void conn_tell_handler(const struct conn *conn, bool began)
{
	const struct net_handler *handler = &conn->conns->core->handler;

	if (handler->connection)
		handler->connection(handler->ctx, &conn->streams.peer, began);
}

static void conn_unlink(struct conn *conn)
{
	if (conn->prev)
		conn->prev->next = conn->next;
	else
		conn->conns->first = conn->next;
	if (conn->next)
		conn->next->prev = conn->prev;
}

static void conn_close(struct conn *conn)
{
	struct net_core *core = conn->conns->core;

	streams_end(&conn->streams);
	conn_unlink(conn);
	conn->protocol->close(&conn->streams);
	conn_tell_handler(conn, false);
	conn_free_event(&conn->readable);
	conn_free_event(&conn->writable);
	conn_free_event(&conn->again);
	/* Without an answer: the client knows from GOAWAY or does not care. */
	if (!conn->over_ns)
		SSL_shutdown(conn->ssl);
	SSL_free(conn->ssl);
	if (conn->touched)
		conn_forget_touch(conn);
	place_give(core, conn->streams.place, &conn->streams.peer);
	core_close_socket(core, conn->fd);
	conn_drop_pending(conn);
	free(conn);
}

/*
 * For a peer that does not take what it is sent: an orderly end would come behind all that, and the
 * kernel would keep it for as long.
 */
static void conn_reset(struct conn *conn)
{
	const struct linger discard = {.l_onoff = 1};

	(void)setsockopt(conn->fd, SOL_SOCKET, SO_LINGER, &discard, sizeof(discard));
	conn_close(conn);
}

/* What a TLS call that returned rc needs next; false when the connection is broken or at its end.
 */
static bool conn_wait_tls(struct conn *conn, int rc)
{
	switch (SSL_get_error(conn->ssl, rc)) {
	case SSL_ERROR_WANT_READ:
		return true;
	case SSL_ERROR_WANT_WRITE:
		return !event_add(conn->writable, NULL);
	default:
		return false;
	}
}

/* Writes as much as the socket accepts; *sent is how much. False when the connection is broken. */
static bool conn_write(struct conn *conn, const uint8_t *data, size_t len, size_t *sent)
{
	for (*sent = 0; *sent < len;) {
		int n;

		ERR_clear_error(); /* SSL_get_error looks at the thread's, of any connection */
		n = SSL_write(conn->ssl, data + *sent, (int)(len - *sent));
		if (n <= 0) {
			if (!conn->stalled_since_ns)
				conn->stalled_since_ns = clock_monotonic_ns();
			return conn_wait_tls(conn, n);
		}
		*sent += (size_t)n;
		conn->stalled_since_ns = 0;
	}
	return true;
}

/* Writes what was kept; false when broken. */
static bool conn_write_pending(struct conn *conn)
{
	size_t sent;

	if (!conn->pending)
		return true;
	if (!conn_write(conn, conn->pending + conn->pending_sent,
			conn->pending_len - conn->pending_sent, &sent))
		return false;
	conn->pending_sent += sent;
	if (conn->pending_sent == conn->pending_len)
		conn_drop_pending(conn);
	return true;
}

static bool conn_keep(struct conn *conn, const uint8_t *data, size_t len)
{
	if (!len)
		return true;
	conn->pending = malloc(len);
	if (!conn->pending)
		return false;
	memcpy(conn->pending, data, len);
	conn->pending_len = len;
	return true;
}

/* False when the connection is broken. */
static bool conn_send(struct conn *conn)
{
	uint8_t *scratch = loop_scratch(conn->conns->loop);

	if (!conn_write_pending(conn))
		return false;
	while (!conn->pending) {
		ssize_t len;
		bool ok;
		size_t sent;

		/* Every event that adds a message or frees memory leads here. */
		streams_decompress(&conn->streams);
		len = conn->protocol->gather(&conn->streams, scratch);
		if (len <= 0)
			return len == 0;
		ok = conn_write(conn, scratch, (size_t)len, &sent) &&
		     conn_keep(conn, scratch + sent, (size_t)len - sent);
		bytes_wipe(scratch, (size_t)len);
		if (!ok)
			return false;
	}
	return true;
}

/* Comes back to the connection without being called by its socket. */
static bool conn_come_back(struct conn *conn, int64_t wait_ns)
{
	const struct timeval wait = {.tv_sec = wait_ns / CLOCK_NS_PER_SEC,
				     .tv_usec = wait_ns % CLOCK_NS_PER_SEC / CLOCK_NS_PER_US};

	return !evtimer_add(conn->again, &wait);
}

/* Looks at the socket but where there is a reason not to. */
static bool conn_watch(struct conn *conn)
{
	bool watch = !conn->read_paused && !conn->resting;

	if (watch == conn->watched)
		return true;
	conn->watched = watch;
	if (!watch)
		return !event_del(conn->readable);
	/* The socket does not report what the TLS library has already read. */
	return !event_add(conn->readable, NULL) &&
	       (!SSL_has_pending(conn->ssl) || conn_come_back(conn, 0));
}

/* While a peer does not read, its requests are not read either: it would not get the answers. */
static bool conn_pause_reading(struct conn *conn, bool pause)
{
	conn->read_paused = pause;
	return conn_watch(conn);
}

static bool conn_is_over(const struct conn *conn)
{
	return !conn->pending && (conn->streams.closing || conn->protocol->is_over(&conn->streams));
}

/*
 * Says that nothing follows, and waits for the client to close: a socket closed
 * with bytes unread is reset, and what was sent last can be lost with it.
 */
static void conn_linger(struct conn *conn)
{
	conn->over_ns = clock_monotonic_ns();
	conn->linger_ns = CONN_LINGER_NS;
	conn->resting = conn->read_paused = false;
	if (!conn_watch(conn)) {
		conn_close(conn);
		return;
	}
	SSL_shutdown(conn->ssl);
	shutdown(conn->fd, SHUT_WR);
}

/*
 * Sends what can be sent, and closes the connection when it is over: the caller must not touch it
 * afterwards.
 */
static void conn_flush(struct conn *conn)
{
	if (conn->over_ns)
		return;
	if (!conn_send(conn) || !conn_pause_reading(conn, conn->pending || conn->streams.closing ||
								  conn->streams.is_full))
		conn_close(conn);
	else if (conn_is_over(conn))
		conn_linger(conn);
}

/* Some clients of HTTP/2 name no protocol in the handshake. Their first bytes show it. */
static bool conn_receive(struct conn *conn, struct bytes in, int64_t now_ns)
{
	if (conn->protocol == &h1_protocol && !conn->streams.had_call &&
	    !conn->streams.goaway_sent && in.len >= 3 &&
	    !memcmp(in.data, NGHTTP2_CLIENT_MAGIC, 3)) {
		conn->protocol->close(&conn->streams);
		conn->protocol = &h2_protocol;
		if (conn->protocol->open(&conn->streams))
			return false;
	}
	return conn->protocol->receive(&conn->streams, in, now_ns);
}

/* Reads for a turn and hands to HTTP; false when the connection is over. */
static bool conn_read(struct conn *conn)
{
	uint8_t *scratch = loop_scratch(conn->conns->loop);
	int64_t now = clock_monotonic_ns(), until = now + METER_TURN_NS;

	for (; now < until && !conn->streams.is_full; now = clock_monotonic_ns()) {
		const size_t piece = MAX(CONN_PIECE, net_meter_data_left(&conn->streams.meter));
		bool works = true;
		int n;

		ERR_clear_error();
		n = SSL_read(conn->ssl, scratch, (int)MIN(piece, LOOP_SCRATCH));
		if (n > 0)
			works = conn_receive(conn, (struct bytes){scratch, (size_t)n}, now);
		else if (conn->streams.meter.budget < 0)
			conn->protocol->abuse(&conn->streams, "frames");
		else
			return conn_wait_tls(conn, n);
		if (n > 0)
			bytes_wipe(scratch, (size_t)n);
		if (conn->streams.closing)
			return true;
		if (!works)
			return false;
	}
	return !SSL_has_pending(conn->ssl) || conn_come_back(conn, 0);
}

/*
 * One turn. A connection that keeps its loop busy for more than its share waits, since
 * all that the others ask goes through the same thread.
 */
static void conn_work(struct conn *conn)
{
	int64_t began = clock_thread_ns(), wait;

	if (!conn_read(conn)) {
		conn_close(conn);
		return;
	}
	wait = net_meter_spend(&conn->streams.meter, clock_thread_ns() - began,
			       clock_monotonic_ns());
	if (wait && !conn->streams.closing) {
		atomic_fetch_add(&conn->conns->core->rests, !conn->resting);
		conn->resting = true;
		if (!conn_watch(conn) || !conn_come_back(conn, wait)) {
			conn_close(conn);
			return;
		}
	}
	conn_flush(conn);
}

/* A refused upload gets the time of a request, for as long as it moves. */
static void conn_linger_longer(struct conn *conn)
{
	const int64_t spent = clock_monotonic_ns() - conn->over_ns;

	if (spent < conn->conns->core->options.request_ms * CLOCK_NS_PER_MS)
		conn->linger_ns = spent + CONN_LINGER_NS;
}

/* What comes after the end, unread. */
static void conn_discard(struct conn *conn)
{
	ssize_t n = recv(conn->fd, NULL, CONN_DISCARDED_AT_ONCE, MSG_TRUNC | MSG_DONTWAIT);

	if (!n || (n < 0 && errno != EAGAIN && errno != EINTR))
		conn_close(conn);
	else if (n > 0 && conn->protocol->finishes_uploads)
		conn_linger_longer(conn);
}

static void conn_readable(evutil_socket_t fd, short what, void *ctx)
{
	struct conn *conn = ctx;

	(void)fd;
	(void)what;
	if (conn->over_ns)
		conn_discard(conn);
	else
		conn_work(conn);
}

static void conn_again(evutil_socket_t fd, short what, void *ctx)
{
	struct conn *conn = ctx;

	(void)fd;
	(void)what;
	conn->resting = false;
	if (!conn_watch(conn))
		conn_close(conn);
	else if (conn->watched && !conn->over_ns)
		conn_work(conn);
}

static void conn_writable(evutil_socket_t fd, short what, void *ctx)
{
	struct conn *conn = ctx;

	(void)fd;
	(void)what;
	conn_flush(conn);
}

/* First "no more, soon", then "this was the last": calls under way get through. */
static void conn_begin_drain(struct conn *conn)
{
	conn->drained_ns = clock_monotonic_ns();
	conn->protocol->drain(&conn->streams);
}

/* The certificate may have been revoked since the connection, or its handshake, began. */
static bool conn_is_trusted(struct net_core *core, SSL *ssl, const struct net_peer *peer)
{
	SSL_CTX *now = core_tls(core);
	bool trusted = revocation_trusts(SSL_CTX_get_cert_store(now), ssl);

	SSL_CTX_free(now);
	if (!trusted) {
		atomic_fetch_add(&core->revoked, 1);
		log_notice("peer_no_longer_trusted", "peer=%s serial=%s", peer->uri, peer->serial);
	}
	return trusted;
}

static const struct protocol *conn_choose_protocol(const struct conn *conn)
{
	const struct net_options *options = &conn->conns->core->options;
	const unsigned char *name;
	unsigned len;

	if (!options->json || options->web)
		return &h2_protocol;
	SSL_get0_alpn_selected(conn->ssl, &name, &len);
	return len == 2 && !memcmp(name, "h2", 2) ? &h2_protocol : &h1_protocol;
}

static int conn_open(struct conn *conn)
{
	struct event_base *base = loop_base(conn->conns->loop);

	conn->protocol = conn_choose_protocol(conn);
	net_meter_init(&conn->streams.meter, conn->conns->core->options.connection_share,
		       clock_monotonic_ns());
	conn->readable = event_new(base, conn->fd, EV_READ | EV_PERSIST, conn_readable, conn);
	conn->writable = event_new(base, conn->fd, EV_WRITE, conn_writable, conn);
	conn->again = evtimer_new(base, conn_again, conn);
	if (!conn->readable || !conn->writable || !conn->again ||
	    conn->protocol->open(&conn->streams)) {
		conn->protocol->close(&conn->streams);
		conn_free_event(&conn->readable);
		conn_free_event(&conn->writable);
		conn_free_event(&conn->again);
		return BM_ENOMEM;
	}
	tls_set_meter(conn->ssl, &conn->streams.meter);
	return 0;
}

/* NULL where memory is out. */
static struct conn *conn_new(struct conns *conns, const struct arrival *arrival)
{
	struct conn *conn = calloc(1, sizeof(*conn));

	if (!conn)
		return NULL;
	conn->streams = (struct streams){
		.core = conns->core,
		.loop = conns->loop,
		.ready = conn_touch,
		.peer = arrival->peer,
		.place = arrival->place,
		.idle_since_ns = clock_monotonic_ns(),
	};
	conn->conns = conns;
	conn->fd = arrival->fd;
	conn->ssl = arrival->ssl;
	conn->is_unwanted = arrival->is_unwanted;
	if (!conn_open(conn))
		return conn;
	free(conn);
	return NULL;
}

static void conn_begin(struct conn *conn)
{
	struct conns *conns = conn->conns;

	conn->next = conns->first;
	if (conn->next)
		conn->next->prev = conn;
	conns->first = conn;
	conn_tell_handler(conn, true);
	if (conns->draining)
		conn_begin_drain(conn);
	if (conn_watch(conn))
		conn_flush(conn);
	else
		conn_close(conn);
}

/* Begins to serve a connection, or closes it. */
static void conn_arrive(struct loop_post *post)
{
	struct arrival *arrival = (void *)post;
	struct conns *conns = arrival->to;
	struct net_core *core = conns->core;
	struct conn *conn = NULL;

	if (!conns->closing && conn_is_trusted(core, arrival->ssl, &arrival->peer))
		conn = conn_new(conns, arrival);
	atomic_fetch_sub(&core->handshaking, 1);
	if (conn) {
		atomic_fetch_add(&core->handshakes, 1);
		conn_begin(conn);
	} else {
		SSL_free(arrival->ssl);
		place_give(core, arrival->place, &arrival->peer);
		core_close_socket(core, arrival->fd);
	}
	free(arrival);
}

static bool conn_is_stalled(const struct conn *conn, int64_t now_ns)
{
	return conn->stalled_since_ns &&
	       core_gives_up(conn->conns->core, conn->stalled_since_ns, now_ns);
}

/* TLS judges a certificate once; nobody keeps the rights of one that has ended. */
static bool conn_is_expired(const struct conn *conn)
{
	return clock_latest_ms() >= conn->streams.peer.not_after_ms;
}

/* Calls under way when the certificate ends get the time of a request, and no more. */
static bool conn_time_is_up(const struct conn *conn, int64_t now_ns)
{
	const int64_t request_ns = conn->conns->core->options.request_ms * CLOCK_NS_PER_MS;

	return (conn->over_ns && now_ns - conn->over_ns >= conn->linger_ns) ||
	       (conn->drained_ns && now_ns - conn->drained_ns >= request_ns &&
		conn_is_expired(conn)) ||
	       streams_headers_are_late(&conn->streams, now_ns);
}

/* Whoever is not wanted stays for one call, and as long as a handshake may take without any. */
static bool conn_has_been_told(const struct conn *conn, int64_t now_ns)
{
	const struct streams *streams = &conn->streams;

	return conn->is_unwanted &&
	       (streams->had_call ||
		now_ns - streams->idle_since_ns >=
			conn->conns->core->options.handshake_ms * CLOCK_NS_PER_MS);
}

static bool conn_is_idle(const struct conn *conn, int64_t now_ns)
{
	const struct streams *streams = &conn->streams;

	return streams->n == streams->n_waiting &&
	       now_ns - streams->idle_since_ns >=
		       conn->conns->core->options.idle_ms * CLOCK_NS_PER_MS;
}

static bool conn_is_kept(const struct conn *conn)
{
	const struct net_handler *handler = &conn->conns->core->handler;

	return handler->keeps && handler->keeps(handler->ctx, &conn->streams.peer);
}

/* Several times a second: limits of time. May close the connection. */
static void conn_sweep(struct conn *conn, int64_t now_ns)
{
	struct streams *streams = &conn->streams;

	if (conn_is_stalled(conn, now_ns)) {
		conn_reset(conn);
		return;
	}
	if (conn_time_is_up(conn, now_ns)) {
		conn_close(conn);
		return;
	}
	if (!conn->drained_ns && conn_is_idle(conn, now_ns) && conn_is_kept(conn))
		streams->idle_since_ns = now_ns;
	if (!conn->drained_ns && (conn_is_idle(conn, now_ns) || conn_is_expired(conn) ||
				  conn_has_been_told(conn, now_ns)))
		conn_begin_drain(conn);
	if (conn->drained_ns && !streams->goaway_sent &&
	    now_ns - conn->drained_ns >= CONN_GOAWAY_PAUSE_NS) {
		streams->goaway_sent = true;
		conn->protocol->drain(streams);
	}
	/* Most connections are quiet, and a flush would fetch each one's session from memory. */
	if (!streams->first && !conn->drained_ns && !conn->pending)
		return;
	streams_sweep(streams, now_ns);
	conn_flush(conn);
}

void conns_sweep(struct conns *conns, int64_t now_ns)
{
	struct conn *next;

	for (struct conn *conn = conns->first; conn; conn = next) {
		next = conn->next;
		conn_sweep(conn, now_ns);
	}
}

void conns_drain_now(struct conns *conns)
{
	struct conn *next;

	conns->draining = true;
	for (struct conn *conn = conns->first; conn; conn = next) {
		next = conn->next;
		if (conn->drained_ns)
			continue;
		conn_begin_drain(conn);
		conn_flush(conn);
	}
}

static void conns_run_drain(struct loop_post *post)
{
	conns_drain_now((void *)((char *)post - offsetof(struct conns, drain)));
}

static void conns_run_recheck(struct loop_post *post)
{
	struct conns *conns = (void *)((char *)post - offsetof(struct conns, recheck));
	struct conn *next;

	/* First: what is posted from here on looks at a newer context. */
	atomic_store(&conns->recheck_posted, false);
	for (struct conn *conn = conns->first; conn; conn = next) {
		next = conn->next;
		if (!conn_is_trusted(conns->core, conn->ssl, &conn->streams.peer))
			conn_close(conn);
	}
}

static void conns_run_sweep(void *ctx, int64_t now_ns)
{
	conns_sweep(ctx, now_ns);
}

int conns_open(struct net_core *core, unsigned index, struct conns **out)
{
	struct conns *conns = calloc(1, sizeof(*conns));
	struct loop_options options = {
		.ctx = conns,
		.sweep = conns_run_sweep,
		.settle = conns_settle,
	};
	int error;

	if (!conns)
		return BM_ENOMEM;
	conns->core = core;
	conns->drain.run = conns_run_drain;
	conns->recheck.run = conns_run_recheck;
	snprintf(options.name, sizeof(options.name), "net-%u", index);
	error = loop_open(&options, &conns->loop);
	if (error)
		free(conns);
	else
		*out = conns;
	return error;
}

int conns_start(struct conns *conns)
{
	return loop_start(conns->loop);
}

void conns_give(struct conns *conns, struct arrival *arrival)
{
	arrival->to = conns;
	arrival->post.run = conn_arrive;
	loop_post(conns->loop, &arrival->post);
}

void conns_drain(struct conns *conns)
{
	loop_post(conns->loop, &conns->drain);
}

void conns_recheck(struct conns *conns)
{
	if (!atomic_exchange(&conns->recheck_posted, true))
		loop_post(conns->loop, &conns->recheck);
}

void conns_end(struct conns *conns)
{
	struct conn *next;

	for (struct conn *conn = conns->first; conn; conn = next) {
		next = conn->next;
		conn_close(conn);
	}
}

void conns_join(struct conns *conns)
{
	loop_join(conns->loop);
	conns->closing = true;
	conns_end(conns);
	conns_do_inbox(conns);
}

void conns_do_inbox(struct conns *conns)
{
	loop_do_inbox(conns->loop);
}

void conns_close(struct conns *conns)
{
	if (!conns)
		return;
	loop_close(conns->loop);
	free(conns);
}

struct loop *conns_loop(struct conns *conns)
{
	return conns->loop;
}
