/* A call's answer: messages and trailers on their way to a client that may read slowly. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/bytes.h"
#include "base/clock.h"
#include "net/protojson/protojson.h"
#include "stream_call.h"

/*
 * Bytes of answers that a client may leave unread and still ask for more on the same
 * call; of all calls of its connection.
 */
#define CALL_UNSENT_MAX ((size_t)1 << 20)
#define CONN_UNSENT_MAX ((size_t)4 << 20)

#define STREAM_MAX_TRAILERS 5

/* A message of the handler's for the loop. */
struct message_post {
	struct loop_post post;
	struct net_call *call;
	uint8_t *data;
	size_t len;
};

/* A message on its way out, framed. */
struct chunk {
	struct chunk *next;
	size_t len, sent;
	uint8_t data[];
};

/* The chunk at *at has been sent, or will not be. */
static void stream_drop_chunk(struct net_call *call, struct chunk **at)
{
	struct chunk *chunk = *at;

	*at = chunk->next;
	if (!*at)
		call->out_tail = at;
	if (call->streams)
		stream_release(call, chunk->len);
	atomic_fetch_sub(&call->unsent, chunk->len - GRPC_PREFIX);
	bytes_discard(chunk, sizeof(*chunk) + chunk->len);
}

void stream_drop_output(struct net_call *call)
{
	while (call->out)
		stream_drop_chunk(call, &call->out);
}

bool stream_leaves_unread(const struct net_call *call)
{
	size_t all = 0;

	if (atomic_load(&call->unsent) > CALL_UNSENT_MAX)
		return true;
	for (const struct net_call *c = call->streams->first; c; c = c->next)
		all += atomic_load(&c->unsent);
	return all > CONN_UNSENT_MAX;
}

/* The trailers, behind whatever headers nva holds already. */
static size_t stream_add_trailers(const struct net_call *call, nghttp2_nv *nva, size_t n,
				  char code[4])
{
	code[0] = code[1] = '\0';
	if (call->code >= 10)
		code[0] = (char)('0' + call->code / 10);
	code[call->code >= 10] = (char)('0' + call->code % 10);
	code[1 + (call->code >= 10)] = '\0';
	nva[n++] = stream_header("grpc-status", code);
	if (call->status_message && *call->status_message)
		nva[n++] = stream_header("grpc-message", call->status_message);
	if (call->details && *call->details)
		nva[n++] = stream_header("grpc-status-details-bin", call->details);
	if (*call->position)
		nva[n++] = stream_header("biomatch-position", call->position);
	if (call->last_resort)
		nva[n++] = stream_header("biomatch-last-resort", call->last_resort);
	return n;
}

/* Queues a message for len bytes, which the caller fills in; NULL where there is no room for it. */
static struct chunk *stream_add_chunk(struct net_call *call, uint8_t flag, size_t len)
{
	struct chunk *chunk = malloc(sizeof(*chunk) + GRPC_PREFIX + len);

	if (!chunk || !stream_hold(call, GRPC_PREFIX + len)) {
		free(chunk);
		return NULL;
	}
	*chunk = (struct chunk){.len = GRPC_PREFIX + len};
	chunk->data[0] = flag;
	bytes_put_be32(chunk->data + 1, (uint32_t)len);
	*call->out_tail = chunk;
	call->out_tail = &chunk->next;
	return chunk;
}

/*
 * The trailers as a message, since pages cannot read others. A client that gets none, for want of
 * memory, sees an answer without an end, which is none.
 */
static void stream_add_web_trailers(struct net_call *call)
{
	nghttp2_nv nva[STREAM_MAX_TRAILERS];
	struct chunk *chunk;
	size_t n, len = 0;
	uint8_t *to;
	char code[4];

	n = stream_add_trailers(call, nva, 0, code);
	for (size_t i = 0; i < n; i++)
		len += nva[i].namelen + nva[i].valuelen + strlen(":\r\n");
	chunk = stream_add_chunk(call, GRPC_WEB_TRAILERS, len);
	if (!chunk)
		return;
	atomic_fetch_add(&call->unsent, len);
	to = chunk->data + GRPC_PREFIX;
	for (size_t i = 0; i < n; i++) {
		to = mempcpy(to, nva[i].name, nva[i].namelen);
		*to++ = ':';
		to = mempcpy(to, nva[i].value, nva[i].valuelen);
		to = mempcpy(to, "\r\n", 2);
	}
}

