/*
 * Enrolments on one stream. Each is a call of Enrol by itself, which passes the same stages, in the
 * same queues and with the same rights as if it had come alone; its answer goes back on the stream.
 * How many may be unanswered is a little more than keeps every face worker busy.
 */
#include <stdlib.h>

#include "biomatch/v1/enrolment_service.pb-c.h"
#include "service/core/ending.h"
#include "service/core/subcalls.h"

#define BULK_LEAST_WINDOW 8
#define BULK_MOST_WINDOW  64
/* Of an answer with its candidates. */
#define BULK_ARENA ((size_t)4 << 20)

extern const struct rpc enrol_rpc;

struct bulk {
	uint64_t taken;         /* the transport's thread */
	atomic_uint unanswered; /* requests whose response is still to be sent */
};

/* One enrolment. */
struct bulk_item {
	struct service_call *stream, *call;
	uint64_t n;
	uint8_t *reply;
	size_t len;
};

static unsigned bulk_window(const struct service *service)
{
	unsigned window = 2 * service->options.face_threads + 2;

	if (window < BULK_LEAST_WINDOW)
		return BULK_LEAST_WINDOW;
	return window < BULK_MOST_WINDOW ? window : BULK_MOST_WINDOW;
}

static void bulk_end(struct service_call *stream, int error)
{
	if (!subcalls_hold(stream))
		return;
	subcalls_stop(stream, error);
	subcalls_release(stream);
}

static void bulk_on_send(void *ctx, uint8_t *data, size_t len)
{
	struct bulk_item *item = ctx;

	item->reply = data;
	item->len = len;
}

static bool bulk_on_cancelled(void *ctx)
{
	return call_given_up(((const struct bulk_item *)ctx)->stream);
}

/* The answer or the error, as the stream carries it. */
static int bulk_fill(const struct bulk_item *item, enum grpc_status status, const char *text,
		     struct bytes details, struct arena *arena,
		     Biomatch__V1__BulkEnrolResponse *out, Biomatch__V1__BulkEnrolError *error)
{
	struct wire_told told = {.reason = "", .field = ""};
	ProtobufCMessage *response = NULL;
	int failed;

	if (status == GRPC_OK) {
		out->result_case = BIOMATCH__V1__BULK_ENROL_RESPONSE__RESULT_RESPONSE;
		failed = wire_unpack(&biomatch__v1__enrol_response__descriptor, arena,
				     (struct bytes){item->reply, item->len}, &response);
		out->response = WIRE_AS_MUTABLE(EnrolResponse, response);
		return failed;
	}
	failed = details.len ? wire_unpack_error(details, arena, &told) : 0;
	error->code = (uint32_t)status;
	error->message = (char *)(uintptr_t)(text ? text : "");
	error->reason = (char *)(uintptr_t)told.reason;
	error->field = (char *)(uintptr_t)told.field;
	error->retry_after_ms = told.retry_ms;
	out->result_case = BIOMATCH__V1__BULK_ENROL_RESPONSE__RESULT_ERROR;
	out->error = error;
	return failed;
}

static int bulk_answer(const struct bulk_item *item, enum grpc_status status, const char *text,
		       struct bytes details)
{
	Biomatch__V1__BulkEnrolResponse out = BIOMATCH__V1__BULK_ENROL_RESPONSE__INIT;
	Biomatch__V1__BulkEnrolError error = BIOMATCH__V1__BULK_ENROL_ERROR__INIT;
	struct service_call *stream = item->stream;
	struct arena arena;
	int failed;

	arena_init(&arena, BULK_ARENA);
	failed = bulk_fill(item, status, text, details, &arena, &out, &error);
	out.item = item->n;
	out.window = bulk_window(stream->service);
	/* What could not be read has no request id. */
	if (item->call->request.message)
		out.request_id = (char *)(uintptr_t)call_text(item->call, "request_id");
	/* Whoever reads the answer may send the next request at once. */
	atomic_fetch_sub(&((struct bulk *)stream->state)->unanswered, 1);
	if (!failed)
		failed = call_send(stream, &out.base);
	arena_deinit(&arena);
	return failed;
}

static void bulk_on_finish(void *ctx, enum grpc_status status, const char *text,
			   struct bytes details)
{
	struct bulk_item *item = ctx;
	struct service_call *stream = item->stream;
	int error = bulk_answer(item, status, text, details);

	bytes_discard(item->reply, item->len);
	free(item);
	if (error)
		subcalls_stop(stream, error);
	subcalls_release(stream);
}

static int bulk_open_item(struct service_call *stream, struct bulk_item *item)
{
	const struct service_sink sink = {item, bulk_on_send, bulk_on_finish, bulk_on_cancelled};
	struct bulk *bulk = stream->state;

	if (atomic_fetch_add(&bulk->unanswered, 1) >= bulk_window(stream->service))
		return call_fail(stream, BM_EBUSY, NULL,
				 "more requests are unanswered than the last response allows");
	item->stream = stream;
	item->n = ++bulk->taken;
	return subcalls_open(stream, &enrol_rpc, &sink, &item->call);
}

/* The message is one of Enrol: the two have the same fields. */
static void bulk_take(struct service_call *stream, uint8_t *data, size_t len)
{
	struct bulk_item *item;
	int error;

	if (!subcalls_hold(stream)) {
		bytes_discard(data, len);
		return;
	}
	item = calloc(1, sizeof(*item));
	error = item ? bulk_open_item(stream, item) : BM_ENOMEM;
	if (!error) {
		/* NOLINTNEXTLINE(clang-analyzer-unix.Malloc): the sink of its call frees it. */
		subcalls_start(item->call, data, len);
		return;
	}
	bytes_discard(data, len);
	free(item);
	subcalls_stop(stream, error);
	subcalls_release(stream);
}

static const struct rpc_stream bulk_stream = {.take = bulk_take, .end = bulk_end};

const struct rpc bulk_enrol_rpc = {
	RPC_OF(EnrolmentService, BulkEnrol),
	.operation = POLICY_ENROL,
	.state_size = sizeof(struct bulk),
	.stream = &bulk_stream,
};
