/*
 * A server of net with one connection, whose TLS and time are played: what the peer sends, how much
 * it takes, what the handler does and how time passes. After each input nothing may be held, owed
 * or open any more.
 */
#ifndef TESTS_FUZZ_PLAYED_H
#define TESTS_FUZZ_PLAYED_H

#include <nghttp2/nghttp2.h>
#include <openssl/err.h>
#include <sys/eventfd.h>
#include <sys/syscall.h>
#include <time.h>

#include "base/bytes.h"
#include "base/clock.h"
#include "base/crls.h"
#include "base/log.h"
#include "fuzz.h"
#include "net/conn.h"
#include "net/lobby.h"
#include "net/stream_call.h"

/* Enough for what the limits take, and not so much that a small input is a long one. */
#define SENT_MAX  (64 * 1024)
#define CALLS_MAX 64
/* What each look at the clock takes; and the time between inputs, after which no limit counts. */
#define TICK_NS  (5 * CLOCK_NS_PER_US)
#define PAUSE_NS (60 * CLOCK_NS_PER_SEC)

static struct net_core core;
static struct lobby *lobby;
static struct conns *conns;
static struct loop *gzip_loop;

/* What the peer has sent and TLS has not read; and what it will take. */
static struct {
	uint8_t data[SENT_MAX];
	size_t len, at, chunk;
	size_t takes;
	bool closed;
	void (*hears)(const uint8_t *data, size_t len); /* may be NULL */
} peer;

/* The handler's calls, each finished once and closed once. */
static struct held {
	struct net_call *call;
	bool in_use, finished;
	uint8_t kind;
} calls[CALLS_MAX];

static X509 *certificate;
static int64_t time_ns = PAUSE_NS;
static bool drained;

/* Time is played, too: an input takes the same way however busy the machine is. */
int clock_gettime(clockid_t id, struct timespec *ts)
{
	if (id == CLOCK_REALTIME)
		return (int)syscall(SYS_clock_gettime, id, ts);
	time_ns += TICK_NS;
	*ts = (struct timespec){time_ns / CLOCK_NS_PER_SEC, time_ns % CLOCK_NS_PER_SEC};
	return 0;
}

X509 *SSL_get1_peer_certificate(const SSL *ssl)
{
	(void)ssl;
	X509_up_ref(certificate);
	return certificate;
}

int SSL_accept(SSL *ssl)
{
	(void)ssl;
	return 1;
}

int SSL_read(SSL *ssl, void *to, int room)
{
	size_t n = peer.len - peer.at, most;

	(void)ssl;
	n = n < (size_t)room ? n : (size_t)room;
	/* In pieces, but not a quarter of a million for one input. */
	most = peer.chunk + n / 64;
	n = n < most ? n : most;
	if (!n)
		return peer.closed ? 0 : -1;
	memcpy(to, peer.data + peer.at, n);
	peer.at += n;
	return (int)n;
}

int SSL_write(SSL *ssl, const void *from, int len)
{
	size_t n = (size_t)len < peer.takes ? (size_t)len : peer.takes;

	(void)ssl;
	if (!n)
		return -2;
	if (peer.hears)
		peer.hears(from, n);
	if (peer.takes != SIZE_MAX)
		peer.takes -= n;
	return (int)n;
}

/* Nothing is ever left there, and the real thing gives 32 strings back each time. */
void ERR_clear_error(void)
{
}

int SSL_has_pending(const SSL *ssl)
{
	(void)ssl;
	return peer.at < peer.len;
}

int SSL_get_error(const SSL *ssl, int rc)
{
	(void)ssl;
	return rc == -2   ? SSL_ERROR_WANT_WRITE
	       : rc == -1 ? SSL_ERROR_WANT_READ
			  : SSL_ERROR_ZERO_RETURN;
}

int SSL_shutdown(SSL *ssl)
{
	(void)ssl;
	return 1;
}

static void finish(struct held *held, enum grpc_status code, const char *message, size_t details)
{
	static const uint8_t zeros[70000];

	if (!held->in_use || held->finished)
		return;
	held->finished = true;
	net_call_finish(
		held->call,
		&(struct net_status){
			code, message, {zeros, details}, details, details % 2 ? "CUT_OFF" : NULL});
}

static void send_message(struct held *held, size_t len)
{
	if (held->in_use && !held->finished)
		net_call_send(held->call, calloc(1, len ? len : 1), len);
}

/* "/e" answers each message, "/k" keeps quiet, "/s" takes small messages alone. */
static int handler_open(void *ctx, struct net_call *call, const char *path, size_t *max_message,
			void **state)
{
	(void)ctx;
	if (strlen(path) != 2 || !strchr("eks", path[1]))
		return BM_EUNIMPL;
	if (path[1] == 's')
		*max_message = 16;
	for (struct held *held = calls; held < calls + CALLS_MAX; held++) {
		if (held->in_use)
			continue;
		*held = (struct held){.call = call, .in_use = true, .kind = (uint8_t)path[1]};
		*state = held;
		return 0;
	}
	return BM_ENOMEM;
}

static void handler_message(void *ctx, void *state, uint8_t *data, size_t len)
{
	struct held *held = state;

	(void)ctx;
	REQUIRE(held->in_use && (held->kind != 's' || len <= 16));
	if (held->kind == 'e' && !held->finished)
		net_call_send(held->call, data, len);
	else
		free(data);
}

