/* The client against a stock gRPC server and against peers that misbehave. */
#include <fcntl.h>
#include <setjmp.h>
#include <signal.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/timerfd.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cmocka.h>

#include "base/clock.h"
#include "base/file.h"
#include "biomatch/client.h"
#include "biomatch/v1/matching_service.pb-c.h"
#include "net/client/last_error.h"
#include "net/wire/wire.h"
#include "tempdir.h"

#define PYTHON        "build/venv/bin/python3"
#define SERVER_SCRIPT "tests/unit/client/server.py"
#define TYPE          (&biomatch__v1__verify_request__descriptor)

static char directory[] = "/tmp/biomatch-client-XXXXXX";

struct server {
	pid_t pid;
	int input;
	unsigned port;
};

static void server_start(struct server *s, const char *behaviour)
{
	int in[2], out[2];
	FILE *f;

	assert_int_equal(pipe2(in, O_CLOEXEC), 0);
	assert_int_equal(pipe2(out, O_CLOEXEC), 0);
	s->pid = fork();
	assert_true(s->pid >= 0);
	if (!s->pid) {
		dup2(in[0], 0);
		dup2(out[1], 1);
		/* Given a bare name, Python takes the libraries of the first python3 in PATH. */
		execl(PYTHON, PYTHON, SERVER_SCRIPT, directory, behaviour, NULL);
		_exit(127);
	}
	close(in[0]);
	close(out[1]);
	s->input = in[1];
	f = fdopen(out[0], "r");
	assert_non_null(f);
	assert_int_equal(fscanf(f, "%u", &s->port), 1);
	fclose(f);
}

static void server_stop(struct server *s)
{
	close(s->input);
	waitpid(s->pid, NULL, 0);
}

/* The stock server, shared by the tests that only need a good one. */
static struct server grpc;

struct fixture {
	struct biomatch_client *client;
	struct arena arena;
	ProtobufCMessage *reply;
	struct biomatch_status status;
};

static int open_with(struct fixture *f, unsigned port, const char *who, const char *ca,
		     const char *name, char message[BIOMATCH_MESSAGE_MAX])
{
	char target[64], certificate[128], key[128], ca_file[128];
	const struct biomatch_options options = {.target = target,
						 .certificate = certificate,
						 .private_key = key,
						 .ca = ca_file,
						 .server_name = name,
						 .connect_ms = 5000};

	snprintf(target, sizeof(target), "localhost:%u", port);
	snprintf(certificate, sizeof(certificate), "%s/%s.pem", directory, who);
	snprintf(key, sizeof(key), "%s/%s.key", directory, who);
	snprintf(ca_file, sizeof(ca_file), "%s/%s.pem", directory, ca);
	arena_init(&f->arena, (size_t)32 << 20);
	f->client = NULL;
	return biomatch_client_open(&options, &f->client, message);
}

static void open_client(struct fixture *f, unsigned port)
{
	char message[BIOMATCH_MESSAGE_MAX];

	assert_int_equal(open_with(f, port, "client", "ca", NULL, message), 0);
}

static void close_client(struct fixture *f)
{
	biomatch_client_close(f->client);
	arena_deinit(&f->arena);
}

/* Sends a request whose picture is these bytes. */
static int call_with(struct fixture *f, const char *path, const void *picture, size_t len,
		     uint32_t timeout_ms)
{
	Biomatch__V1__Image image = BIOMATCH__V1__IMAGE__INIT;
	Biomatch__V1__Probe probe = BIOMATCH__V1__PROBE__INIT;
	Biomatch__V1__VerifyRequest request = BIOMATCH__V1__VERIFY_REQUEST__INIT;

	image.data = (ProtobufCBinaryData){len, (uint8_t *)picture};
	probe.kind_case = BIOMATCH__V1__PROBE__KIND_IMAGE;
	probe.image = &image;
	request.purpose = (char *)"lane";
	request.probe = &probe;
	return biomatch_client_call(f->client, path, &request.base, TYPE, timeout_ms, &f->arena,
				    &f->reply, &f->status);
}

static int call(struct fixture *f, const char *path, uint32_t timeout_ms)
{
	return call_with(f, path, "picture", 7, timeout_ms);
}

static void assert_answered(struct fixture *f, int result)
{
	if (result)
		fail_msg("%s: %s", bm_error_reason(result), biomatch_client_error(f->client));
	assert_int_equal(f->status.code, GRPC_OK);
	assert_non_null(f->reply);
	assert_string_equal(f->status.message, "");
}

