/* Tier: full */
/* The server from outside: who may connect, what is taken for abuse, and how it ends. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <netdb.h>
#include <sys/resource.h>

#include "accept_fault.h"
#include "bench.h"
#include "net/meter.h"

/* Who may connect. */

static void test_certificates(void **state)
{
	struct bench b;
	char revoking[64];

	(void)state;
	bench_init(&b);
	bench_open(&b);
	assert_true(is_let_in(&b, "kiosk", TLS1_3_VERSION));
	assert_false(is_let_in(&b, NULL, TLS1_3_VERSION));
	assert_false(is_let_in(&b, "stranger", TLS1_3_VERSION));
	assert_false(is_let_in(&b, "kiosk", TLS1_2_VERSION));
	EVENTUALLY(stat_of(&b).handshake_failures == 3);

	snprintf(revoking, sizeof(revoking), "%s/ca-revoking.pem", dir);
	b.options.client_ca = revoking;
	assert_int_equal(bench_reload(&b), 0);
	assert_true(is_let_in(&b, "kiosk", TLS1_3_VERSION));
	assert_false(is_let_in(&b, "revoked", TLS1_3_VERSION));
	b.options.client_ca = b.client_ca;
	bench_close(&b);
}

static void test_reload_keeps_connections(void **state)
{
	struct bench b;
	struct client *c = begin(&b);
	char other[64];

	(void)state;
	client_request(c, 1, "/test/Echo", NULL);
	EVENTUALLY(b.record.opens == 1);
	assert_int_equal(bench_reload(&b), 0);
	client_message(c, 1, "hello", 5, true);
	check_message(client_end(c, 1), 0, "hello");

	/* Under other CAs, those that came with a certificate of the old have to go. */
	snprintf(other, sizeof(other), "%s/other-ca.pem", dir);
	b.options.client_ca = other;
	assert_int_equal(bench_reload(&b), 0);
	CLIENT_UNTIL(c, false);
	assert_false(is_let_in(&b, "kiosk", TLS1_3_VERSION));
	assert_true(is_let_in(&b, "stranger", TLS1_3_VERSION));

	/* What cannot be read changes nothing. */
	b.options.client_ca = "/nonexistent/ca.pem";
	assert_int_equal(bench_reload(&b), BM_ETLS);
	assert_non_null(strstr(b.message, "/nonexistent/ca.pem"));
	assert_true(is_let_in(&b, "stranger", TLS1_3_VERSION));
	end(&b, c);
}

static void check_open_fails(struct bench *b, int error, const char *what)
{
	const struct net_handler handler = service_handler(&b->record);

	assert_int_equal(net_server_open(&b->options, &handler, &b->server, b->message), error);
	assert_non_null(strstr(b->message, what));
}

static void write_locked_key(const char *path)
{
	FILE *f = fopen(path, "w");

	assert_non_null(f);
	assert_int_equal(PEM_write_PrivateKey(f, ca.key, EVP_aes_128_cbc(),
					      (const unsigned char *)"secret", 6, NULL, NULL),
			 1);
	assert_int_equal(fclose(f), 0);
}

