#include "biomatch/client.h"

#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/backoff.h"
#include "base/base64.h"
#include "base/bytes.h"
#include "base/clock.h"
#include "base/percent.h"
#include "biomatch/v1/enrolment_service.pb-c.h"
#include "biomatch/v1/lane_service.pb-c.h"
#include "call.h"
#include "handle.h"
#include "last_error.h"
#include "net/wire/typed.h"
#include "net/wire/wire.h"
#include "trial.h"

/* The pause before a new connection, after one that failed. */
#define CLIENT_PAUSE_FIRST_MS   50
#define CLIENT_PAUSE_LONGEST_MS 1000
/* Requests of BulkEnrol that may be unanswered before its first response. */
#define CLIENT_FIRST_WINDOW 8

int client_open_sharing(const struct biomatch_options *options, struct credentials *shared,
			struct biomatch_client **out, char message[BIOMATCH_MESSAGE_MAX])
{
	struct biomatch_client *client = calloc(1, sizeof(*client));
	int error;

	if (!client) {
		snprintf(message, BIOMATCH_MESSAGE_MAX, "out of memory");
		return BM_ENOMEM;
	}
	client->connection.fd = -1;
	client->ready_fd = -1;
	client->connect_ms = options->connect_ms;
	client->return_after_ms = RETURN_AFTER_MS;
	client->credentials = shared ? credentials_ref(shared) : credentials_new(options);
	error = target_parse(options->target, options->server_name, &client->target);
	if (error)
		fault_set(&client->fault, error, "the target is not host:port: %.128s",
			  options->target);
	else if (!client->credentials)
		error = fault_set(&client->fault, BM_ENOMEM, "out of memory");
	else
		error = credentials_read(client->credentials, &client->fault);
	if (!error) {
		client->callbacks = call_callbacks_new();
		if (!client->callbacks)
			error = fault_set(&client->fault, BM_ENOMEM, "out of memory");
	}
	if (error) {
		memcpy(message, client->fault.text, BIOMATCH_MESSAGE_MAX);
		biomatch_client_close(client);
		return error;
	}
	*out = client;
	return 0;
}

int biomatch_client_open(const struct biomatch_options *options, struct biomatch_client **out,
			 char message[BIOMATCH_MESSAGE_MAX])
{
	return client_open_sharing(options, NULL, out, message);
}

void client_reset(struct biomatch_client *client)
{
	struct fault ignored;

	connection_close(&client->connection);
	client->position = 0;
	client->failures = 0;
	client->retry_ns = 0;
	/* Only the first reading can fail. */
	(void)!credentials_read(client->credentials, &ignored);
}

void biomatch_client_close(struct biomatch_client *client)
{
	if (!client)
		return;
	connection_close(&client->connection);
	nghttp2_session_callbacks_del(client->callbacks);
	credentials_unref(client->credentials);
	free(client);
}

const char *biomatch_client_error(const struct biomatch_client *client)
{
	return client->fault.text;
}

void biomatch_client_set_wake(struct biomatch_client *client, int fd)
{
	client->has_wake = true;
	client->wake_fd = fd;
}

void biomatch_client_set_ready(struct biomatch_client *client, int fd)
{
	client->ready_fd = fd;
}

void biomatch_client_set_position(struct biomatch_client *client, uint64_t position)
{
	if (position > client->position)
		client->position = position;
}

/* Waits out the pause, but leaves the call half of its time. */
static int client_back_off(struct biomatch_client *client, int64_t deadline_ns)
{
	struct pollfd wake = {.fd = client->has_wake ? client->wake_fd : -1, .events = POLLIN};
	const int64_t now_ns = clock_monotonic_ns(), half_ns = now_ns + (deadline_ns - now_ns) / 2;
	const int64_t until_ns = client->retry_ns < half_ns ? client->retry_ns : half_ns;

	while (clock_monotonic_ns() < until_ns) {
		if (poll(&wake, 1, clock_poll_timeout(until_ns)) > 0)
			return fault_set(&client->fault, BM_ECANCELLED, "the call was given up");
	}
	return 0;
}

/* Sets the pause before the next connection by how a call has ended. */
static void client_note_end(struct biomatch_client *client, const struct call *call, int error)
{
	client->last_resort = call->last_resort;
	if (call->answered) {
		client->failures = 0;
		client->retry_ns = 0;
	}
	if (error != BM_ENET && error != BM_ETLS && error != BM_EDEADLINE)
		return;
	client->retry_ns =
		clock_monotonic_ns() + CLOCK_NS_PER_MS * backoff_ms(CLIENT_PAUSE_FIRST_MS,
								    CLIENT_PAUSE_LONGEST_MS,
								    client->failures++);
}