static void handler_half_close(void *ctx, void *state)
{
	struct held *held = state;

	(void)ctx;
	REQUIRE(held->in_use);
	if (held->kind != 'k')
		finish(held, GRPC_OK, NULL, 0);
}

static void handler_cancel(void *ctx, void *state)
{
	(void)ctx;
	finish(state, GRPC_CANCELLED, NULL, 0);
}

static void handler_close(void *ctx, void *state)
{
	struct held *held = state;

	(void)ctx;
	REQUIRE(held->in_use && held->finished);
	held->in_use = false;
}

/* A server that holds so many bytes at most; web is NULL for one that speaks gRPC. */
static void played_open(size_t most_bytes, const struct net_web *web,
			int (*open)(void *, struct net_call *, const char *, size_t *, void **))
{
	char message[256];

	log_set_level(LOG_LEVEL_ERROR);
	core_init(&core,
		  &(struct net_options){
			  .listen = "127.0.0.1:0",
			  .web = web,
			  .threads = 1,
			  .max_connections = 8,
			  .max_streams = 8,
			  .max_message = 10000,
			  .max_connection_bytes = most_bytes,
			  .max_total_bytes = most_bytes,
			  .connection_share = 100,
			  .handshake_ms = 1000,
			  .idle_ms = 5000,
			  .request_ms = 2000,
			  .stall_ms = 3000,
		  },
		  &(struct net_handler){
			  .open = open,
			  .message = handler_message,
			  .half_close = handler_half_close,
			  .cancel = handler_cancel,
			  .close = handler_close,
		  });
	REQUIRE(!loop_open(&(struct loop_options){0}, &gzip_loop));
	core.gzip = &gzip_loop;
	core.tls = SSL_CTX_new(TLS_server_method());
	REQUIRE(core.tls && !crls_attach(crls_new(), SSL_CTX_get_cert_store(core.tls)));
	certificate = X509_new();
	REQUIRE(certificate && core.tls && !conns_open(&core, 0, &conns) &&
		!lobby_open(&core, &conns, 1, &lobby, message));
}

/* Small calls have their place beyond the limit: those of the handler, and those that it has left.
 */
static uint64_t most_held(void)
{
	uint64_t most = core.options.max_total_bytes + core.options.max_streams * CALL_SURE_BYTES;

	for (const struct held *held = calls; held < calls + CALLS_MAX; held++) {
		if (held->in_use)
			most += held->call->bytes < CALL_SURE_BYTES ? held->call->bytes
								    : CALL_SURE_BYTES;
	}
	return most;
}

static void turn(void)
{
	loop_do_inbox(gzip_loop);
	/* The socket is always ready, so a loop without an end would never come back. */
	REQUIRE(event_base_loop(loop_base(conns_loop(conns)), EVLOOP_NONBLOCK | EVLOOP_ONCE) >= 0);
	REQUIRE(core.bytes_held <= most_held());
}

static void put(const void *data, size_t len)
{
	if (len > SENT_MAX - peer.len)
		len = SENT_MAX - peer.len;
	if (len)
		memcpy(peer.data + peer.len, data, len);
	peer.len += len;
}

/* What the handler does, how the peer reads and goes, and how time passes. */
static void happen(struct fuzz_input *in, unsigned what)
{
	struct held *held;

	switch (what) {
	case 0:
		peer.chunk = fuzz_byte(in) + 1u;
		break;
	case 1:
		peer.takes = fuzz_byte(in);
		peer.takes = peer.takes == 255 ? SIZE_MAX : peer.takes * 64;
		break;
	case 2:
		time_ns += fuzz_byte(in) * 256 * CLOCK_NS_PER_MS;
		conns_sweep(conns, clock_monotonic_ns());
		break;
	case 3:
		held = &calls[fuzz_byte(in) % CALLS_MAX];
		finish(held, fuzz_byte(in) % 17, "caf\xc3\xa9 100%\r\n", fuzz_byte(in) * 256u);
		break;
	case 4:
		held = &calls[fuzz_byte(in) % CALLS_MAX];
		send_message(held, fuzz_byte(in) * 256u);
		break;
	default:
		if (fuzz_byte(in) & 1) {
			conns_drain_now(conns);
			drained = true;
		} else {
			peer.closed = true;
		}
	}
}

static void begin(void)
{
	/* Ready to read and to write, whenever the loop looks. */
	int fd = eventfd(1, EFD_NONBLOCK | EFD_CLOEXEC);

	REQUIRE(fd >= 0);
	peer.len = peer.at = 0;
	peer.chunk = SENT_MAX;
	peer.takes = SIZE_MAX;
	peer.closed = false;
	core.connections = core.handshaking = 1;
	lobby_accept(lobby, fd);
	REQUIRE(event_base_loop(loop_base(lobby_loop(lobby)), EVLOOP_NONBLOCK | EVLOOP_ONCE) >= 0);
}

static void end(void)
{
	conns_end(conns);
	for (struct held *held = calls; held < calls + CALLS_MAX; held++)
		finish(held, GRPC_INTERNAL, NULL, 0);
	while (loop_do_inbox(gzip_loop) || loop_do_inbox(conns_loop(conns)))
		;
	for (struct held *held = calls; held < calls + CALLS_MAX; held++)
		REQUIRE(!held->in_use);
	REQUIRE(!core.bytes_held && !core.calls_open && !core.connections && !core.handshaking);
	/* What drains never serves again. */
	if (drained) {
		conns_close(conns);
		REQUIRE(!conns_open(&core, 0, &conns));
	}
	drained = false;
	time_ns += PAUSE_NS;
}

#endif