static void test_open_says_what_is_wrong(void **state)
{
	static const char *const bad[] = {"localhost",   "127.0.0.1:99999",
					  "127.0.0.1:x", "no.such.host.invalid:1",
					  "fd:0",        "fd:x"};
	struct bench b, second;
	char address[32];

	(void)state;
	for (size_t i = 0; i < sizeof(bad) / sizeof(bad[0]); i++) {
		bench_init(&b);
		b.options.listen = bad[i];
		check_open_fails(&b, BM_ENET, bad[i]);
	}
	bench_init(&b);
	b.options.certificate = "/nonexistent/server.pem";
	check_open_fails(&b, BM_ETLS, "/nonexistent/server.pem");
	bench_init(&b);
	snprintf(b.private_key, sizeof(b.private_key), "%s/kiosk.key", dir);
	check_open_fails(&b, BM_ETLS, "kiosk.key");
	bench_init(&b);
	snprintf(b.client_ca, sizeof(b.client_ca), "%s/kiosk.key", dir);
	check_open_fails(&b, BM_ETLS, "kiosk.key");

	/* A key that is encrypted, with somebody there to ask. */
	bench_init(&b);
	snprintf(b.private_key, sizeof(b.private_key), "%s/locked.key", dir);
	write_locked_key(b.private_key);
	check_open_fails(&b, BM_ETLS, "locked.key: the private key is encrypted");
	unlink(b.private_key);

	bench_init(&b);
	bench_open(&b);
	bench_init(&second);
	snprintf(address, sizeof(address), "127.0.0.1:%u", net_server_port(b.server));
	second.options.listen = address;
	check_open_fails(&second, BM_ENET, "in use");
	bench_close(&b);
}

static void test_listening_socket_is_taken_over(void **state)
{
	struct sockaddr_in at = {.sin_family = AF_INET};
	int fd = socket(AF_INET, SOCK_STREAM, 0);
	struct bench b;
	char name[16];

	(void)state;
	at.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
	assert_int_equal(bind(fd, (struct sockaddr *)&at, sizeof(at)), 0);
	assert_int_equal(listen(fd, 5), 0);
	bench_init(&b);
	snprintf(name, sizeof(name), "fd:%d", fd);
	b.options.listen = name;
	bench_open(&b);
	assert_true(is_let_in(&b, "kiosk", TLS1_3_VERSION));
	bench_close(&b);
	close(fd);
}

/* Connects to each address that the host has on this machine. */
static void check_every_address(const char *listen, const char *host)
{
	const struct addrinfo hints = {.ai_socktype = SOCK_STREAM};
	struct addrinfo *found;
	unsigned tried = 0;
	struct bench b;
	char port[8];

	bench_init(&b);
	b.options.listen = listen;
	bench_open(&b);
	snprintf(port, sizeof(port), "%u", net_server_port(b.server));
	assert_int_equal(getaddrinfo(host, port, &hints, &found), 0);
	for (const struct addrinfo *at = found; at; at = at->ai_next) {
		int fd = socket(at->ai_family, SOCK_STREAM, 0);

		if (fd >= 0 && connect(fd, at->ai_addr, at->ai_addrlen))
			assert_true(errno == EADDRNOTAVAIL || errno == ENETUNREACH);
		else if (fd >= 0)
			tried++;
		if (fd >= 0)
			close(fd);
	}
	assert_true(tried > 0);
	EVENTUALLY(stat_of(&b).accepted == tried);
	freeaddrinfo(found);
	bench_close(&b);
}

/*
 * "localhost" has two addresses on most machines, and clients try either. No host has them on every
 * machine with IPv6.
 */
static void test_every_address_of_a_name(void **state)
{
	(void)state;
	check_every_address("localhost:0", "localhost");
	check_every_address(":0", NULL);
}

/* One endpoint may use what others leave free, but for the last quarter, so who comes next gets in.
 */
static void test_no_endpoint_takes_all_places(void **state)
{
	struct client *crowd[24];
	struct bench b;

	(void)state;
	bench_init(&b);
	bench_open(&b);
	for (int i = 0; i < 24; i++)
		crowd[i] = connect_kiosk(&b);
	assert_false(is_let_in(&b, "kiosk", TLS1_3_VERSION));
	assert_false(is_let_in(&b, "revoked", TLS1_3_VERSION)); /* the same name */
	assert_true(is_let_in(&b, "two-names", TLS1_3_VERSION));
	client_free(crowd[0]);
	EVENTUALLY(stat_of(&b).connections == 23);
	assert_true(is_let_in(&b, "kiosk", TLS1_3_VERSION));
	for (int i = 1; i < 24; i++)
		client_free(crowd[i]);
	bench_close(&b);
}

