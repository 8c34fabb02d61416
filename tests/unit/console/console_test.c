#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
/* cmocka.h needs those above. */
#include <arpa/inet.h>
#include <cmocka.h>
#include <errno.h>
#include <poll.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "accept_fault.h"
#include "base/clock.h"
#include "watch/console/console.h"

static int render_number(void *ctx, FILE *out)
{
	fprintf(out, "number %d\n", ++*(int *)ctx);
	return 200;
}

static int render_busy(void *ctx, FILE *out)
{
	(void)ctx;
	fputs("busy\n", out);
	return 503;
}

static const struct console_page pages[] = {
	{.path = "/number", .type = "text/plain", .render = render_number},
	{.path = "/busy", .type = "text/plain", .render = render_busy},
	{.path = "/fixed",
	 .type = "text/html",
	 .content = {.data = (const uint8_t *)"<p>a\0b", .len = 6}},
	{.path = "/facts", .type = "text/plain", .render = render_busy, .any_host = true},
};

static struct console *opened(int *number)
{
	const struct console_options options = {
		.listen = "127.0.0.1:0",
		.names = "bio1.border.example, here",
		.pages = pages,
		.n_pages = 4,
		.ctx = number,
	};
	struct console *console;
	char message[256] = "";

	if (console_open(&options, &console, message))
		fail_msg("%s", message);
	assert_true(console_port(console) > 0);
	return console;
}

static int connected(const struct console *console)
{
	struct sockaddr_in at = {.sin_family = AF_INET,
				 .sin_port = htons(console_port(console)),
				 .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
	int fd = socket(AF_INET, SOCK_STREAM, 0);

	assert_true(fd >= 0);
	assert_int_equal(connect(fd, (struct sockaddr *)&at, sizeof(at)), 0);
	return fd;
}

/* Sends a request and reads until the console closes the connection. */
static void ask(const struct console *console, const char *request, char *out, size_t size)
{
	int fd = connected(console);
	size_t len = 0;
	ssize_t n;

	assert_int_equal(send(fd, request, strlen(request), MSG_NOSIGNAL), strlen(request));
	while (len < size - 1 && (n = recv(fd, out + len, size - 1 - len, 0)) > 0)
		len += (size_t)n;
	out[len] = '\0';
	close(fd);
}

#define GET(path) "GET " path " HTTP/1.1\r\nHost: here\r\nConnection: close\r\n\r\n"

static void test_pages(void **state)
{
	int number = 0;
	struct console *console = opened(&number);
	char text[4096];

	(void)state;
	ask(console, GET("/number"), text, sizeof(text));
	assert_ptr_equal(strstr(text, "HTTP/1.1 200 "), text);
	assert_non_null(strstr(text, "Content-Type: text/plain\r\n"));
	assert_non_null(strstr(text, "Cache-Control: no-store\r\n"));
	assert_non_null(strstr(text, "\r\n\r\nnumber 1\n"));
	ask(console, GET("/number?x=y"), text, sizeof(text));
	assert_non_null(strstr(text, "\r\n\r\nnumber 2\n"));
	ask(console, GET("/busy"), text, sizeof(text));
	assert_ptr_equal(strstr(text, "HTTP/1.1 503 "), text);
	assert_non_null(strstr(text, "\r\n\r\nbusy\n"));
	console_close(console);
}

static void test_fixed_page(void **state)
{
	int number = 0;
	struct console *console = opened(&number);
	char text[4096];

	(void)state;
	ask(console, GET("/fixed"), text, sizeof(text));
	assert_ptr_equal(strstr(text, "HTTP/1.1 200 "), text);
	assert_non_null(strstr(text, "Content-Type: text/html\r\n"));
	assert_non_null(strstr(text, "Content-Length: 6\r\n"));
	assert_non_null(
		strstr(text, "Content-Security-Policy: default-src 'none'; script-src 'self'"));
	assert_memory_equal(strstr(text, "\r\n\r\n") + 4, "<p>a\0b", 6);
	console_close(console);
}

static void test_refuses(void **state)
{
	int number = 0;
	struct console *console = opened(&number);
	char text[4096], large[16384];

	(void)state;
	ask(console, GET("/other"), text, sizeof(text));
	assert_ptr_equal(strstr(text, "HTTP/1.1 404 "), text);
	ask(console, GET("/number/../number"), text, sizeof(text));
	assert_ptr_equal(strstr(text, "HTTP/1.1 404 "), text);
	ask(console, "DELETE /number HTTP/1.1\r\nHost: h\r\nConnection: close\r\n\r\n", text,
	    sizeof(text));
	assert_null(strstr(text, "HTTP/1.1 200 "));
	ask(console, "POST /number HTTP/1.1\r\nHost: h\r\nContent-Length: 3\r\n\r\nabc", text,
	    sizeof(text));
	assert_null(strstr(text, "HTTP/1.1 200 "));
	strcpy(large, "GET /number HTTP/1.1\r\nX: ");
	memset(large + strlen(large), 'x', 12000);
	strcpy(large + 12000, "\r\n\r\n");
	ask(console, large, text, sizeof(text));
	assert_null(strstr(text, "HTTP/1.1 200 "));
	assert_int_equal(number, 0);
	ask(console, GET("/number"), text, sizeof(text));
	assert_non_null(strstr(text, "number 1\n"));
	console_close(console);
}

/* What a page of somebody else's could have a browser ask. */
static void test_hosts(void **state)
{
	static const struct {
		const char *host, *status;
	} cases[] = {
		{"Host: evil.example", "421"},
		{"Host: here.evil.example", "421"},
		{"Host: 127.0.0.1.evil.example:80", "421"},
		{"Host: here", "200"},
		{"host:BIO1.border.example:8444", "200"},
		{"Host: 192.0.2.7:8444", "200"},
		{"Host: [::1]:8444", "200"},
		{"Host: localhost:8444", "200"},
		{"Host: biomatchd", "200"},
		{"X: y", "400"},
		{"Host: here\r\nX: y\r\n z", "400"},
		{"Host: here\r\nX:\r\n\tz", "400"},
		{"Host: here\r\nHost: evil.example", "400"},
		{"Host: h\x01", "400"},
	};
	int number = 0;
	struct console *console = opened(&number);
	char text[4096], request[256], own[65] = "";

	(void)state;
	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		snprintf(request, sizeof(request), "GET /busy HTTP/1.1\r\n%s\r\n\r\n",
			 cases[i].host);
		ask(console, request, text, sizeof(text));
		/* Answered, the page is busy. */
		if (strncmp(text + 9, *cases[i].status == '2' ? "503" : cases[i].status, 3) != 0)
			fail_msg("%s: %.20s", cases[i].host, text);
	}
	assert_int_equal(gethostname(own, sizeof(own) - 1), 0);
	snprintf(request, sizeof(request), "GET /busy HTTP/1.1\r\nHost: %s\r\n\r\n", own);
	ask(console, request, text, sizeof(text));
	assert_ptr_equal(strstr(text, "HTTP/1.1 503 "), text);
	ask(console, "GET /busy HTTP/1.0\r\n\r\n", text, sizeof(text));
	assert_ptr_equal(strstr(text, "HTTP/1.1 503 "), text);
	/* A balancer, or a monitor, has a name of its own for this machine. */
	ask(console, "GET /facts HTTP/1.1\r\nHost: gates.example.org\r\n\r\n", text, sizeof(text));
	assert_ptr_equal(strstr(text, "HTTP/1.1 503 "), text);
	ask(console, "GET /none HTTP/1.1\r\nHost: gates.example.org\r\n\r\n", text, sizeof(text));
	assert_ptr_equal(strstr(text, "HTTP/1.1 421 "), text);
	console_close(console);
}