static void calls_and_calls_again(void **state)
{
	const Biomatch__V1__VerifyRequest *reply;
	struct fixture f;

	(void)state;
	open_client(&f, grpc.port);
	for (int i = 0; i < 50; i++) {
		assert_answered(&f, call(&f, "/test/Echo", 60000));
		reply = (const Biomatch__V1__VerifyRequest *)f.reply;
		assert_string_equal(reply->purpose, "lane");
		assert_memory_equal(reply->probe->image->data.data, "picture", 7);
		arena_reset(&f.arena);
	}
	close_client(&f);
}

static void tells_who_it_is_and_until_when(void **state)
{
	const Biomatch__V1__VerifyRequest *reply;
	struct fixture f;
	int left;

	(void)state;
	open_client(&f, grpc.port);
	assert_answered(&f, call(&f, "/test/Facts", 8000));
	reply = (const Biomatch__V1__VerifyRequest *)f.reply;
	left = atoi(reply->purpose);
	assert_in_range(left, 4000, 8000);
	assert_string_equal(reply->gallery, "biomatch://test/site/kiosk/1");
	/* A timeout of more than eight digits of milliseconds goes out in seconds. */
	assert_answered(&f, call(&f, "/test/Facts", 200000000));
	reply = (const Biomatch__V1__VerifyRequest *)f.reply;
	left = atoi(reply->purpose);
	assert_in_range(left, 199990000, 200000000);
	close_client(&f);
}

static void brings_what_it_has_seen(void **state)
{
	static const char *const seen[] = {"0", "10000000000", "20000000000"};
	struct fixture f;

	(void)state;
	open_client(&f, grpc.port);
	for (int i = 0; i < 3; i++) {
		assert_answered(&f, call(&f, "/test/Position", 60000));
		assert_string_equal(((const Biomatch__V1__VerifyRequest *)f.reply)->purpose,
				    seen[i]);
	}
	close_client(&f);
}

static void uploads_ten_megabytes(void **state)
{
	const Biomatch__V1__VerifyRequest *reply;
	size_t len = (size_t)10 << 20;
	uint8_t *picture = malloc(len);
	struct fixture f;

	(void)state;
	assert_non_null(picture);
	for (size_t i = 0; i < len; i++)
		picture[i] = (uint8_t)(i * 2654435761u >> 24);
	open_client(&f, grpc.port);
	f.arena.limit = 0;
	assert_answered(&f, call_with(&f, "/test/Echo", picture, len, 20000));
	reply = (const Biomatch__V1__VerifyRequest *)f.reply;
	assert_int_equal(reply->probe->image->data.len, len);
	assert_memory_equal(reply->probe->image->data.data, picture, len);
	assert_answered(&f, call_with(&f, "/test/Facts", picture, len, 20000));
	close_client(&f);
	free(picture);
}

static void limits_the_reply(void **state)
{
	struct fixture f;

	(void)state;
	open_client(&f, grpc.port);
	f.arena.limit = 0;
	assert_answered(&f, call(&f, "/test/Large", 60000));
	assert_int_equal(call(&f, "/test/TooLarge", 60000), BM_ETOOBIG);
	assert_null(f.reply);
	assert_answered(&f, call(&f, "/test/Echo", 10000));
	arena_reset(&f.arena);
	f.arena.limit = (size_t)1 << 20;
	assert_int_equal(call(&f, "/test/Large", 60000), BM_ETOOBIG);
	close_client(&f);
}

static void refuses_a_malformed_reply(void **state)
{
	struct fixture f;

	(void)state;
	open_client(&f, grpc.port);
	assert_int_equal(call(&f, "/test/Junk", 60000), BM_EPROTO);
	assert_non_null(strstr(biomatch_client_error(f.client), "reply cannot be read"));
	assert_answered(&f, call(&f, "/test/Echo", 60000));
	close_client(&f);
}

static void reads_a_status_with_details(void **state)
{
	const struct wire_error error = {.code = BM_EIMGTRUNC,
					 .field = "probe.image.data",
					 .case_id = "1-2",
					 .retry_ms = 1500};
	uint8_t *status, body[512] = "STATUS:";
	struct fixture f;
	size_t len;

	(void)state;
	assert_int_equal(wire_pack_error(&error, &status, &len), 0);
	memcpy(body + 7, status, len);
	free(status);
	open_client(&f, grpc.port);
	assert_int_equal(call_with(&f, "/test/Fail", body, len + 7, 60000), 0);
	assert_null(f.reply);
	assert_int_equal(f.status.code, GRPC_INVALID_ARGUMENT);
	assert_string_equal(f.status.message, "50% of \xe5\xbc\xb5 is wrong");
	assert_string_equal(f.status.reason, "IMAGE_TRUNCATED");
	assert_string_equal(f.status.field, "probe.image.data");
	assert_string_equal(client_last_case(f.client), "1-2");
	assert_int_equal(f.status.retry_ms, 1500);
	close_client(&f);
}