static bool admit_named(void *ctx, const struct net_peer *peer)
{
	(void)ctx;
	return *peer->uri;
}

/* A good certificate is not all: whom the handler does not want gets one answer, and is out. */
static void test_handler_turns_away(void **state)
{
	struct client *unwanted;
	struct bench b;

	(void)state;
	bench_init(&b);
	b.admit = admit_named;
	bench_open(&b);
	assert_true(is_let_in(&b, "kiosk", TLS1_3_VERSION));
	unwanted = connect_as(&b, "two-names");
	EVENTUALLY(stat_of(&b).handshake_failures == 1);
	client_request(unwanted, 1, "/test/Echo", NULL);
	client_message(unwanted, 1, "why", 3, true);
	check_message(client_end(unwanted, 1), 0, "why");
	CLIENT_UNTIL(unwanted, false);
	client_free(unwanted);
	bench_close(&b);
}

/* Without a call it has the time of a handshake. */
static void test_unwanted_and_silent(void **state)
{
	struct client *unwanted;
	struct bench b;

	(void)state;
	bench_init(&b);
	b.options.handshake_ms = 1000;
	b.admit = admit_named;
	bench_open(&b);
	do {
		unwanted = client_new(net_server_port(b.server), dir, "two-names", TLS1_3_VERSION);
		if (client_handshake(unwanted))
			break;
		client_free(unwanted); /* it took too long */
	} while (true);
	client_greet(unwanted);
	CLIENT_UNTIL(unwanted, false);
	client_free(unwanted);
	bench_close(&b);
}

static atomic_bool lobby_is_held, lobby_may_go;

static bool admit_slowly(void *ctx, const struct net_peer *peer)
{
	(void)ctx, (void)peer;
	lobby_is_held = true;
	while (!lobby_may_go)
		poll(NULL, 0, 1);
	return true;
}

/* The lobby stands still for longer than a handshake may take, with a peer's message unread. */
static bool is_let_in_after_a_pause(struct bench *b)
{
	const uint64_t accepted = stat_of(b).accepted;
	struct client *waiting =
		client_new(net_server_port(b->server), dir, "kiosk", TLS1_3_VERSION);
	struct client *first = client_new(net_server_port(b->server), dir, "kiosk", TLS1_3_VERSION);
	const int64_t began_ns = clock_monotonic_ns(),
		      limit_ns = b->options.handshake_ms * CLOCK_NS_PER_MS;
	bool is_in;

	lobby_is_held = lobby_may_go = false;
	EVENTUALLY(stat_of(b).accepted == accepted + 2);
	(void)client_handshake(first);
	EVENTUALLY(lobby_is_held || !stat_of(b).handshaking);
	(void)SSL_connect(waiting->ssl);
	EVENTUALLY(clock_monotonic_ns() > began_ns + 2 * limit_ns);
	EVENTUALLY(!stat_of(b).late_ms);
	lobby_may_go = true;
	is_in = client_handshake(waiting);
	EVENTUALLY(!stat_of(b).handshaking);
	is_in = is_in && stat_of(b).connections == 2;
	client_free(first);
	client_free(waiting);
	EVENTUALLY(!stat_of(b).connections);
	return is_in;
}

/* Neither a peer nor readiness pays for a slow lobby. On a busy machine the peer itself may be
 * slow. */
static void test_slow_lobby(void **state)
{
	struct bench b;

	(void)state;
	bench_init(&b);
	b.options.handshake_ms = 500;
	b.admit = admit_slowly;
	bench_open(&b);
	EVENTUALLY(is_let_in_after_a_pause(&b));
	bench_close(&b);
}

static void see_peer(void *ctx, const struct net_peer *peer)
{
	*(struct net_peer *)ctx = *peer;
}

