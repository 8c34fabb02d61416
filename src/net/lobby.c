#include "lobby.h"

#include <netdb.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <openssl/err.h>
#include <poll.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "base/clock.h"
#include "base/log.h"
#include "base/priority.h"
#include "handshake_turns.h"
#include "listener.h"
#include "tls.h"

#define ADDRESS_LEN 64
/* A peer whose machine is gone is noticed after this, with no call under way too. */
#define PEER_GONE_MS (60 * 1000)
/* What the kernel takes of answers beyond what is on its way: the rest is counted here. */
#define UNSENT_IN_KERNEL (128 * 1024)
/* Processor time for handshakes between two polls of the sockets and the timeouts. */
#define LOBBY_SLICE_NS CLOCK_NS_PER_MS
/* The kernel's times of a socket are no more exact than this. */
#define LOBBY_TICK_NS (10 * CLOCK_NS_PER_MS)
/* A peer that has waited this long for its first answer may have given up. */
#define LOBBY_PATIENCE_NS CLOCK_NS_PER_SEC

/*
 * If this many handshakes wait soon after the start, the endpoints are coming back, and background
 * work makes way for them. Later it does not, so that a flood of handshakes cannot hold it up.
 */
#define LOBBY_STORM    32
#define LOBBY_STORM_NS (120 * CLOCK_NS_PER_SEC)
#define LOBBY_CLAIM_NS (2 * CLOCK_NS_PER_SEC)

/* A connection until its peer is known. */
struct handshake {
	struct net_turn turn; /* first: see lobby_work */
	struct lobby *lobby;
	LIST_ENTRY(handshake) link;
	struct arrival *arrival;           /* what becomes of it */
	struct event *readable, *writable; /* one is pending, unless the turn is queued */
	int64_t accepted_ns;
	/* Only the time in which the lobby waits for the peer counts against the time limit. */
	int64_t peer_ns, waits_since_ns;
	struct sockaddr_storage from; /* the kernel forgets it when the peer leaves */
};

struct lobby {
	struct net_core *core;
	struct loop *loop;
	struct listener *listener;
	struct conns *const *conns;
	unsigned n, next;
	LIST_HEAD(handshake_list, handshake) handshakes;
	struct net_turns turns;
	struct event *work;
	struct loop_post drain;
	int64_t opened_ns;
};

static void handshake_log_failure(const struct handshake *hand, const char *reason)
{
	struct net_peer peer = {0};
	const char *refusal;
	unsigned long unlogged;
	char from[ADDRESS_LEN];

	if (!loop_may_log(hand->lobby->loop, &unlogged))
		return;
	refusal = hand->arrival->ssl ? tls_refusal(hand->arrival->ssl, &peer) : NULL;
	if (getnameinfo((const struct sockaddr *)&hand->from, sizeof(hand->from), from,
			sizeof(from), NULL, 0, NI_NUMERICHOST))
		strcpy(from, "unknown");
	log_info("handshake_failed", "from=%s reason=%s peer=%s serial=%s unlogged=%lu", from,
		 refusal ? refusal : reason, peer.uri, peer.serial, unlogged);
}

/* A load balancer's probe connects and closes without a byte: no handshake has failed. */
static bool handshake_is_begun(const struct handshake *hand)
{
	return hand->arrival->ssl && BIO_number_read(SSL_get_rbio(hand->arrival->ssl));
}

static void handshake_note_failure(const struct handshake *hand, const char *reason)
{
	atomic_fetch_add(&hand->lobby->core->handshake_failures, 1);
	if (hand->arrival->ssl &&
	    SSL_get_verify_result(hand->arrival->ssl) == X509_V_ERR_CERT_HAS_EXPIRED)
		atomic_fetch_add(&hand->lobby->core->expired, 1);
	handshake_log_failure(hand, reason);
}

/* Takes it out of the lobby; the connection itself stays as it is. */
static struct arrival *handshake_leave(struct handshake *hand)
{
	struct arrival *arrival = hand->arrival;

	if (hand->readable)
		event_free(hand->readable);
	if (hand->writable)
		event_free(hand->writable);
	net_turns_remove(&hand->turn);
	LIST_REMOVE(hand, link);
	free(hand);
	return arrival;
}

static void handshake_close(struct handshake *hand)
{
	struct net_core *core = hand->lobby->core;
	struct arrival *arrival = handshake_leave(hand);

	SSL_free(arrival->ssl);
	atomic_fetch_sub(&core->handshaking, 1);
	core_close_socket(core, arrival->fd);
	free(arrival);
}