static void reads_an_answer_of_trailers_only(void **state)
{
	struct fixture f;

	(void)state;
	open_client(&f, grpc.port);
	assert_int_equal(call(&f, "/test/Nothing", 60000), 0);
	assert_int_equal(f.status.code, GRPC_UNIMPLEMENTED);
	assert_string_equal(f.status.reason, "");
	assert_answered(&f, call(&f, "/test/Echo", 60000));
	close_client(&f);
}

static void keeps_its_deadline(void **state)
{
	int64_t start = clock_monotonic_ns(), took;
	struct fixture f;
	int result;

	(void)state;
	open_client(&f, grpc.port);
	/* Either end may be the first to notice. */
	result = call(&f, "/test/Slow", 300);
	took = (clock_monotonic_ns() - start) / CLOCK_NS_PER_MS;
	if (result)
		assert_int_equal(result, BM_EDEADLINE);
	else
		assert_int_equal(f.status.code, GRPC_DEADLINE_EXCEEDED);
	assert_true(took >= 250);
	assert_answered(&f, call(&f, "/test/Echo", 60000));
	close_client(&f);
}

static void checks_the_service(void **state)
{
	char message[BIOMATCH_MESSAGE_MAX];
	struct fixture f;

	(void)state;
	assert_int_equal(open_with(&f, grpc.port, "client", "other-ca", NULL, message), 0);
	assert_int_equal(call(&f, "/test/Echo", 60000), BM_ETLS);
	assert_non_null(strstr(biomatch_client_error(f.client), "certificate is refused"));
	close_client(&f);
	assert_int_equal(open_with(&f, grpc.port, "client", "ca", "example.org", message), 0);
	assert_int_equal(call(&f, "/test/Echo", 60000), BM_ETLS);
	assert_non_null(strstr(biomatch_client_error(f.client), "hostname mismatch"));
	close_client(&f);
	assert_int_equal(open_with(&f, grpc.port, "client", "ca", "10.0.0.1", message), 0);
	assert_int_equal(call(&f, "/test/Echo", 60000), BM_ETLS);
	assert_non_null(strstr(biomatch_client_error(f.client), "IP address mismatch"));
	close_client(&f);
	assert_int_equal(open_with(&f, grpc.port, "client", "ca", "127.0.0.1", message), 0);
	assert_answered(&f, call(&f, "/test/Echo", 60000));
	close_client(&f);
}

static void is_refused_as_a_stranger(void **state)
{
	char message[BIOMATCH_MESSAGE_MAX];
	struct fixture f;

	(void)state;
	assert_int_equal(open_with(&f, grpc.port, "stranger", "ca", NULL, message), 0);
	/* With an alert or without, which may be lost with the connection. */
	assert_int_equal(call(&f, "/test/Echo", 60000), BM_ETLS);
	assert_true(strlen(biomatch_client_error(f.client)) > 0);
	close_client(&f);
}

static void says_what_is_wrong_with_its_options(void **state)
{
	static const struct {
		const char *target, *who, *ca, *want;
	} rows[] = {
		{"localhost", "client", "ca", "not host:port"},
		{"localhost:", "client", "ca", "not host:port"},
		{":80", "client", "ca", "not host:port"},
		{"localhost:0", "client", "ca", "not host:port"},
		{"localhost:65536", "client", "ca", "not host:port"},
		{"::1:80", "client", "ca", "not host:port"},
		{"[::1:80", "client", "ca", "not host:port"},
		{"localhost:1", "missing", "ca", "cannot read the certificate"},
		{"localhost:1", "client", "missing", "cannot read the CA certificate"},
	};
	char message[BIOMATCH_MESSAGE_MAX], certificate[128], key[128], ca[128];
	struct biomatch_client *client;

	(void)state;
	for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
		const struct biomatch_options options = {rows[i].target, certificate, key, ca,
							 NULL,           1000};

		snprintf(certificate, sizeof(certificate), "%s/%s.pem", directory, rows[i].who);
		snprintf(key, sizeof(key), "%s/%s.key", directory, rows[i].who);
		snprintf(ca, sizeof(ca), "%s/%s.pem", directory, rows[i].ca);
		assert_true(biomatch_client_open(&options, &client, message) < 0);
		assert_non_null(strstr(message, rows[i].want));
	}
	/* A key that is not the certificate's. */
	snprintf(certificate, sizeof(certificate), "%s/client.pem", directory);
	snprintf(key, sizeof(key), "%s/server.key", directory);
	snprintf(ca, sizeof(ca), "%s/ca.pem", directory);
	assert_int_equal(biomatch_client_open(&(struct biomatch_options){"[::1]:1", certificate,
									 key, ca, NULL, 1000},
					      &client, message),
			 BM_ETLS);
	assert_non_null(strstr(message, "cannot use the private key"));
}