static int connect_client(struct biomatch_client *client, int64_t deadline_ns)
{
	int64_t limit;
	int error;

	trial_close_outdated(client);
	if (connection_usable(&client->connection))
		return 0;
	connection_close(&client->connection);
	error = client_back_off(client, deadline_ns);
	if (error)
		return error;
	limit = clock_monotonic_ns() + client->connect_ms * CLOCK_NS_PER_MS;
	return trial_connect(client, limit < deadline_ns ? limit : deadline_ns);
}

static int attempt(struct biomatch_client *client, struct call *call, const char *path,
		   int64_t deadline_ns)
{
	const int64_t frozen_ns = client->patience_ns
					  ? clock_monotonic_ns() + 2 * client->patience_ns
					  : CLOCK_FOREVER;
	int error = connect_client(client, frozen_ns < deadline_ns ? frozen_ns : deadline_ns);

	if (error)
		return error;
	error = call_run(call, &client->connection, &client->target, path, deadline_ns,
			 client->patience_ns, &client->fault);
	/*
	 * A late call ends its connection too: that stops the work at the other end,
	 * and the connection may be why it was late.
	 */
	if (error)
		connection_close(&client->connection);
	return error;
}

/* The status of an answer whose gRPC status is missing, by its HTTP status. */
static enum grpc_status http_to_grpc(int http)
{
	switch (http) {
	case 400:
		return GRPC_INTERNAL;
	case 401:
		return GRPC_UNAUTHENTICATED;
	case 403:
		return GRPC_PERMISSION_DENIED;
	case 404:
		return GRPC_UNIMPLEMENTED;
	case 429:
	case 502:
	case 503:
	case 504:
		return GRPC_UNAVAILABLE;
	default:
		return GRPC_UNKNOWN;
	}
}

/* details are a courtesy: where they cannot be read the status stands without. */
static void read_details(struct call *call, struct arena *arena, struct biomatch_status *status,
			 const char **case_id)
{
	struct wire_told told;
	size_t len;

	if (!call->details[0] ||
	    base64_decode(bytes_of_text(call->details), "", (uint8_t *)call->details, &len) ||
	    wire_unpack_error((struct bytes){(uint8_t *)call->details, len}, arena, &told))
		return;
	/* grpc-message is cut sooner than the text in the details. */
	if (!strncmp(told.message, status->message, strlen(status->message)))
		status->message = told.message;
	status->reason = told.reason;
	status->field = told.field;
	status->retry_ms = told.retry_ms;
	*case_id = told.case_id;
}

static int read_status(struct biomatch_client *client, struct call *call, struct arena *arena,
		       struct biomatch_status *status)
{
	size_t len = sizeof(call->message);

	*status = (struct biomatch_status){.message = "", .reason = "", .field = ""};
	if (call->grpc_status < 0 && call->http_status > 0 && call->http_status != 200) {
		status->code = http_to_grpc(call->http_status);
		snprintf(call->message, sizeof(call->message), "the answer is HTTP status %d",
			 call->http_status);
	} else if (call->grpc_status < 0) {
		return fault_set(&client->fault, call->answered ? BM_EPROTO : BM_ENET,
				 "the service ended the call without a status (HTTP/2 error %u)",
				 call->reset);
	} else {
		status->code = call->grpc_status <= GRPC_UNAUTHENTICATED
				       ? (enum grpc_status)call->grpc_status
				       : GRPC_UNKNOWN;
	}
	/* gRPC says that a badly encoded message is passed on as it is. */
	(void)!percent_decode(bytes_of_text(call->message), false, call->message, &len);
	status->message = arena_strndup(arena, call->message, strlen(call->message));
	if (!status->message)
		return fault_set(&client->fault, BM_ENOMEM, "out of memory");
	client->case_id = "";
	read_details(call, arena, status, &client->case_id);
	return 0;
}

const char *client_last_case(const struct biomatch_client *client)
{
	return client->case_id;
}

/* A page of cases has more fields than a request may have. */
static int client_unpack(const ProtobufCMessageDescriptor *type, struct arena *arena,
			 struct bytes packed, ProtobufCMessage **out)
{
	return wire_scan_reply(type, packed) ?: wire_unpack_trusted(type, arena, packed, out);
}