static void test_head(void **state)
{
	int number = 0;
	struct console *console = opened(&number);
	char text[4096];

	(void)state;
	ask(console, "HEAD /fixed HTTP/1.1\r\nHost: here\r\n\r\n", text, sizeof(text));
	assert_ptr_equal(strstr(text, "HTTP/1.1 200 "), text);
	assert_non_null(strstr(text, "Content-Length: 6\r\n"));
	assert_string_equal(strstr(text, "\r\n\r\n"), "\r\n\r\n");
	console_close(console);
}

/* More than there are places for: the oldest goes, the newest is served. */
static void test_crowd(void **state)
{
	int number = 0, crowd[100];
	struct console *console = opened(&number);
	char text[4096];

	(void)state;
	for (int i = 0; i < 100; i++)
		crowd[i] = connected(console);
	ask(console, GET("/number"), text, sizeof(text));
	assert_non_null(strstr(text, "number 1\n"));
	assert_true(recv(crowd[0], text, 1, 0) <= 0);
	assert_int_equal(recv(crowd[99], text, 1, MSG_DONTWAIT), -1);
	assert_int_equal(errno, EAGAIN);
	for (int i = 0; i < 100; i++)
		close(crowd[i]);
	console_close(console);
}

/* A byte now and then does not extend the limit. */
static void test_dripping_request(void **state)
{
	int number = 0;
	struct console *console = opened(&number);
	int fd = connected(console);
	const int64_t began = clock_monotonic_ns();
	struct pollfd closed = {.fd = fd, .events = POLLIN};

	(void)state;
	assert_int_equal(send(fd, "GET /", 5, MSG_NOSIGNAL), 5);
	while (!poll(&closed, 1, 500)) {
		assert_true(clock_monotonic_ns() - began < 60 * CLOCK_NS_PER_SEC);
		(void)send(fd, "G", 1, MSG_NOSIGNAL);
	}
	assert_true(clock_monotonic_ns() - began > 9 * CLOCK_NS_PER_SEC);
	close(fd);
	console_close(console);
}

static void test_addresses(void **state)
{
	int number = 0;
	struct console *console = opened(&number), *second;
	char message[256] = "", listen[32];
	struct console_options options = {.listen = listen, .pages = pages, .n_pages = 2};

	(void)state;
	snprintf(listen, sizeof(listen), "127.0.0.1:%u", console_port(console));
	assert_int_equal(console_open(&options, &second, message), BM_ENET);
	assert_ptr_equal(strstr(message, listen), message);
	options.listen = "nowhere";
	assert_int_equal(console_open(&options, &second, message), BM_ENET);
	assert_non_null(strstr(message, "host:port"));
	console_close(console);
}

static void test_accepts_after_lack_of_memory(void **state)
{
	const char *request = GET("/fixed");
	struct console *console = opened(NULL);

	(void)state;
	for (int nth = 1; nth <= 2; nth++) {
		struct pollfd answer = {.events = POLLIN};

		accept_fault = nth;
		answer.fd = connected(console);
		assert_int_equal(send(answer.fd, request, strlen(request), 0), strlen(request));
		assert_int_equal(poll(&answer, 1, 30 * 1000), 1);
		assert_int_equal(failed_event_adds, nth);
		close(answer.fd);
	}
	console_close(console);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_pages),
		cmocka_unit_test(test_fixed_page),
		cmocka_unit_test(test_refuses),
		cmocka_unit_test(test_hosts),
		cmocka_unit_test(test_head),
		cmocka_unit_test(test_crowd),
		cmocka_unit_test(test_dripping_request),
		cmocka_unit_test(test_addresses),
		cmocka_unit_test(test_accepts_after_lack_of_memory),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