static void test_peers_are_shown(void **state)
{
	struct net_peer seen = {0};
	struct client *kiosk;
	struct bench b;

	(void)state;
	kiosk = begin(&b);
	EVENTUALLY(stat_of(&b).handshakes == 1);
	net_server_peers(b.server, see_peer, &seen);
	assert_string_equal(seen.uri, KIOSK);
	assert_in_range(seen.not_after_ms, clock_wall_ms() + 23 * 3600000,
			clock_wall_ms() + 25 * 3600000);
	end(&b, kiosk);
}

/* A certificate that ends takes its connection with it, whatever is under way there. */
static void test_certificate_ends(void **state)
{
	struct client *c;
	struct bench b;

	(void)state;
	bench_init(&b);
	b.options.request_ms = 1000;
	bench_open(&b);
	do {
		/* Long enough for a handshake, if the machine has time for it. */
		certs_make_for(dir, &ca, "ending", 9, "URI:" KIOSK, 3);
		c = client_new(net_server_port(b.server), dir, "ending", TLS1_3_VERSION);
		if (client_handshake(c)) {
			client_greet(c);
			call(c, 1, "/test/Hang", "", 0);
		}
		CLIENT_UNTIL(c, false);
		client_free(c);
	} while (!b.record.opens);
	EVENTUALLY(b.record.cancels == b.record.opens);
	bench_close(&b);
}

/* Connects until a call is there before the connection was idle for too long. */
static struct client *connect_for(struct bench *b, const char *path)
{
	int64_t until = clock_monotonic_ns() + CLIENT_WAIT_NS;
	unsigned before = b->record.opens;

	for (;;) {
		struct client *c =
			client_new(net_server_port(b->server), dir, "kiosk", TLS1_3_VERSION);

		if (client_handshake(c))
			client_greet(c);
		client_request(c, 1, path, NULL);
		while (!c->shut && b->record.opens == before) {
			poll(NULL, 0, 2);
			client_read(c);
		}
		if (b->record.opens != before)
			return c;
		client_free(c);
		assert_true(clock_monotonic_ns() < until);
	}
}

/* A connection on which a client only waits for news is closed as one without calls. */
static void test_waiting_is_idle(void **state)
{
	struct client *waits, *works;
	struct bench b;

	(void)state;
	bench_init(&b);
	b.options.idle_ms = 300;
	bench_open(&b);
	works = connect_for(&b, "/test/Hang");
	client_request(works, 3, "/test/Wait", NULL);
	EVENTUALLY(b.record.opens == 2);
	waits = connect_for(&b, "/test/Wait");
	client_end(waits, 1);
	assert_true(client_has(waits, 1, "grpc-status: 14\n"));
	CLIENT_UNTIL(waits, false);
	assert_int_equal(works->goaways, 0);
	assert_int_equal(b.record.cancels, 1);
	client_free(waits);
	end(&b, works);
}

/* A stream may rest between its messages, but no longer than a connection. */
static void test_idle_stream(void **state)
{
	struct client *c;
	struct bench b;

	(void)state;
	bench_init(&b);
	b.options.idle_ms = 300;
	bench_open(&b);
	c = connect_for(&b, "/test/Each");
	client_message(c, 1, "x", 1, false);
	client_end(c, 1);
	assert_true(client_has(c, 1, "grpc-status: 14\n"));
	CLIENT_UNTIL(c, false);
	end(&b, c);
}

static void test_connections_wait_for_a_place(void **state)
{
	struct bench b;
	struct client *first, *second;

	(void)state;
	bench_init(&b);
	b.options.max_connections = 1;
	bench_open(&b);
	first = connect_kiosk(&b);
	second = client_new(net_server_port(b.server), dir, "kiosk", TLS1_3_VERSION);
	assert_int_equal(stat_of(&b).accepted, 1);
	client_free(first);
	assert_true(client_handshake(second));
	client_greet(second);
	call(second, 1, "/test/Echo", "hello", 5);
	check_message(client_end(second, 1), 0, "hello");
	end(&b, second);
}

