/* Listening at addresses that the machine gets later. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <net/if.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <sched.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/socket.h>
#include <unistd.h>

#include "base/listen.h"
#include "base/log.h"

/* For documentation alone (RFC 5737, RFC 3849): no machine has them. */
#define FOUR "192.0.2.7"

static void test_missing_address(void **state)
{
	static const char *const addresses[] = {FOUR ":0", "[2001:db8::7]:0"};

	(void)state;
	for (size_t i = 0; i < sizeof(addresses) / sizeof(addresses[0]); i++) {
		struct listening listening;
		char message[256] = "";

		assert_int_equal(listen_open(addresses[i], &listening, message), 0);
		assert_int_equal(listening.n, 1);
		assert_int_not_equal(listening.port, 0);
		listen_close(&listening);
	}
}

/* Gives the loopback interface this address. */
static void listen_get_address(struct sockaddr_in at)
{
	struct ifreq request = {.ifr_name = "lo"};
	int fd = socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0);

	at.sin_port = 0;
	memcpy(&request.ifr_addr, &at, sizeof(at));
	assert_int_equal(ioctl(fd, SIOCSIFADDR, &request), 0);
	request.ifr_flags = IFF_UP;
	assert_int_equal(ioctl(fd, SIOCSIFFLAGS, &request), 0);
	close(fd);
}

static void test_address_that_comes_late(void **state)
{
	struct sockaddr_in at = {.sin_family = AF_INET, .sin_addr = {htonl(0xc0000207)}};
	struct listening listening;
	char message[256] = "";
	int client;

	(void)state;
	/* A network of the test's own. */
	if (unshare(CLONE_NEWNET) && unshare(CLONE_NEWUSER | CLONE_NEWNET))
		skip();
	assert_int_equal(listen_open(FOUR ":0", &listening, message), 0);
	at.sin_port = htons(listening.port);
	client = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
	assert_int_not_equal(connect(client, (struct sockaddr *)&at, sizeof(at)), 0);
	listen_get_address(at);
	assert_int_equal(connect(client, (struct sockaddr *)&at, sizeof(at)), 0);
	close(client);
	listen_close(&listening);
}

static void test_connections_send_at_once(void **state)
{
	struct sockaddr_in at = {.sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
	const int client = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
	struct listening listening;
	socklen_t len = sizeof(int);
	int accepted, is_on = 0;
	char message[256];

	(void)state;
	assert_int_equal(listen_open("127.0.0.1:0", &listening, message), 0);
	at.sin_port = htons(listening.port);
	assert_int_equal(connect(client, (struct sockaddr *)&at, sizeof(at)), 0);
	assert_int_equal(poll(&(struct pollfd){.fd = listening.fds[0], .events = POLLIN}, 1, -1),
			 1);
	accepted = accept4(listening.fds[0], NULL, NULL, SOCK_CLOEXEC);
	assert_int_equal(getsockopt(accepted, IPPROTO_TCP, TCP_NODELAY, &is_on, &len), 0);
	assert_true(is_on);
	close(accepted);
	close(client);
	listen_close(&listening);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_missing_address),
		cmocka_unit_test(test_connections_send_at_once),
		cmocka_unit_test(test_address_that_comes_late),
	};

	log_set_level(LOG_LEVEL_ERROR);
	return cmocka_run_group_tests(tests, NULL, NULL);
}