/* Whoever has a good certificate, but no business here, or more than a share of the places. */
static void handshake_note_refusal(const struct handshake *hand, int why)
{
	const struct net_peer *peer = &hand->arrival->peer;
	unsigned long unlogged;

	atomic_fetch_add(&hand->lobby->core->handshake_failures, 1);
	if (loop_may_log(hand->lobby->loop, &unlogged))
		log_notice("peer_turned_away", "reason=%s peer=%s serial=%s unlogged=%lu",
			   bm_error_reason(why), peer->uri, peer->serial, unlogged);
}

static void handshake_let_in(struct handshake *hand)
{
	struct lobby *lobby = hand->lobby;
	const struct net_handler *handler = &lobby->core->handler;
	struct arrival *arrival = hand->arrival;

	if (place_take(lobby->core, &arrival->peer, arrival->ssl, &arrival->place)) {
		handshake_note_refusal(hand, BM_EBUSY);
		handshake_close(hand);
		return;
	}
	arrival->is_unwanted = handler->admit && !handler->admit(handler->ctx, &arrival->peer);
	if (arrival->is_unwanted)
		handshake_note_refusal(hand, BM_EPEER);
	conns_give(lobby->conns[lobby->next++ % lobby->n], handshake_leave(hand));
}

/* Whether the handshake goes on once the socket is ready, after a TLS call that returned rc. */
static bool handshake_waits(struct handshake *hand, int rc)
{
	int why = SSL_get_error(hand->arrival->ssl, rc);

	hand->waits_since_ns = clock_monotonic_ns();
	return (why == SSL_ERROR_WANT_READ && !event_add(hand->readable, NULL)) ||
	       (why == SSL_ERROR_WANT_WRITE && !event_add(hand->writable, NULL));
}

static void handshake_give_up(struct handshake *hand, const char *reason)
{
	if (handshake_is_begun(hand))
		handshake_note_failure(hand, reason);
	handshake_close(hand);
}

static bool handshake_polls(const struct handshake *hand, short events)
{
	struct pollfd socket = {.fd = hand->arrival->fd, .events = events};

	return poll(&socket, 1, 0) == 1;
}

/* Returns whether the peer has already left, so that no signature is wasted on it. */
static bool handshake_is_abandoned(const struct handshake *hand)
{
	char byte;

	return !handshake_is_begun(hand) &&
	       clock_monotonic_ns() - hand->accepted_ns >= LOBBY_PATIENCE_NS &&
	       handshake_polls(hand, POLLRDHUP) && recv(hand->arrival->fd, &byte, 1, MSG_PEEK) == 1;
}

static int64_t lobby_limit_ns(const struct lobby *lobby)
{
	return lobby->core->options.handshake_ms * CLOCK_NS_PER_MS;
}

/* Not before its first turn: in a storm, many peers leave while they wait for that. */
static int handshake_open_tls(struct handshake *hand)
{
	SSL_CTX *tls = core_tls(hand->lobby->core);
	SSL *ssl = SSL_new(tls);

	SSL_CTX_free(tls);
	hand->arrival->ssl = ssl;
	if (ssl)
		X509_VERIFY_PARAM_set_time(SSL_get0_param(ssl), clock_latest_ms() / 1000);
	/* Nobody's meter yet, but its place is made. */
	return ssl && SSL_set_fd(ssl, hand->arrival->fd) == 1 && SSL_set_app_data(ssl, NULL) == 1
		       ? 0
		       : BM_ENOMEM;
}

static void handshake_go_on(struct handshake *hand)
{
	struct arrival *arrival = hand->arrival;
	const char *reason;
	int rc;

	if (handshake_is_abandoned(hand)) {
		handshake_note_failure(hand, "the peer left before its turn");
		handshake_close(hand);
		return;
	}
	if (!arrival->ssl && handshake_open_tls(hand)) {
		handshake_close(hand);
		return;
	}
	ERR_clear_error(); /* SSL_get_error looks at the thread's, of any connection */
	rc = SSL_accept(arrival->ssl);
	if (rc == 1 && !tls_peer(arrival->ssl, &arrival->peer)) {
		tls_read_person(arrival->ssl, &hand->lobby->core->options, &arrival->peer);
		handshake_let_in(hand);
		return;
	}
	if (rc != 1 && handshake_waits(hand, rc)) {
		if (hand->peer_ns >= lobby_limit_ns(hand->lobby))
			handshake_give_up(hand, "the peer is too slow");
		return;
	}
	reason = ERR_reason_error_string(ERR_peek_last_error());
	handshake_give_up(hand, reason ? reason : "connection closed");
}