static void test_accepts_after_lack_of_memory(void **state)
{
	(void)state;
	for (int nth = 1; nth <= 2; nth++) {
		struct bench b;

		bench_init(&b);
		bench_open(&b);
		accept_fault = nth;
		client_free(client_new(net_server_port(b.server), dir, "kiosk", TLS1_3_VERSION));
		EVENTUALLY(failed_event_adds == nth);
		end(&b, connect_kiosk(&b));
	}
}

static void test_out_of_descriptors(void **state)
{
	struct bench b;
	struct client *c = begin(&b);
	struct rlimit limit, none;
	int fd = dup(c->fd), late;
	struct sockaddr_in at = {.sin_family = AF_INET,
				 .sin_port = htons(net_server_port(b.server))};
	char byte;

	(void)state;
	at.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
	late = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
	assert_int_equal(getrlimit(RLIMIT_NOFILE, &limit), 0);
	none = limit;
	none.rlim_cur = (rlim_t)fd;
	assert_int_equal(setrlimit(RLIMIT_NOFILE, &none), 0);
	/* Turned away, not left to wait; who is in is served. */
	assert_int_equal(connect(late, (struct sockaddr *)&at, sizeof(at)), 0);
	assert_true(recv(late, &byte, 1, 0) <= 0);
	call(c, 1, "/test/Echo", "hello", 5);
	check_message(client_end(c, 1), 0, "hello");
	assert_int_equal(setrlimit(RLIMIT_NOFILE, &limit), 0);
	close(late);
	close(fd);
	assert_true(is_let_in(&b, "kiosk", TLS1_3_VERSION));
	end(&b, c);
}

/* Abuse. */

/* Sends copies of a frame until the server has enough or has taken them all. */
static bool flood(struct client *c, uint8_t type, uint8_t flags, int32_t stream,
		  const void *payload, size_t len)
{
	uint8_t frames[100 * 64], *to = frames;

	assert_true(9 + len <= 64);
	for (int i = 0; i < 100; i++) {
		to += put_head(to, (uint32_t)len, type, flags, stream);
		memcpy(to, payload, len);
		to += len;
	}
	for (int i = 0; i < 100 && !c->shut; i++) {
		client_write(c, frames, (size_t)(to - frames));
		client_read(c);
	}
	if (!c->shut)
		call(c, 3, "/test/Echo", "x", 1);
	CLIENT_UNTIL(c, client_answer(c, 3)->ended);
	return !c->shut;
}

static void test_floods_are_cut_off(void **state)
{
	static const uint8_t payload[16] = {0, 0, 0, 0, 16};
	static const struct {
		uint8_t type;
		bool on_stream;
		size_t len;
	} floods[] = {
		{F_PRIORITY, true, 5},      {F_DATA, true, 0},
		{F_WINDOW_UPDATE, true, 4}, {F_WINDOW_UPDATE, false, 4},
		{F_SETTINGS, false, 0},     {F_PING, false, 8},
		{0xbb, false, 0},           {0xbb, true, 16},
	};
	struct bench b;

	(void)state;
	bench_init(&b);
	bench_open(&b);
	for (size_t i = 0; i < sizeof(floods) / sizeof(floods[0]); i++) {
		static const uint8_t one[4] = {0, 0, 0, 1};
		struct client *c = connect_kiosk(&b);

		client_request(c, 1, "/test/Hang", NULL);
		assert_false(flood(c, floods[i].type, 0, floods[i].on_stream ? 1 : 0,
				   floods[i].type == F_WINDOW_UPDATE ? one : payload,
				   floods[i].len));
		client_free(c);
	}
	bench_close(&b);
	assert_int_equal(b.record.cancels, b.record.opens);
}