static void says_that_nobody_listens(void **state)
{
	struct fixture f;

	(void)state;
	open_client(&f, 1);
	assert_int_equal(call(&f, "/test/Echo", 60000), BM_ENET);
	assert_non_null(strstr(biomatch_client_error(f.client), "Connection refused"));
	close_client(&f);
}

static void survives_bad_peers(void **state)
{
	static const struct {
		const char *behaviour;
		int result;
		enum grpc_status status;
	} rows[] = {
		{"http-503", 0, GRPC_UNAVAILABLE},
		{"no-status", BM_EPROTO, 0},
		{"bad-status", BM_EPROTO, 0},
		{"high-status", 0, GRPC_UNKNOWN},
		{"bad-details", 0, GRPC_NOT_FOUND},
		{"no-message", BM_EPROTO, 0},
		{"two-messages", BM_EPROTO, 0},
		{"short-message", BM_EPROTO, 0},
		{"compressed", BM_EPROTO, 0},
		{"garbage", BM_EPROTO, 0},
		{"drop", BM_ENET, 0},
		{"no-h2", BM_ETLS, 0},
		{"refuse-always", BM_ENET, 0},
	};

	(void)state;
	for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
		struct server server;
		struct fixture f;
		int result;

		server_start(&server, rows[i].behaviour);
		open_client(&f, server.port);
		result = call(&f, "/test/Echo", 60000);
		if (result != rows[i].result || (!result && f.status.code != rows[i].status))
			fail_msg("%s: %s, status %d", rows[i].behaviour, bm_error_reason(result),
				 result ? -1 : (int)f.status.code);
		if (result)
			assert_true(strlen(biomatch_client_error(f.client)) > 0);
		assert_null(f.reply);
		close_client(&f);
		server_stop(&server);
	}
}

static void repeats_what_was_never_begun(void **state)
{
	static const char *const behaviours[] = {"goaway", "refuse-once"};

	(void)state;
	for (size_t i = 0; i < sizeof(behaviours) / sizeof(behaviours[0]); i++) {
		struct server server;
		struct fixture f;

		server_start(&server, behaviours[i]);
		open_client(&f, server.port);
		assert_answered(&f, call(&f, "/test/Echo", 60000));
		close_client(&f);
		server_stop(&server);
	}
}

static void connects_again(void **state)
{
	struct server server;
	struct fixture f;

	(void)state;
	server_start(&server, "one-each");
	open_client(&f, server.port);
	for (int i = 0; i < 5; i++)
		assert_answered(&f, call(&f, "/test/Echo", 60000));
	close_client(&f);
	server_stop(&server);
}

static void stops_an_upload_that_is_refused(void **state)
{
	size_t len = (size_t)10 << 20;
	uint8_t *picture = calloc(1, len);
	struct server server;
	struct fixture f;

	(void)state;
	assert_non_null(picture);
	server_start(&server, "early");
	open_client(&f, server.port);
	assert_int_equal(call_with(&f, "/test/Echo", picture, len, 60000), 0);
	assert_int_equal(f.status.code, GRPC_RESOURCE_EXHAUSTED);
	/* The connection goes on. */
	assert_answered(&f, call(&f, "/test/Echo", 60000));
	close_client(&f);
	server_stop(&server);
	free(picture);
}

/* Contributors often have a virtual environment in PATH, which lacks the server's modules. */
static void activate_empty_python(void)
{
	static const char config[] = "include-system-site-packages = false\n";
	char path[128];

	snprintf(path, sizeof(path), "%s/pyvenv.cfg", directory);
	assert_int_equal(file_write_new(path, config, strlen(config), 0600), 0);
	snprintf(path, sizeof(path), "%s/python3", directory);
	assert_int_equal(symlink(PYTHON, path), 0);
	snprintf(path, sizeof(path), "%s:/usr/bin:/bin", directory);
	assert_int_equal(setenv("PATH", path, 1), 0);
}