/* The kernel knows when the peer's bytes arrived, however late the lobby sees them. */
static void handshake_charge(struct handshake *hand, bool has_bytes)
{
	int64_t until_ns = clock_monotonic_ns();
	struct tcp_info info;
	socklen_t len = sizeof(info);

	if (has_bytes && until_ns - hand->waits_since_ns > LOBBY_TICK_NS &&
	    !getsockopt(hand->arrival->fd, IPPROTO_TCP, TCP_INFO, &info, &len))
		until_ns -= info.tcpi_last_data_recv * CLOCK_NS_PER_MS;
	hand->peer_ns += MAX(until_ns - hand->waits_since_ns, 0);
}

static void handshake_ready(evutil_socket_t fd, short what, void *ctx)
{
	struct handshake *hand = ctx;
	const bool is_answered =
		hand->arrival->ssl && BIO_number_written(SSL_get_wbio(hand->arrival->ssl));

	(void)fd;
	handshake_charge(hand, what & EV_READ);
	net_turns_add(&hand->lobby->turns, &hand->turn, is_answered);
	/* It runs after the other sockets that are ready have been queued. */
	event_active(hand->lobby->work, EV_TIMEOUT, 0);
}

static void lobby_work(evutil_socket_t fd, short what, void *ctx)
{
	struct lobby *lobby = ctx;
	const int64_t until_ns = clock_thread_ns() + LOBBY_SLICE_NS;
	const struct timeval at_once = {0};
	struct net_turn *turn;

	(void)fd;
	(void)what;
	while ((turn = net_turns_next(&lobby->turns))) {
		handshake_go_on((struct handshake *)turn);
		if (clock_thread_ns() >= until_ns && !evtimer_add(lobby->work, &at_once))
			return;
	}
}

/* A socket that will not take one of them still works. */
static void lobby_set_options(int fd, uint32_t stall_ms)
{
	const int on = 1, idle = 30, interval = 10, probes = 3;
	/* The kernel applies this limit also to a peer that is there and does not read. */
	const unsigned gone_ms = MAX(PEER_GONE_MS, stall_ms);
	const int unsent = UNSENT_IN_KERNEL;

	(void)setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &on, sizeof(on));
	(void)setsockopt(fd, SOL_SOCKET, SO_KEEPALIVE, &on, sizeof(on));
	(void)setsockopt(fd, IPPROTO_TCP, TCP_KEEPIDLE, &idle, sizeof(idle));
	(void)setsockopt(fd, IPPROTO_TCP, TCP_KEEPINTVL, &interval, sizeof(interval));
	(void)setsockopt(fd, IPPROTO_TCP, TCP_KEEPCNT, &probes, sizeof(probes));
	(void)setsockopt(fd, IPPROTO_TCP, TCP_USER_TIMEOUT, &gone_ms, sizeof(gone_ms));
	(void)setsockopt(fd, IPPROTO_TCP, TCP_NOTSENT_LOWAT, &unsent, sizeof(unsent));
}

static struct handshake *handshake_new(struct lobby *lobby, int fd)
{
	struct handshake *hand = calloc(1, sizeof(*hand));
	struct arrival *arrival = calloc(1, sizeof(*arrival));

	if (!hand || !arrival) {
		free(hand);
		free(arrival);
		return NULL;
	}
	arrival->fd = fd;
	hand->arrival = arrival;
	hand->lobby = lobby;
	hand->accepted_ns = hand->waits_since_ns = clock_monotonic_ns();
	LIST_INSERT_HEAD(&lobby->handshakes, hand, link);
	return hand;
}

void lobby_accept(struct lobby *lobby, int fd)
{
	struct event_base *base = loop_base(lobby->loop);
	struct handshake *hand = handshake_new(lobby, fd);
	socklen_t len = sizeof(hand->from);

	if (!hand) {
		atomic_fetch_sub(&lobby->core->handshaking, 1);
		core_close_socket(lobby->core, fd);
		return;
	}
	lobby_set_options(fd, lobby->core->options.stall_ms);
	(void)getpeername(fd, (struct sockaddr *)&hand->from, &len);
	hand->turn.is_behind =
		!net_turns_take(&lobby->turns, net_turns_address(&hand->from), hand->accepted_ns);
	hand->readable = event_new(base, fd, EV_READ, handshake_ready, hand);
	hand->writable = event_new(base, fd, EV_WRITE, handshake_ready, hand);
	if (!hand->readable || !hand->writable || event_add(hand->readable, NULL))
		handshake_close(hand);
}

