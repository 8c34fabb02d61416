/* The C client's driver for the suite in clients/conformance. It uses the installed API alone. */
#include <err.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/timerfd.h>
#include <unistd.h>

#include "biomatch/client.h"
#include "biomatch/v1/admin_service.pb-c.h"
#include "biomatch/v1/case_service.pb-c.h"
#include "biomatch/v1/enrolment_service.pb-c.h"
#include "biomatch/v1/lane_service.pb-c.h"
#include "biomatch/v1/matching_service.pb-c.h"

enum { SOURCE_FAILED = 1, READ_ENOUGH };

static struct biomatch_service *service;
static int ticks; /* makes a source that waits look for its file again */

/* A request that the library was given, and what it packed to before. */
struct given {
	ProtobufCMessage *message;
	const char *hex;
	struct given *earlier;
};

struct command {
	char *rest; /* the words that were not read yet */
	const char *path, *step;
	const ProtobufCMethodDescriptor *method;
	struct given *given;
	uint32_t limit;
	struct arena own, replies;
	struct biomatch_status status;
};

static void *driver_need(void *pointer)
{
	if (!pointer)
		errx(1, "the command is malformed, or memory has run out");
	return pointer;
}

static char *driver_word(struct command *c)
{
	return driver_need(strsep(&c->rest, " "));
}

static uint32_t driver_number(struct command *c)
{
	return (uint32_t)strtoul(driver_word(c), NULL, 10);
}

static const char *driver_or_dash(const char *text)
{
	return *text ? text : "-";
}

static const char *driver_pack(struct command *c, const ProtobufCMessage *message)
{
	const size_t len = protobuf_c_message_get_packed_size(message);
	uint8_t *packed = driver_need(arena_alloc(&c->own, len + 1));
	char *hex = driver_need(arena_alloc(&c->own, 2 * len + 1));

	protobuf_c_message_pack(message, packed);
	for (size_t i = 0; i < 2 * len; i++)
		hex[i] = "0123456789abcdef"[i % 2 ? packed[i / 2] & 15 : packed[i / 2] >> 4];
	return driver_or_dash(hex);
}

static const ProtobufCMessage *driver_parse(struct command *c, const char *hex)
{
	const size_t len = strlen(hex) / 2;
	uint8_t *packed = driver_need(arena_alloc(&c->own, len + 1));
	struct given *given = driver_need(arena_alloc(&c->own, sizeof(*given)));

	for (size_t i = 0; i < 2 * len; i++)
		packed[i / 2] = packed[i / 2] << 4 | (hex[i] - (hex[i] < 'a' ? '0' : 'a' - 10));
	given->message =
		driver_need(protobuf_c_message_unpack(c->method->input, NULL, len, packed));
	given->hex = driver_pack(c, given->message);
	given->earlier = c->given;
	c->given = given;
	return given->message;
}

static bool driver_find_method(struct command *c)
{
	static const ProtobufCServiceDescriptor *const services[] = {
		&biomatch__v1__matching_service__descriptor,
		&biomatch__v1__enrolment_service__descriptor,
		&biomatch__v1__lane_service__descriptor,
		&biomatch__v1__admin_service__descriptor,
		&biomatch__v1__case_service__descriptor,
		NULL};
	const char *slash;

	c->path = driver_word(c);
	slash = driver_need(strrchr(c->path, '/'));
	for (size_t i = 0; services[i] && !c->method; i++)
		c->method =
			protobuf_c_service_descriptor_get_method_by_name(services[i], slash + 1);
	return c->method;
}

/* Frees the requests, and prints the last line of a call or a stream. */
static void driver_finish(struct command *c, int own_error, const ProtobufCMessage *reply)
{
	const struct biomatch_status *s = &c->status;
	bool changed = false;

	for (const struct given *given = c->given; given; given = given->earlier) {
		changed |= strcmp(given->hex, driver_pack(c, given->message)) != 0;
		protobuf_c_message_free_unpacked(given->message, NULL);
	}
	if (changed)
		puts("changed");
	else if (own_error == SOURCE_FAILED)
		puts("source");
	else if (s->code && own_error != READ_ENOUGH)
		printf("error %d %s %s %u %d\n", s->code, driver_or_dash(s->reason),
		       driver_or_dash(s->field), s->retry_ms, biomatch_status_is_retryable(s));
	else if (reply)
		printf("ok %s\n", driver_pack(c, reply));
	else
		puts("ok");
}