static int read_reply(struct biomatch_client *client, const struct call *call,
		      const ProtobufCMessageDescriptor *type, struct arena *arena,
		      ProtobufCMessage **reply)
{
	int error = call->error;

	if (!error && (!call->reply || call->reply_got < call->reply_len))
		error = BM_EPROTO;
	if (!error)
		error = client_unpack(type, arena, (struct bytes){call->reply, call->reply_len},
				      reply);
	if (error)
		return fault_set(&client->fault, error, "the reply cannot be read: %s",
				 bm_error_text(error));
	return 0;
}

int biomatch_client_call(struct biomatch_client *client, const char *path,
			 const ProtobufCMessage *request,
			 const ProtobufCMessageDescriptor *reply_type, uint32_t timeout_ms,
			 struct arena *arena, ProtobufCMessage **reply,
			 struct biomatch_status *status)
{
	int64_t deadline_ns = clock_monotonic_ns() + timeout_ms * CLOCK_NS_PER_MS;
	struct call call;
	int error = BM_OK;

	*reply = NULL;
	for (unsigned tries = 0; tries < 2; tries++) {
		error = call_init(&call, request);
		if (error) {
			fault_set(&client->fault, error, "%s", bm_error_text(error));
			goto out;
		}
		call.position = client->position;
		error = attempt(client, &call, path, deadline_ns);
		client_note_end(client, &call, error);
		client->position = call.position;
		/* REFUSED_STREAM, also by GOAWAY: the service promises it did nothing. */
		if (error || tries || call.answered || call.reset != NGHTTP2_REFUSED_STREAM)
			break;
		call_deinit(&call);
	}
	if (!error)
		error = read_status(client, &call, arena, status);
	if (!error && status->code == GRPC_OK)
		error = read_reply(client, &call, reply_type, arena, reply);
out:
	call_deinit(&call);
	return error;
}

/* A stream's messages on their way from bytes to the caller. */
struct unpacking {
	const struct biomatch_stream *stream;
	const ProtobufCMessageDescriptor *type;
	struct arena *arena;
	struct call *call;
};

/* Each request of a stream gets one answer. Walk sends its passages in addition. */
static bool client_is_answer(const ProtobufCMessage *message)
{
	return message->descriptor != &biomatch__v1__walk_response__descriptor ||
	       WIRE_AS(WalkResponse, message)->news_case == BIOMATCH__V1__WALK_RESPONSE__NEWS_FRAME;
}

static int take_message(void *ctx, struct bytes packed)
{
	struct unpacking *u = ctx;
	ProtobufCMessage *message;
	int error;

	arena_reset(u->arena);
	error = client_unpack(u->type, u->arena, packed, &message);
	if (!error && u->call->unanswered && client_is_answer(message))
		u->call->unanswered--;
	if (!error && u->call->window)
		u->call->window = WIRE_AS(BulkEnrolResponse, message)->window ?: u->call->window;
	return error ? error : u->stream->take(u->stream->ctx, message);
}

static int give_message(void *ctx, uint8_t **packed, size_t *len, bool *end)
{
	struct unpacking *u = ctx;
	const ProtobufCMessage *next = NULL;
	int error = u->stream->give(u->stream->ctx, &next, end);

	return error || !next ? error : wire_pack(next, packed, len);
}

int biomatch_client_stream(struct biomatch_client *client, const char *path,
			   const ProtobufCMessage *request,
			   const ProtobufCMessageDescriptor *message_type,
			   const struct biomatch_stream *stream, struct arena *arena,
			   struct biomatch_status *status)
{
	struct call call;
	struct unpacking unpacking = {stream, message_type, arena, &call};
	int error = call_init(&call, request);

	if (error)
		return fault_set(&client->fault, error, "the request cannot be packed");
	call.take = take_message;
	call.give = stream->give ? give_message : NULL;
	call.ctx = &unpacking;
	call.ready_fd = client->ready_fd;
	if (client->in_service) {
		call.position = client->position;
		if (message_type == &biomatch__v1__bulk_enrol_response__descriptor)
			call.window = CLIENT_FIRST_WINDOW;
	}
	error = connect_client(client, CLOCK_FOREVER);
	if (error)
		goto out;
	client->connection.has_wake = stream->wake_fd >= 0;
	client->connection.wake_fd = stream->wake_fd;
	error = call_run_stream(&call, &client->connection, &client->target, path, stream->idle_ms,
				&client->fault);
	if (!error && call.error)
		error = fault_set(&client->fault, call.error, "the stream cannot be taken: %s",
				  bm_error_text(call.error));
	if (!error)
		error = read_status(client, &call, arena, status);
out:
	client_note_end(client, &call, error);
	if (client->in_service)
		client->position = call.position;
	/* Nobody listens to what is left of the stream. */
	connection_close(&client->connection);
	call_deinit(&call);
	return error;
}