static void lobby_accepted(void *ctx, int fd)
{
	lobby_accept(ctx, fd);
}

/*
 * A peer that is turned away comes back, which costs more than to let it wait. So the lobby's own
 * delay ends a handshake only if places are running out.
 */
static void handshake_sweep(struct handshake *hand, int64_t now_ns, bool is_crowded)
{
	const int64_t limit_ns = lobby_limit_ns(hand->lobby);

	if (now_ns - hand->accepted_ns < limit_ns)
		return;
	if (!hand->turn.is_queued && hand->peer_ns + now_ns - hand->waits_since_ns >= limit_ns &&
	    !(event_pending(hand->readable, EV_READ, NULL) && handshake_polls(hand, POLLIN))) {
		handshake_give_up(hand, "the peer is too slow");
	} else if (is_crowded && hand->turn.is_queued) {
		handshake_note_failure(hand, "the daemon is too busy");
		handshake_close(hand);
	}
}

static void lobby_sweep(void *ctx, int64_t now_ns)
{
	struct lobby *lobby = ctx;
	/* The listener stops accepting when handshakes take half of max_connections. */
	const bool is_crowded = atomic_load(&lobby->core->handshaking) >=
				(lobby->core->options.max_connections + 1) / 2;
	struct handshake *next;

	if (now_ns - lobby->opened_ns < LOBBY_STORM_NS &&
	    atomic_load(&lobby->core->handshaking) >= LOBBY_STORM)
		priority_claim(now_ns + LOBBY_CLAIM_NS);
	for (struct handshake *hand = LIST_FIRST(&lobby->handshakes); hand; hand = next) {
		next = LIST_NEXT(hand, link);
		handshake_sweep(hand, now_ns, is_crowded);
	}
}

static void lobby_settle(void *ctx)
{
	(void)ctx;
}

/* Accepts no more, and ends the handshakes: whoever is not in yet does better elsewhere. */
static void lobby_shut(struct lobby *lobby)
{
	struct handshake *next;

	listener_stop(lobby->listener);
	for (struct handshake *hand = LIST_FIRST(&lobby->handshakes); hand; hand = next) {
		next = LIST_NEXT(hand, link);
		handshake_close(hand);
	}
}

static void lobby_run_drain(struct loop_post *post)
{
	lobby_shut((void *)((char *)post - offsetof(struct lobby, drain)));
}

int lobby_open(struct net_core *core, struct conns *const *conns, unsigned n, struct lobby **out,
	       char message[256])
{
	struct lobby *lobby = calloc(1, sizeof(*lobby));
	const struct loop_options options = {
		.name = "net-lobby",
		.behind = true,
		.ctx = lobby,
		.sweep = lobby_sweep,
		.settle = lobby_settle,
	};
	int error;

	if (!lobby)
		return BM_ENOMEM;
	lobby->core = core;
	lobby->conns = conns;
	lobby->n = n;
	lobby->opened_ns = clock_monotonic_ns();
	lobby->drain.run = lobby_run_drain;
	error = listener_open(core, &lobby->listener, message);
	if (!error)
		error = loop_open(&options, &lobby->loop);
	if (!error && !(lobby->work = evtimer_new(loop_base(lobby->loop), lobby_work, lobby)))
		error = BM_ENOMEM;
	if (!error)
		error = listener_start(lobby->listener, loop_base(lobby->loop), lobby_accepted,
				       lobby);
	if (error)
		lobby_close(lobby);
	else
		*out = lobby;
	return error;
}

int lobby_start(struct lobby *lobby)
{
	return loop_start(lobby->loop);
}

void lobby_drain(struct lobby *lobby)
{
	loop_post(lobby->loop, &lobby->drain);
}

void lobby_join(struct lobby *lobby)
{
	loop_join(lobby->loop);
	lobby_shut(lobby);
	loop_do_inbox(lobby->loop);
}

void lobby_close(struct lobby *lobby)
{
	if (!lobby)
		return;
	listener_close(lobby->listener);
	if (lobby->work)
		event_free(lobby->work);
	loop_close(lobby->loop);
	free(lobby);
}

uint16_t lobby_port(const struct lobby *lobby)
{
	return listener_port(lobby->listener);
}

struct loop *lobby_loop(struct lobby *lobby)
{
	return lobby->loop;
}
