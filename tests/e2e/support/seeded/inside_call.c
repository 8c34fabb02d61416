/* A call of the service without a socket. It has one request and one response. */
#include <semaphore.h>
#include <stdlib.h>
#include <unistd.h>

#include "base/clock.h"
#include "inside.h"

struct inside_call {
	struct inside_answer answer;
	struct service_call *call;
	sem_t ended;
};

static uint8_t *inside_copy(const uint8_t *data, size_t len)
{
	uint8_t *copy = malloc(len + 1);

	if (!copy)
		abort();
	return len ? memcpy(copy, data, len) : copy;
}

static void inside_take(void *ctx, uint8_t *data, size_t len)
{
	struct inside_answer *answer = ctx;

	free(answer->data);
	answer->data = data;
	answer->len = len;
}

static void inside_finish(void *ctx, enum grpc_status status, const char *message,
			  struct bytes details)
{
	struct inside_call *own = ctx;

	(void)message;
	own->answer.status = status;
	if (status)
		inside_take(own, inside_copy(details.data, details.len), details.len);
	sem_post(&own->ended);
}

static bool inside_is_cancelled(void *ctx)
{
	(void)ctx;
	return false;
}

struct inside_answer *inside_send(struct inside *site, const char *path, const char *uri,
				  const uint8_t *request, size_t len)
{
	struct inside_call *own = calloc(1, sizeof(*own));
	const struct service_sink sink = {own, inside_take, inside_finish, inside_is_cancelled};
	/* Endpoints of the site `seniors` have a personal certificate. */
	const struct service_peer peer = {.uri = uri,
					  .person = strstr(uri, "/seniors/") ? "Wong" : NULL,
					  .title = "3",
					  .serial = "1",
					  .deadline_ns = CLOCK_FOREVER};

	inside_own = site;
	if (!own || sem_init(&own->ended, 0, 0) ||
	    service_call_open(site->daemon->service, path, &peer, &sink, &own->call))
		abort();
	service_call_message(own->call, inside_copy(request, len), len);
	service_call_half_close(own->call);
	return &own->answer;
}

bool inside_await(struct inside_answer *answer, int ms)
{
	const int64_t end_ns = clock_monotonic_ns() + ms * CLOCK_NS_PER_MS;
	const struct timespec end = {end_ns / CLOCK_NS_PER_SEC, end_ns % CLOCK_NS_PER_SEC};

	return !sem_clockwait(&((struct inside_call *)answer)->ended, CLOCK_MONOTONIC, &end);
}

void inside_release(struct inside_answer *answer)
{
	struct inside_call *own = (struct inside_call *)answer;

	service_call_release(own->call);
	sem_destroy(&own->ended);
	free(answer->data);
	free(own);
}
