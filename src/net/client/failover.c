/* struct biomatch_service: calls and streams at the address that serves, and repeats of calls. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "addresses.h"
#include "base/backoff.h"
#include "base/clock.h"
#include "biomatch/v1/case_service.pb-c.h"
#include "handle.h"
#include "net/wire/typed.h"
#include "net/wire/wire.h"
#include "request_id.h"

#define ONE_TRY_MS       5000
#define ALL_TRIES_MS     15000
#define PAUSE_FIRST_MS   200
#define PAUSE_LONGEST_MS 1000

struct biomatch_service {
	struct addresses addresses;
	uint32_t one_try_ms, all_tries_ms;
	uint64_t position;    /* the highest that any address has reported */
	struct arena copy;    /* holds the current request if it was given an id */
	struct arena asked;   /* holds the last answer about a case */
	struct arena verdict; /* holds the result of the last wait */
	char wait_failure[BIOMATCH_MESSAGE_MAX]; /* why the wait gets no answer; empty if it does */
};

int biomatch_service_open(const struct biomatch_options *options,
			  const struct biomatch_times *times, struct biomatch_service **out,
			  char message[BIOMATCH_MESSAGE_MAX])
{
	const struct biomatch_times given = times ? *times : (struct biomatch_times){0};
	struct biomatch_service *service = calloc(1, sizeof(*service));
	struct biomatch_options each = *options;
	int error;

	if (!service) {
		snprintf(message, BIOMATCH_MESSAGE_MAX, "out of memory");
		return BM_ENOMEM;
	}
	service->one_try_ms = given.one_try_ms ?: ONE_TRY_MS;
	service->all_tries_ms = given.all_tries_ms ?: ALL_TRIES_MS;
	each.connect_ms = options->connect_ms ?: service->one_try_ms;
	error = addresses_init(&service->addresses, &each, given.return_after_ms ?: RETURN_AFTER_MS,
			       message);
	if (error)
		biomatch_service_close(service);
	else
		*out = service;
	return error;
}

void biomatch_service_close(struct biomatch_service *service)
{
	if (!service)
		return;
	addresses_deinit(&service->addresses);
	arena_deinit(&service->copy);
	arena_deinit(&service->asked);
	arena_deinit(&service->verdict);
	free(service);
}

void biomatch_service_set_ready(struct biomatch_service *service, int fd)
{
	for (size_t i = 0; i < service->addresses.n; i++)
		biomatch_client_set_ready(service->addresses.clients[i], fd);
}

static bool failover_has_reason(const struct biomatch_status *status, int error)
{
	return !strcmp(status->reason, bm_error_reason(error));
}

bool biomatch_status_is_retryable(const struct biomatch_status *status)
{
	if (status->code == GRPC_RESOURCE_EXHAUSTED)
		return !*status->reason || failover_has_reason(status, BM_EBUSY) ||
		       failover_has_reason(status, BM_ENOMEM);
	return status->code == GRPC_UNAVAILABLE || status->code == GRPC_DEADLINE_EXCEEDED ||
	       failover_has_reason(status, BM_EFOLLOWER);
}

static bool failover_ends_choice(const struct biomatch_status *status)
{
	/* A repeat at the same node would fail again, but another has its own disk and pack. */
	static const int faults[] = {BM_EFULL, BM_EMAPFULL, BM_ECORRUPT,
				     BM_EKEY,  BM_EMODEL,   BM_EPACK};

	for (size_t i = 0; i < sizeof(faults) / sizeof(faults[0]); i++) {
		if (failover_has_reason(status, faults[i]))
			return true;
	}
	return biomatch_status_is_retryable(status);
}

/* Returns the status for a failure on the caller's side. */
static struct biomatch_status failover_status_of(int error)
{
	return (struct biomatch_status){
		/* A broken reply is not the fault of the request. */
		.code = error == BM_EPROTO ? GRPC_INTERNAL : bm_error_grpc(error),
		.message = bm_error_text(error),
		/* Without its reason, this one would look retryable. */
		.reason = error == BM_ETOOBIG ? bm_error_reason(error) : "",
		.field = "",
	};
}

static int failover_add_id(struct biomatch_service *service, const ProtobufCMessage **request)
{
	arena_reset(&service->copy);
	return request_id_add(&service->copy, request);
}

static void failover_end_try(struct biomatch_service *service, struct address_choice *choice,
			     int error, struct arena *arena, struct biomatch_status *status)
{
	const char *text = biomatch_client_error(choice->client);

	service->position = choice->client->position;
	if (error) {
		*status = failover_status_of(error);
		status->message = arena_strndup(arena, text, strlen(text)) ?: status->message;
	}
	/* If a proxy has sent this status, a new connection may reach another one. */
	if (status->code == GRPC_UNAVAILABLE && !*status->reason)
		connection_close(&choice->client->connection);
	addresses_note_end(&service->addresses, choice, failover_ends_choice(status));
}

/* A service that does not reach the position may have been restored from before it. */
static void failover_end_call(struct biomatch_service *service,
			      const struct biomatch_status *status)
{
	if (failover_has_reason(status, BM_EPOSITION))
		service->position = 0;
}

