/* Who may shake hands before whom. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <semaphore.h>

#include "bench.h"
#include "net/handshake_turns.h"

static void test_a_busy_address_waits(void **state)
{
	static struct net_turns turns;
	int64_t now = 1000 * CLOCK_NS_PER_SEC;

	(void)state;
	for (int i = 0; i < TURNS_BURST; i++)
		assert_true(net_turns_take(&turns, 1, now));
	for (int i = 0; i < 1000; i++)
		assert_false(net_turns_take(&turns, 1, now));
	assert_true(net_turns_take(&turns, 2, now));
	/* What it was refused does not count against it. */
	now += TURNS_EVERY_NS;
	assert_true(net_turns_take(&turns, 1, now));
	assert_false(net_turns_take(&turns, 1, now));
	now += 3600 * CLOCK_NS_PER_SEC;
	for (int i = 0; i < TURNS_BURST; i++)
		assert_true(net_turns_take(&turns, 1, now));
	assert_false(net_turns_take(&turns, 1, now));
}

static void test_order(void **state)
{
	static struct net_turns turns;
	struct net_turn answered = {0}, older = {0}, gone = {0}, newer = {0};
	struct net_turn busy_answered = {.is_behind = true}, busy = {.is_behind = true};

	(void)state;
	net_turns_add(&turns, &answered, true);
	net_turns_add(&turns, &older, false);
	net_turns_add(&turns, &gone, false);
	net_turns_add(&turns, &newer, false);
	net_turns_add(&turns, &busy_answered, true);
	net_turns_add(&turns, &busy, false);
	net_turns_remove(&gone);
	assert_ptr_equal(net_turns_next(&turns), &answered);
	net_turns_remove(&answered);
	assert_ptr_equal(net_turns_next(&turns), &newer);
	assert_ptr_equal(net_turns_next(&turns), &older);
	assert_ptr_equal(net_turns_next(&turns), &busy_answered);
	assert_ptr_equal(net_turns_next(&turns), &busy);
	assert_null(net_turns_next(&turns));
}

/* The lobby waits in the handler until the test lets it continue. */
static sem_t admitting, admitted;

static bool admit_when_told(void *ctx, const struct net_peer *peer)
{
	(void)ctx;
	(void)peer;
	return !sem_post(&admitting) && !sem_wait(&admitted);
}

static bool has_bytes(const struct client *c)
{
	return poll(&(struct pollfd){.fd = c->fd, .events = POLLIN}, 1, 0) == 1;
}

/* Sends the first message of a handshake and reads nothing. */
static void say_hello(struct client *c)
{
	SSL_set0_rbio(c->ssl, BIO_new(BIO_s_mem()));
	assert_int_equal(SSL_get_error(c->ssl, SSL_connect(c->ssl)), SSL_ERROR_WANT_READ);
	assert_int_equal(SSL_set_rfd(c->ssl, c->fd), 1);
}

/* Otherwise, with more of them than can be done in time, all are begun and none ends. */
static void test_answered_handshakes_go_first(void **state)
{
	struct client *clients[8], *blocking, *answered;
	const size_t n = sizeof(clients) / sizeof(*clients);
	struct bench b;

	(void)state;
	assert_false(sem_init(&admitting, 0, 0) || sem_init(&admitted, 0, 0));
	bench_init(&b);
	b.admit = admit_when_told;
	bench_open(&b);
	for (size_t i = 0; i < n; i++)
		clients[i] = client_new(net_server_port(b.server), dir, "kiosk", TLS1_3_VERSION);
	blocking = clients[0];
	answered = clients[1];
	EVENTUALLY(stat_of(&b).accepted == n);
	say_hello(answered);
	EVENTUALLY(has_bytes(answered));
	assert_true(client_handshake(blocking));
	assert_int_equal(sem_wait(&admitting), 0);

	/* Some come before its second message, and some after it. */
	for (size_t i = 2; i < n; i++) {
		if (i == n / 2)
			assert_true(client_handshake(answered));
		say_hello(clients[i]);
	}
	assert_false(sem_post(&admitted) || sem_wait(&admitting));
	for (size_t i = 2; i < n; i++)
		assert_false(has_bytes(clients[i]));
	assert_int_equal(sem_post(&admitted), 0);
	for (size_t i = 2; i < n; i++)
		EVENTUALLY(has_bytes(clients[i]));
	for (size_t i = 0; i < n; i++)
		client_free(clients[i]);
	bench_close(&b);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_a_busy_address_waits),
		cmocka_unit_test(test_order),
		cmocka_unit_test(test_answered_handshakes_go_first),
	};

	return cmocka_run_group_tests_name("turns", tests, make_certificates, remove_certificates);
}