/* Brings the end of the call to the client: trailers, after what is queued. */
static void stream_answer(struct net_call *call, enum grpc_status code)
{
	call->answered = true;
	call->code = code;
	if (call->deadline)
		event_del(call->deadline);
	/* What of the request is still to come is of no use. */
	stream_drop_message(call);
	if (call->core->options.web && !call->connect.is_used)
		stream_add_web_trailers(call);
}

/* Tells the handler when nothing is left of what it sent. */
static void stream_tell_sent(struct net_call *call)
{
	const struct net_handler *handler = &call->core->handler;

	if (!call->out && !call->answered && handler->sent)
		handler->sent(handler->ctx, call->state);
}

static ssize_t stream_read_output(nghttp2_session *session, int32_t stream, uint8_t *buffer,
				  size_t room, uint32_t *flags, nghttp2_data_source *source,
				  void *ctx)
{
	struct net_call *call = source->ptr;
	struct chunk *chunk = call->out;
	nghttp2_nv nva[STREAM_MAX_TRAILERS];
	char code[4];
	size_t n;

	(void)ctx;
	call->moved_ns = clock_monotonic_ns();
	if (chunk) {
		n = chunk->len - chunk->sent < room ? chunk->len - chunk->sent : room;
		memcpy(buffer, chunk->data + chunk->sent, n);
		chunk->sent += n;
		if (chunk->sent == chunk->len) {
			stream_drop_chunk(call, &call->out);
			stream_tell_sent(call);
		}
		return (ssize_t)n;
	}
	if (!call->answered)
		return NGHTTP2_ERR_DEFERRED;
	if (call->core->options.web) {
		*flags |= NGHTTP2_DATA_FLAG_EOF;
		call->trailers_sent = true;
		return 0;
	}
	*flags |= NGHTTP2_DATA_FLAG_EOF | NGHTTP2_DATA_FLAG_NO_END_STREAM;
	if (nghttp2_submit_trailer(session, stream, nva, stream_add_trailers(call, nva, 0, code)))
		return NGHTTP2_ERR_TEMPORAL_CALLBACK_FAILURE;
	call->trailers_sent = true;
	return 0;
}

/* Sends the headers of the response, which say it all where there is no message. */
static void stream_begin_response(struct net_call *call)
{
	nghttp2_data_provider provider = {.source = {.ptr = call},
					  .read_callback = stream_read_output};
	const bool web = call->core->options.web, whole = !web && call->answered && !call->out;
	nghttp2_nv nva[4 + STREAM_MAX_TRAILERS] = {
		stream_header(":status", "200"),
		stream_header("content-type", web ? GRPC_WEB_TYPE "+proto" : GRPC_TYPE)};
	char code[4];
	size_t n = 2;

	if (web)
		nva[n++] = stream_header("cache-control", "no-store");
	if (call->encoding != STREAM_IDENTITY)
		nva[n++] = stream_header("grpc-accept-encoding", STREAM_ENCODINGS);
	if (whole)
		n = stream_add_trailers(call, nva, n, code);
	call->headers_sent = true;
	call->trailers_sent = whole;
	if (nghttp2_submit_response(call->streams->session, call->id, nva, n,
				    whole ? NULL : &provider))
		stream_reset(call, NGHTTP2_INTERNAL_ERROR);
}

size_t stream_take_body(struct net_call *call, uint8_t *to, size_t room)
{
	const size_t n = call->body.len < room ? call->body.len : room;

	if (n) {
		memcpy(to, call->body.data, n);
		call->body = (struct bytes){call->body.data + n, call->body.len - n};
	}
	call->moved_ns = clock_monotonic_ns();
	call->trailers_sent = !call->body.len;
	return n;
}