/* The schedule of one call's tries. */
struct tries {
	int64_t end_ns;
	uint32_t pause_ms;
	uint32_t tried; /* a bit for each address that has failed since the last pause */
	bool is_short;  /* the present try has less time than one_try */
	struct biomatch_status failure; /* its code is GRPC_OK before the first one */
};

static void failover_sleep_until(int64_t due_ns)
{
	while (clock_monotonic_ns() < due_ns)
		(void)poll(NULL, 0, clock_poll_timeout(due_ns));
}

/* Returns true if the failure of a try becomes that of the call. */
static bool failover_replaces(const struct tries *tries, const struct biomatch_status *status)
{
	if (status->code != GRPC_DEADLINE_EXCEEDED)
		return biomatch_status_is_retryable(status) || !tries->tried;
	/* The last try may be too short to get the real error again. */
	if (tries->is_short && tries->failure.code != GRPC_OK)
		return !biomatch_status_is_retryable(&tries->failure);
	return tries->failure.code != GRPC_UNAVAILABLE || *tries->failure.reason;
}

/* Returns false at once if no try can follow the pause. */
static bool failover_pause(struct tries *tries)
{
	const uint32_t pause_ms = backoff_jitter_ms(MAX(tries->pause_ms, tries->failure.retry_ms));
	const int64_t due_ns = clock_monotonic_ns() + pause_ms * CLOCK_NS_PER_MS;

	if (!biomatch_status_is_retryable(&tries->failure) || due_ns >= tries->end_ns)
		return false;
	failover_sleep_until(due_ns);
	tries->pause_ms = MIN(2 * tries->pause_ms, PAUSE_LONGEST_MS);
	tries->tried = 0;
	return true;
}

/* Returns the address of the next try once that is due, or NULL with the call's final status. */
static struct address_choice *failover_await_repeat(struct addresses *addresses, const char *path,
						    struct tries *tries,
						    struct address_choice *choice,
						    struct biomatch_status *status)
{
	if (!choice->failed)
		return NULL;
	if (failover_replaces(tries, status))
		tries->failure = *status;
	*status = tries->failure;
	tries->tried |= 1U << choice->index;
	if (clock_monotonic_ns() < tries->end_ns)
		choice = addresses_choose(addresses, path, tries->end_ns);
	if (!(tries->tried & (1U << choice->index)) && clock_monotonic_ns() < tries->end_ns)
		return choice;
	return failover_pause(tries) ? choice : NULL;
}

static ProtobufCMessage *failover_call(struct biomatch_service *service, uint32_t limit_ms,
				       const char *path, const ProtobufCMessage *request,
				       const ProtobufCMessageDescriptor *reply_type,
				       struct arena *arena, struct biomatch_status *status)
{
	struct tries tries = {.end_ns = clock_monotonic_ns() + limit_ms * CLOCK_NS_PER_MS,
			      .pause_ms = PAUSE_FIRST_MS};
	struct address_choice *choice;
	ProtobufCMessage *reply;
	int error = failover_add_id(service, &request);

	if (error) {
		*status = failover_status_of(error);
		return NULL;
	}
	choice = addresses_choose(&service->addresses, path, tries.end_ns);
	/* Only the first try is watched: on a slow link, its request can hold up a health check. */
	if (service->addresses.n > 1)
		choice->client->patience_ns = service->one_try_ms * CLOCK_NS_PER_MS / 5;
	do {
		const uint32_t left_ms = (uint32_t)clock_poll_timeout(tries.end_ns) ?: 1;

		tries.is_short = left_ms < service->one_try_ms;
		/* The pauses of this loop replace those of the client. */
		choice->client->retry_ns = 0;
		choice->client->position = service->position;
		error = biomatch_client_call(choice->client, path, request, reply_type,
					     MIN(left_ms, service->one_try_ms), arena, &reply,
					     status);
		choice->client->patience_ns = 0;
		failover_end_try(service, choice, error, arena, status);
		choice = failover_await_repeat(&service->addresses, path, &tries, choice, status);
	} while (choice);
	failover_end_call(service, status);
	return reply;
}

ProtobufCMessage *biomatch_service_call(struct biomatch_service *service, const char *path,
					const ProtobufCMessage *request,
					const ProtobufCMessageDescriptor *reply_type,
					struct arena *arena, struct biomatch_status *status)
{
	return failover_call(service, service->all_tries_ms, path, request, reply_type, arena,
			     status);
}

/* The call is short, so that its pauses stay short during an outage. */
static const Biomatch__V1__AwaitCaseResponse *failover_ask_case(struct biomatch_service *service,
								const char *purpose,
								const char *case_id, int64_t end_ns,
								struct biomatch_status *status)
{
	Biomatch__V1__AwaitCaseRequest request = BIOMATCH__V1__AWAIT_CASE_REQUEST__INIT;
	const uint32_t left_ms = (uint32_t)clock_poll_timeout(end_ns);