static void driver_open(struct command *c)
{
	struct biomatch_options options = {0};
	struct biomatch_times times;
	char message[BIOMATCH_MESSAGE_MAX];

	options.target = driver_word(c);
	options.ca = driver_word(c);
	options.certificate = driver_word(c);
	options.private_key = driver_word(c);
	times.one_try_ms = driver_number(c);
	times.all_tries_ms = driver_number(c);
	times.return_after_ms = driver_number(c);
	biomatch_service_close(service);
	service = NULL;
	if (biomatch_service_open(&options, &times, &service, message))
		printf("refused %s\n", message);
	else
		puts("ok");
}

static void driver_call(struct command *c)
{
	const ProtobufCMessage *request = driver_parse(c, driver_word(c));

	driver_finish(c, 0,
		      biomatch_service_call(service, c->path, request, c->method->output,
					    &c->replies, &c->status));
}

static void driver_verdict(struct command *c)
{
	const char *purpose = driver_word(c), *case_id = driver_word(c);
	const Biomatch__V1__AwaitCaseResponse *reply = biomatch_service_await_verdict(
		service, purpose, case_id, driver_number(c), &c->status);

	driver_finish(c, 0, reply ? &reply->base : NULL);
}

static int driver_take(void *ctx, const ProtobufCMessage *message)
{
	struct command *c = ctx;

	printf("message %s\n", driver_pack(c, message));
	return c->limit && !--c->limit ? READ_ENOUGH : 0;
}

static int driver_give(void *ctx, const ProtobufCMessage **next, bool *end)
{
	struct command *c = ctx;
	uint64_t count;

	(void)!read(ticks, &count, sizeof(count));
	for (; c->step && !*next; c->step = strsep(&c->rest, " ")) {
		if (!strcmp(c->step, "fail"))
			return SOURCE_FAILED;
		if (!strncmp(c->step, "await:", 6) && access(c->step + 6, F_OK))
			return 0;
		/* "call:" is skipped, since this client makes no calls during a stream. */
		if (!strchr(c->step, ':'))
			*next = driver_parse(c, c->step);
	}
	*end = !*next;
	return 0;
}

static void driver_stream(struct command *c)
{
	const struct biomatch_stream stream = {
		.take = driver_take, .give = driver_give, .ctx = c, .wake_fd = -1};
	const ProtobufCMessage *first;
	int error;

	c->limit = driver_number(c);
	first = driver_parse(c, driver_word(c));
	c->step = strsep(&c->rest, " ");
	biomatch_service_set_ready(service, ticks);
	error = biomatch_service_stream(service, c->path, first, c->method->output, &stream,
					&c->replies, &c->status);
	driver_finish(c, error, NULL);
}

static void driver_run(char *line)
{
	struct command c = {.rest = strsep(&line, "\n")};
	const char *verb = driver_word(&c);

	if (!strcmp(verb, "open"))
		driver_open(&c);
	else if (!strcmp(verb, "verdict"))
		driver_verdict(&c);
	else if (!strcmp(verb, "call") && driver_find_method(&c))
		driver_call(&c);
	else if (!strcmp(verb, "stream") && driver_find_method(&c))
		driver_stream(&c);
	else
		puts("unsupported");
	arena_deinit(&c.own);
	arena_deinit(&c.replies);
}

int main(void)
{
	const struct itimerspec every_10_ms = {{0, 10000000}, {0, 10000000}};
	char *line = NULL;
	size_t room = 0;

	signal(SIGPIPE, SIG_IGN);
	setlinebuf(stdout);
	ticks = timerfd_create(CLOCK_MONOTONIC, TFD_NONBLOCK);
	if (ticks < 0 || timerfd_settime(ticks, 0, &every_10_ms, NULL))
		err(1, "cannot start a timer");
	while (getline(&line, &room, stdin) > 0)
		driver_run(line);
	free(line);
	biomatch_service_close(service);
	return 0;
}