static void test_resets_are_counted(void **state)
{
	static const uint8_t code[4] = {0, 0, 0, NGHTTP2_CANCEL};
	uint8_t block[512];
	size_t len = client_header_block(block, "/test/Hang", NULL);
	struct bench b;
	struct client *c = begin(&b);
	int32_t stream = 1;

	(void)state;
	for (; stream < 20000 && !c->shut; stream += 2) {
		client_frame(c, F_HEADERS, END_HEADERS, stream, block, len);
		client_frame(c, F_RST_STREAM, 0, stream, code, sizeof(code));
	}
	CLIENT_UNTIL(c, false);
	assert_true(c->shut);
	assert_in_range(b.record.opens, 500, 5000);
	end(&b, c);
}

/* The TLS library answers each by itself. */
static void test_key_changes_are_counted(void **state)
{
	struct bench b;
	struct client *c = begin(&b);
	int changes = 0;

	(void)state;
	for (; changes < 20000 && !c->shut; changes++) {
		if (SSL_key_update(c->ssl, SSL_KEY_UPDATE_NOT_REQUESTED) != 1 ||
		    SSL_do_handshake(c->ssl) != 1)
			client_wait_socket(c, POLLIN | POLLOUT,
					   clock_monotonic_ns() + CLIENT_WAIT_NS);
		client_read(c);
	}
	CLIENT_UNTIL(c, false);
	assert_true(c->shut);
	assert_in_range(changes, METER_BURST / 2, 19999);
	end(&b, c);
}

/* Who wants more than a share waits, is served all the same, and nobody else waits. */
static void test_loop_is_shared(void **state)
{
	static uint8_t message[1 << 20];
	struct client *c, *other;
	struct bench b;
	int32_t stream = 1;

	(void)state;
	bench_init(&b);
	b.options.threads = 1;
	b.options.connection_share = 1;
	bench_open(&b);
	c = connect_kiosk(&b);
	other = connect_kiosk(&b);
	for (; stream < 2 * CLIENT_STREAMS - 2 && !stat_of(&b).rests; stream += 2) {
		call(c, stream, "/test/Echo", message, sizeof(message));
		assert_true(client_end(c, stream)->ended);
	}
	assert_true(stat_of(&b).rests > 0);
	call(other, 1, "/test/Echo", "x", 1);
	assert_true(client_end(other, 1)->ended);
	call(c, stream, "/test/Echo", "x", 1);
	assert_true(client_end(c, stream)->ended);
	client_free(other);
	end(&b, c);
}

/* HPACK: an entry in the table, and then a byte for each time it is repeated. */
static void test_header_bomb(void **state)
{
	static uint8_t block[16000];
	char value[110];
	size_t n, at;
	struct bench b;
	struct client *c = begin(&b);

	(void)state;
	memset(value, 'v', sizeof(value));
	value[sizeof(value) - 1] = '\0';
	at = client_header_block(block, "/test/Echo", NULL);
	n = at + put_header(block + at, "x-bomb", value);
	block[at] = 0x40; /* a literal that enters the table */
	memset(block + n, 0x80 | 62, sizeof(block) - n);
	client_frame(c, F_HEADERS, END_HEADERS | END_STREAM, 1, block, sizeof(block));
	CLIENT_UNTIL(c, false);
	assert_true(c->shut);
	assert_int_equal(b.record.opens, 0);
	end(&b, c);
}

static void test_headers_too_large(void **state)
{
	static uint8_t block[16384];
	char value[120];
	struct bench b;
	struct client *c = begin(&b);
	size_t n = client_header_block(block, "/test/Echo", NULL);

	(void)state;
	memset(value, 'v', sizeof(value));
	value[sizeof(value) - 1] = '\0';
	for (int i = 0; i < 105; i++)
		n += put_header(block + n, "x-much", value);
	client_frame(c, F_HEADERS, END_HEADERS | END_STREAM, 1, block, n);
	client_end(c, 1);
	assert_true(client_has(c, 1, "grpc-status: 8\n"));
	assert_int_equal(b.record.opens, 0);
	call(c, 3, "/test/Echo", "hello", 5);
	check_message(client_end(c, 3), 0, "hello");
	end(&b, c);
}