	request.purpose = (char *)(uintptr_t)purpose;
	request.case_id = (char *)(uintptr_t)case_id;
	arena_reset(&service->asked);
	return (const void *)failover_call(service, MIN(left_ms, service->one_try_ms),
					   WIRE_CALL(CaseService, AwaitCase, &request),
					   &service->asked, status);
}

static bool failover_case_waits(const Biomatch__V1__AwaitCaseResponse *reply)
{
	return reply->state == BIOMATCH__V1__CASE_STATE__CASE_STATE_OPEN ||
	       reply->state == BIOMATCH__V1__CASE_STATE__CASE_STATE_CLAIMED;
}

static const Biomatch__V1__AwaitCaseResponse *
failover_await_case(struct biomatch_service *service, const char *purpose, const char *case_id,
		    int64_t end_ns, struct biomatch_status *status)
{
	char *failure = service->wait_failure;

	*failure = '\0';
	while (clock_monotonic_ns() < end_ns) {
		const Biomatch__V1__AwaitCaseResponse *reply =
			failover_ask_case(service, purpose, case_id, end_ns, status);
		const int64_t due_ns = clock_monotonic_ns() +
				       MAX(PAUSE_FIRST_MS, status->retry_ms) * CLOCK_NS_PER_MS;

		if (reply ? !failover_case_waits(reply) : !biomatch_status_is_retryable(status))
			return reply;
		if (!*failure || status->code != GRPC_DEADLINE_EXCEEDED)
			snprintf(failure, BIOMATCH_MESSAGE_MAX, "%s", reply ? "" : status->message);
		failover_sleep_until(MIN(due_ns, end_ns));
	}
	*status = failover_status_of(BM_EDEADLINE);
	status->message = *failure ? failure : "the case has no verdict yet";
	return NULL;
}

/* Returns NULL if there is no memory. */
static void *failover_copy(const ProtobufCMessage *message, struct arena *arena,
			   struct biomatch_status *status)
{
	void *copy = wire_copy(message, arena);

	if (!copy)
		*status = failover_status_of(BM_ENOMEM);
	return copy;
}

static bool failover_write_goes_on(const Biomatch__V1__CaseWrite *write)
{
	return write && write->state == BIOMATCH__V1__WRITE_STATE__WRITE_STATE_REFERRED;
}

const Biomatch__V1__AwaitCaseResponse *
biomatch_service_await_verdict(struct biomatch_service *service, const char *purpose,
			       const char *case_id, uint32_t timeout_ms,
			       struct biomatch_status *status)
{
	const int64_t end_ns = clock_monotonic_ns() + timeout_ms * CLOCK_NS_PER_MS;
	const Biomatch__V1__AwaitCaseResponse *reply =
		failover_await_case(service, purpose, case_id, end_ns, status);
	Biomatch__V1__AwaitCaseResponse *verdict;

	if (!reply)
		return NULL;
	/* Not earlier, because case_id may be the next_case_id of the last result. */
	arena_reset(&service->verdict);
	verdict = failover_copy(&reply->base, &service->verdict, status);
	while (verdict && failover_write_goes_on(verdict->write)) {
		reply = failover_await_case(service, purpose, verdict->write->next_case_id, end_ns,
					    status);
		if (reply)
			reply = failover_copy(&reply->base, &service->verdict, status);
		if (!reply)
			return NULL;
		verdict->next = reply->next;
		if (!reply->write)
			break;
		verdict->write = reply->write;
	}
	return verdict;
}

/* Wraps the caller's stream, to add ids and to tell the caller's errors from the client's. */
struct relay {
	struct biomatch_service *service;
	const struct biomatch_stream *stream;
	int error;
};

static int failover_take(void *ctx, const ProtobufCMessage *message)
{
	struct relay *relay = ctx;

	relay->error = relay->stream->take(relay->stream->ctx, message);
	return relay->error ? BM_ECANCELLED : 0;
}

static int failover_give(void *ctx, const ProtobufCMessage **next, bool *end)
{
	struct relay *relay = ctx;

	relay->error = relay->stream->give(relay->stream->ctx, next, end);
	if (relay->error)
		return BM_ECANCELLED;
	return *next ? failover_add_id(relay->service, next) : 0;
}

int biomatch_service_stream(struct biomatch_service *service, const char *path,
			    const ProtobufCMessage *request,
			    const ProtobufCMessageDescriptor *message_type,
			    const struct biomatch_stream *stream, struct arena *arena,
			    struct biomatch_status *status)
{
	struct relay relay = {service, stream, 0};
	const struct biomatch_stream relayed = {.take = failover_take,
						.give = stream->give ? failover_give : NULL,
						.ctx = &relay,
						.idle_ms = stream->idle_ms ?: service->all_tries_ms,
						.wake_fd = stream->wake_fd};
	struct address_choice *choice;
	int error = failover_add_id(service, &request);

	if (error) {
		*status = failover_status_of(error);
		return 0;
	}
	choice = addresses_choose(&service->addresses, path, CLOCK_FOREVER);
	choice->client->position = service->position;
	error = biomatch_client_stream(choice->client, path, request, message_type, &relayed, arena,
				       status);
	failover_end_try(service, choice, error, arena, status);
	failover_end_call(service, status);
	return relay.error;
}