static ssize_t stream_read_body(nghttp2_session *session, int32_t stream, uint8_t *buffer,
				size_t room, uint32_t *flags, nghttp2_data_source *source,
				void *ctx)
{
	struct net_call *call = source->ptr;
	const size_t n = stream_take_body(call, buffer, room);

	(void)session;
	(void)stream;
	(void)ctx;
	if (!call->body.len)
		*flags |= NGHTTP2_DATA_FLAG_EOF;
	return (ssize_t)n;
}

void stream_submit_body(struct net_call *call, const nghttp2_nv *nva, size_t n)
{
	nghttp2_data_provider provider = {.source = {.ptr = call},
					  .read_callback = stream_read_body};

	call->moved_ns = clock_monotonic_ns();
	call->headers_sent = true;
	if (nghttp2_submit_response(call->streams->session, call->id, nva, n, &provider))
		stream_reset(call, NGHTTP2_INTERNAL_ERROR);
}

/* The status of Connect comes first, so the message waits for it. HTTP/1.1 fetches both itself. */
static void stream_push_connect(struct net_call *call)
{
	struct connect_head head;

	if (!call->answered)
		return;
	if (call->code && call->status_message)
		call->body = bytes_of_text(call->status_message);
	else if (!call->code && call->out)
		call->body =
			(struct bytes){call->out->data + GRPC_PREFIX, call->out->len - GRPC_PREFIX};
	if (call->streams->session) {
		stream_open_window(call);
		connect_make_head(call, &head);
		stream_submit_body(call, head.fields, head.n);
	}
}

/* Moves the response on after a change of what there is to send. */
static void stream_push(struct net_call *call)
{
	if (!call->out || !call->out->next)
		call->moved_ns = clock_monotonic_ns();
	if (call->connect.is_used)
		stream_push_connect(call);
	else if (!call->headers_sent)
		stream_begin_response(call);
	else if (!call->trailers_sent)
		streams_check_queued(call->streams,
				     nghttp2_session_resume_data(call->streams->session, call->id));
}

/*
 * Drops what the client has not begun to receive. A message that it has goes out whole: behind part
 * of one, the trailers would be read as its rest in gRPC-Web, and some clients of gRPC would not
 * look at them.
 */
static void stream_drop_waiting(struct net_call *call)
{
	struct chunk **waiting = call->out && call->out->sent ? &call->out->next : &call->out;

	while (*waiting)
		stream_drop_chunk(call, waiting);
}

/* Returns the message in the form of the call's protocol; NULL for none, or if memory is out. */
static char *stream_encode_message(const struct net_call *call, const struct net_status *status)
{
	const char *message = status->message ? status->message : "";
	const struct bytes text = {(const uint8_t *)message,
				   strnlen(message, NET_STATUS_MESSAGE_MAX)};
	const bool fits = status->details.len <= NET_STATUS_DETAILS_MAX;
	ProtobufCBinaryData json;

	if (!call->connect.is_used)
		return text.len ? grpc_message_encode(message, text.len) : NULL;
	if (!status->code ||
	    protojson_write_error(status->code, text, fits ? status->details : (struct bytes){0},
				  &json))
		return NULL;
	return (char *)json.data;
}

void stream_refuse(struct net_call *call, enum grpc_status code, const char *message)
{
	if (call->answered)
		return;
	call->status_message =
		stream_encode_message(call, &(struct net_status){.code = code, .message = message});
	stream_drop_waiting(call);
	stream_answer(call, code);
	stream_push(call);
	stream_tell_cancelled(call);
}

void stream_refuse_as(struct net_call *call, int status, enum grpc_status code, const char *message)
{
	if (!call->answered)
		call->connect.status = status;
	stream_refuse(call, code, message);
}