/* No method has such a name, which is no fault of the protocol. */
static void test_long_path(void **state)
{
	char path[302];
	struct bench b;
	struct client *c = begin(&b);

	(void)state;
	memset(path, 'x', sizeof(path) - 1);
	path[0] = '/';
	path[sizeof(path) - 1] = '\0';
	client_request(c, 1, path, NULL);
	client_end(c, 1);
	assert_true(client_has(c, 1, "grpc-status: 12\n"));
	end(&b, c);
}

static void test_junk_instead_of_http2(void **state)
{
	struct bench b;
	struct client *c;

	(void)state;
	bench_init(&b);
	bench_open(&b);
	c = client_new(net_server_port(b.server), dir, "kiosk", TLS1_3_VERSION);
	assert_true(client_handshake(c));
	client_write(c, "GET / HTTP/1.1\r\nHost: localhost\r\n\r\n", 35);
	CLIENT_UNTIL(c, false);
	end(&b, c);
}

/* The end. */

static void *stop_thread(void *ctx)
{
	return net_server_stop(((struct bench *)ctx)->server, 60000, NULL, NULL);
}

static void check_stopped(struct bench *b, struct net_stopped *stopped)
{
	struct net_stat stat = stat_of(b);

	assert_int_equal(stat.connections, 0);
	assert_int_equal(stat.bytes_held, 0);
	net_stopped_free(stopped);
	assert_int_equal(b->record.opens, b->record.closes);
	assert_false(b->record.wrong);
}

/* False where the late call came too late. */
static bool drain_lets_calls_finish(void)
{
	struct bench b;
	struct client *c = begin(&b);
	void *stopped;
	pthread_t thread;
	bool in_time;

	client_request(c, 1, "/test/Echo", NULL);
	EVENTUALLY(b.record.opens == 1);
	assert_int_equal(pthread_create(&thread, NULL, stop_thread, &b), 0);
	/* First a notice; a call that was under way to the server is still taken. */
	CLIENT_UNTIL(c, c->goaways);
	assert_true(c->goaways == 2 || c->last_stream == INT32_MAX);
	call(c, 3, "/test/Echo", "late", 4);
	CLIENT_UNTIL(c, c->goaways == 2);
	in_time = c->last_stream == 3;
	if (in_time)
		check_message(client_end(c, 3), 0, "late");
	else
		assert_int_equal(c->last_stream, 1);
	assert_int_equal(c->goaway_code, NGHTTP2_NO_ERROR);
	/* The one that is open ends as if nothing were. */
	client_message(c, 1, "hello", 5, true);
	check_message(client_end(c, 1), 0, "hello");
	CLIENT_UNTIL(c, false);
	assert_int_equal(pthread_join(thread, &stopped), 0);
	check_stopped(&b, stopped);
	client_free(c);
	assert_int_equal(b.record.cancels, 0);
	return in_time;
}

static void test_drain_lets_calls_finish(void **state)
{
	int tries = 1;

	(void)state;
	while (!drain_lets_calls_finish())
		assert_in_range(++tries, 0, 100);
}

/* Who does not send the request that it has begun is not waited for. */
static void test_drain_leaves_the_silent(void **state)
{
	struct client *c, *stranger;
	struct net_stopped *stopped;
	struct bench b;

	(void)state;
	bench_init(&b);
	b.options.stall_ms = 100;
	b.options.request_ms = b.options.idle_ms = b.options.handshake_ms = 3600 * 1000;
	bench_open(&b);
	stranger = client_new(net_server_port(b.server), dir, NULL, TLS1_3_VERSION);
	EVENTUALLY(stat_of(&b).handshaking == 1);
	c = connect_kiosk(&b);
	client_request(c, 1, "/test/Echo", NULL);
	client_request(c, 3, "/test/Echo", NULL);
	client_message(c, 3, "whole", 5, false);
	EVENTUALLY(b.record.messages == 1);
	stopped = net_server_stop(b.server, 3600 * 1000, NULL, NULL);
	client_end(c, 1);
	client_end(c, 3);
	assert_true(client_has(c, 1, "grpc-status: 14\n"));
	assert_true(client_has(c, 3, "grpc-status: 14\n"));
	check_stopped(&b, stopped);
	client_free(stranger);
	client_free(c);
}