static int start_all(void **state)
{
	(void)state;
	signal(SIGPIPE, SIG_IGN);
	if (!mkdtemp(directory))
		return -1;
	activate_empty_python();
	server_start(&grpc, "grpc");
	return 0;
}

static int stop_all(void **state)
{
	(void)state;
	server_stop(&grpc);
	return tempdir_remove(directory);
}

/* Requests that are given one behind another, no more than two ahead of the answers. */
struct chat {
	Biomatch__V1__VerifyRequest request;
	char text[32];
	unsigned given, taken;
	int timer;
};

#define CHAT 50

static void chat_say(struct chat *c)
{
	snprintf(c->text, sizeof(c->text), "request %u", ++c->given);
	c->request.subject_id = c->text;
}

static int chat_give(void *ctx, const ProtobufCMessage **next, bool *end)
{
	struct chat *c = ctx;

	*end = c->given == CHAT;
	if (*end || c->given == c->taken + 2)
		return 0;
	chat_say(c);
	*next = &c->request.base;
	return 0;
}

static int chat_take(void *ctx, const ProtobufCMessage *message)
{
	struct chat *c = ctx;
	char expected[32];

	snprintf(expected, sizeof(expected), "request %u", ++c->taken);
	return strcmp(((const Biomatch__V1__VerifyRequest *)message)->subject_id, expected)
		       ? BM_EPROTO
		       : 0;
}

static void streams_requests(void **state)
{
	struct chat c = {.request = BIOMATCH__V1__VERIFY_REQUEST__INIT};
	const struct biomatch_stream stream = {
		.take = chat_take, .give = chat_give, .ctx = &c, .idle_ms = 60000, .wake_fd = -1};
	struct fixture f;

	(void)state;
	open_client(&f, grpc.port);
	chat_say(&c);
	assert_int_equal(biomatch_client_stream(f.client, "/test/Chat", &c.request.base, TYPE,
						&stream, &f.arena, &f.status),
			 0);
	assert_int_equal(f.status.code, GRPC_OK);
	assert_int_equal(c.taken, CHAT);
	close_client(&f);
}

/* A source that has a request at each tick of a timer. */
static int chat_give_at_tick(void *ctx, const ProtobufCMessage **next, bool *end)
{
	struct chat *c = ctx;
	uint64_t ticks;

	return read(c->timer, &ticks, sizeof(ticks)) < 0 ? 0 : chat_give(ctx, next, end);
}

static void asks_a_source_that_is_ready(void **state)
{
	const struct itimerspec ticks = {{0, 10 * CLOCK_NS_PER_MS}, {0, 1}};
	struct chat c = {.request = BIOMATCH__V1__VERIFY_REQUEST__INIT,
			 .timer = timerfd_create(CLOCK_MONOTONIC, TFD_NONBLOCK)};
	const struct biomatch_stream stream = {chat_take, &c, 60000, -1, chat_give_at_tick};
	struct fixture f;

	(void)state;
	assert_int_equal(timerfd_settime(c.timer, 0, &ticks, NULL), 0);
	open_client(&f, grpc.port);
	biomatch_client_set_ready(f.client, c.timer);
	chat_say(&c);
	assert_int_equal(biomatch_client_stream(f.client, "/test/Chat", &c.request.base, TYPE,
						&stream, &f.arena, &f.status),
			 0);
	assert_int_equal(c.taken, CHAT);
	close_client(&f);
	close(c.timer);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(calls_and_calls_again),
		cmocka_unit_test(tells_who_it_is_and_until_when),
		cmocka_unit_test(brings_what_it_has_seen),
		cmocka_unit_test(uploads_ten_megabytes),
		cmocka_unit_test(limits_the_reply),
		cmocka_unit_test(refuses_a_malformed_reply),
		cmocka_unit_test(reads_a_status_with_details),
		cmocka_unit_test(reads_an_answer_of_trailers_only),
		cmocka_unit_test(keeps_its_deadline),
		cmocka_unit_test(checks_the_service),
		cmocka_unit_test(is_refused_as_a_stranger),
		cmocka_unit_test(says_what_is_wrong_with_its_options),
		cmocka_unit_test(says_that_nobody_listens),
		cmocka_unit_test(survives_bad_peers),
		cmocka_unit_test(repeats_what_was_never_begun),
		cmocka_unit_test(connects_again),
		cmocka_unit_test(stops_an_upload_that_is_refused),
		cmocka_unit_test(streams_requests),
		cmocka_unit_test(asks_a_source_that_is_ready),
	};

	return cmocka_run_group_tests(tests, start_all, stop_all);
}