void stream_refuse_message(struct net_call *call, int error)
{
	switch (error) {
	case BM_ETOOBIG:
		stream_refuse(call, GRPC_RESOURCE_EXHAUSTED,
			      "the message is larger than the service accepts");
		break;
	case BM_EUNIMPL:
		stream_refuse(call, GRPC_INTERNAL,
			      "a compressed message needs the header grpc-encoding: gzip");
		break;
	case BM_EINVAL:
		/* The two protocols prescribe different codes. */
		stream_refuse(call, call->connect.is_used ? GRPC_INVALID_ARGUMENT : GRPC_INTERNAL,
			      "the request is marked as gzip, but it is damaged, incomplete or not "
			      "compressed");
		break;
	case BM_EPROTO:
		stream_refuse(call, GRPC_INTERNAL, "the request is not framed as gRPC");
		break;
	default:
		stream_refuse(call, GRPC_RESOURCE_EXHAUSTED,
			      "the service is at capacity; retry later");
		break;
	}
}

void stream_refuse_http(struct net_call *call, const char *status)
{
	nghttp2_nv nva[] = {stream_header(":status", status)};

	call->answered = call->headers_sent = call->trailers_sent = true;
	streams_check_queued(call->streams, nghttp2_submit_response(call->streams->session,
								    call->id, nva, 1, NULL));
}

static void stream_send(struct net_call *call, uint8_t *data, size_t len)
{
	struct chunk *chunk;

	if (!call->streams || call->answered) {
		atomic_fetch_sub(&call->unsent, len);
		bytes_discard(data, len);
		return;
	}
	chunk = stream_add_chunk(call, 0, len);
	if (!chunk) {
		atomic_fetch_sub(&call->unsent, len);
		bytes_discard(data, len);
		stream_refuse(call, GRPC_RESOURCE_EXHAUSTED, "the client reads too slowly");
		call->streams->ready(call->streams);
		return;
	}
	memcpy(chunk->data + GRPC_PREFIX, data, len);
	bytes_discard(data, len);
	stream_push(call);
	call->streams->ready(call->streams);
}

static void stream_run_message(struct loop_post *post)
{
	struct message_post *message = (void *)post;

	stream_send(message->call, message->data, message->len);
	free(message);
}

static void stream_run_finish(struct loop_post *post)
{
	struct finish_post *end = (void *)post;
	struct net_call *call = (void *)((char *)post - offsetof(struct net_call, end));
	struct net_core *core = call->core;
	struct streams *streams = call->streams;

	stream_drop_given(call);
	if (atomic_load(&call->lost))
		stream_refuse(call, GRPC_RESOURCE_EXHAUSTED, "out of memory; retry later");
	if (!call->answered) {
		call->status_message = end->message;
		call->details = end->details;
		call->last_resort = end->last_resort;
		if (end->position)
			snprintf(call->position, sizeof(call->position), "%" PRIu64, end->position);
		stream_answer(call, end->code);
		stream_push(call);
	} else {
		stream_wipe_text(end->message);
		stream_wipe_text(end->details);
	}
	call->finished = true;
	core->handler.close(core->handler.ctx, call->state);
	atomic_fetch_sub(&core->calls_open, 1);
	stream_free_if_over(call);
	if (streams)
		streams->ready(streams);
}

void net_call_send(struct net_call *call, uint8_t *data, size_t len)
{
	struct message_post *message = malloc(sizeof(*message));

	if (!message) {
		/* An answer with a gap must not look complete: the call ends with an error. */
		atomic_store(&call->lost, true);
		bytes_discard(data, len);
		return;
	}
	*message = (struct message_post){{.run = stream_run_message}, call, data, len};
	atomic_fetch_add(&call->unsent, len);
	loop_post(call->loop, &message->post);
}

void net_call_finish(struct net_call *call, const struct net_status *status)
{
	const struct bytes *details = &status->details;
	struct finish_post *end = &call->end;

	end->post.run = stream_run_finish;
	end->code = status->code;
	end->position = status->position;
	end->last_resort = status->last_resort;
	end->message = stream_encode_message(call, status);
	if (!call->connect.is_used && details->len && details->len <= NET_STATUS_DETAILS_MAX)
		end->details = grpc_binary_encode(details->data, details->len);
	loop_post(call->loop, &end->post);
}