static bool hurry_after(void *ctx)
{
	return !--*(int *)ctx;
}

/* The time is up; somebody is in a hurry; no time at all. */
static void test_drain_ends(void **state)
{
	const uint32_t waits[] = {50, 3600 * 1000, 0};

	(void)state;
	for (size_t i = 0; i < 3; i++) {
		struct bench b;
		struct client *c = begin(&b);
		int looks = 2;

		client_request(c, 1, "/test/Hang", NULL);
		EVENTUALLY(b.record.opens == 1);
		check_stopped(&b, net_server_stop(b.server, waits[i], i == 1 ? hurry_after : NULL,
						  &looks));
		assert_int_equal(b.record.cancels, 1);
		client_free(c);
	}
}

static void *finish_thread(void *ctx)
{
	finish_with(ctx, GRPC_OK, NULL);
	return NULL;
}

/* A call belongs to the handler, too, which may finish it when the server's threads are gone. */
static void test_calls_outlive_the_threads(void **state)
{
	struct bench b;
	struct client *c = begin(&b);
	struct net_stopped *stopped;
	pthread_t thread;

	(void)state;
	client_request(c, 1, "/test/Keep", NULL);
	EVENTUALLY(b.record.opens == 1);
	stopped = net_server_stop(b.server, 0, NULL, NULL);
	assert_int_equal(b.record.cancels, 1);
	assert_int_equal(b.record.closes, 0);
	assert_int_equal(pthread_create(&thread, NULL, finish_thread, b.record.kept), 0);
	assert_int_equal(pthread_join(thread, NULL), 0);
	check_stopped(&b, stopped);
	client_free(c);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_certificates),
		cmocka_unit_test(test_reload_keeps_connections),
		cmocka_unit_test(test_open_says_what_is_wrong),
		cmocka_unit_test(test_listening_socket_is_taken_over),
		cmocka_unit_test(test_every_address_of_a_name),
		cmocka_unit_test(test_no_endpoint_takes_all_places),
		cmocka_unit_test(test_handler_turns_away),
		cmocka_unit_test(test_unwanted_and_silent),
		cmocka_unit_test(test_slow_lobby),
		cmocka_unit_test(test_peers_are_shown),
		cmocka_unit_test(test_certificate_ends),
		cmocka_unit_test(test_waiting_is_idle),
		cmocka_unit_test(test_idle_stream),
		cmocka_unit_test(test_connections_wait_for_a_place),
		cmocka_unit_test(test_accepts_after_lack_of_memory),
		cmocka_unit_test(test_out_of_descriptors),
		cmocka_unit_test(test_floods_are_cut_off),
		cmocka_unit_test(test_resets_are_counted),
		cmocka_unit_test(test_key_changes_are_counted),
		cmocka_unit_test(test_loop_is_shared),
		cmocka_unit_test(test_header_bomb),
		cmocka_unit_test(test_headers_too_large),
		cmocka_unit_test(test_long_path),
		cmocka_unit_test(test_junk_instead_of_http2),
		cmocka_unit_test(test_drain_lets_calls_finish),
		cmocka_unit_test(test_drain_leaves_the_silent),
		cmocka_unit_test(test_drain_ends),
		cmocka_unit_test(test_calls_outlive_the_threads),
	};

	return cmocka_run_group_tests(tests, make_certificates, remove_certificates);
}
