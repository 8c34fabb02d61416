/* HTTP/2: frames of a connection as events of its streams. */
#include <malloc.h>
#include <stdlib.h>
#include <string.h>

#include "base/bytes.h"
#include "protocol.h"
#include "stream_call.h"

#define CONNECTION_WINDOW (4 << 20)
#define LEAST_WINDOW      (64 << 10)
#define LARGEST_WINDOW    (1 << 20)
#define LARGEST_FRAME     (16 * 1024 + 9)

static struct net_call *h2_call(nghttp2_session *session, int32_t stream)
{
	return nghttp2_session_get_stream_user_data(session, stream);
}

static void h2_abuse(struct streams *streams, const char *what)
{
	if (!streams->closing)
		nghttp2_session_terminate_session(streams->session, NGHTTP2_ENHANCE_YOUR_CALM);
	streams_note_abuse(streams, what);
}

static int h2_on_begin_headers(nghttp2_session *session, const nghttp2_frame *frame, void *ctx)
{
	struct streams *streams = ctx;
	struct net_call *call;

	if (frame->hd.type != NGHTTP2_HEADERS || frame->headers.cat != NGHTTP2_HCAT_REQUEST)
		return 0;
	call = stream_make(streams, frame->hd.stream_id);
	if (!call)
		return NGHTTP2_ERR_TEMPORAL_CALLBACK_FAILURE;
	nghttp2_session_set_stream_user_data(session, frame->hd.stream_id, call);
	return 0;
}

static int h2_on_header(nghttp2_session *session, const nghttp2_frame *frame, const uint8_t *name,
			size_t name_len, const uint8_t *value, size_t len, uint8_t flags, void *ctx)
{
	struct net_call *call = h2_call(session, frame->hd.stream_id);

	(void)flags;
	if (!call)
		return 0;
	switch (stream_take_header(call, (struct bytes){name, name_len},
				   (struct bytes){value, len})) {
	case 0:
		return 0;
	case BM_ETOOBIG:
		h2_abuse(ctx, "headers");
		return NGHTTP2_ERR_CALLBACK_FAILURE;
	default:
		return NGHTTP2_ERR_TEMPORAL_CALLBACK_FAILURE;
	}
}

static int h2_on_data(nghttp2_session *session, uint8_t flags, int32_t stream, const uint8_t *data,
		      size_t len, void *ctx)
{
	struct net_call *call = h2_call(session, stream);

	(void)flags;
	(void)ctx;
	/* One call that waits must not hold up the others: only its own window stays closed. */
	if (nghttp2_session_consume_connection(session, len))
		return NGHTTP2_ERR_CALLBACK_FAILURE;
	if (call)
		stream_data(call, data, len);
	return 0;
}

/* After too many resets, the connection accepts no further call. Open calls may finish. */
static int h2_on_reset(struct streams *streams)
{
	const int32_t last = nghttp2_session_get_last_proc_stream_id(streams->session);

	if (net_meter_take_reset(&streams->meter) ||
	    !nghttp2_submit_goaway(streams->session, NGHTTP2_FLAG_NONE, last,
				   NGHTTP2_INTERNAL_ERROR, NULL, 0))
		return 0;
	return NGHTTP2_ERR_CALLBACK_FAILURE;
}

static void h2_begin_call(struct streams *streams, struct net_call *call,
			  const nghttp2_frame_hd *head)
{
	const nghttp2_nv status = stream_header(":status", "100");

	stream_begin(call);
	if (call->expects_continue && !call->answered && !(head->flags & NGHTTP2_FLAG_END_STREAM))
		streams_check_queued(streams,
				     nghttp2_submit_headers(streams->session, NGHTTP2_FLAG_NONE,
							    call->id, NULL, &status, 1, NULL));
}

static int h2_on_frame(nghttp2_session *session, const nghttp2_frame *frame, void *ctx)
{
	struct net_call *call = h2_call(session, frame->hd.stream_id);

	if (frame->hd.type == NGHTTP2_RST_STREAM)
		return h2_on_reset(ctx);
	if (!call || (frame->hd.type != NGHTTP2_HEADERS && frame->hd.type != NGHTTP2_DATA))
		return 0;
	if (frame->hd.type == NGHTTP2_HEADERS && frame->headers.cat == NGHTTP2_HCAT_REQUEST)
		h2_begin_call(ctx, call, &frame->hd);
	if (frame->hd.flags & NGHTTP2_FLAG_END_STREAM)
		stream_half_close(call);
	return 0;
}

/*
 * A client that still sends when its answer is complete is told to stop, after
 * the trailers: a RST_STREAM queued with them would leave first.
 */
static int h2_on_sent(nghttp2_session *session, const nghttp2_frame *frame, void *ctx)
{
	struct streams *streams = ctx;
	struct net_call *call = h2_call(session, frame->hd.stream_id);

	if (frame->hd.type == NGHTTP2_DATA)
		net_meter_give_sent(&streams->meter);
	if ((frame->hd.type == NGHTTP2_HEADERS || frame->hd.type == NGHTTP2_DATA) &&
	    (frame->hd.flags & NGHTTP2_FLAG_END_STREAM) && call && stream_should_stop_upload(call))
		stream_reset(call, NGHTTP2_NO_ERROR);
	return 0;
}

static int h2_on_stream_close(nghttp2_session *session, int32_t stream, uint32_t code, void *ctx)
{
	struct net_call *call = h2_call(session, stream);

	(void)code;
	(void)ctx;
	if (call) {
		nghttp2_session_set_stream_user_data(session, stream, NULL);
		stream_end(call);
	}
	return 0;
}

static int h2_set_callbacks(nghttp2_session_callbacks **out)
{
	nghttp2_session_callbacks *callbacks;

	if (nghttp2_session_callbacks_new(&callbacks))
		return BM_ENOMEM;
	nghttp2_session_callbacks_set_on_begin_headers_callback(callbacks, h2_on_begin_headers);
	nghttp2_session_callbacks_set_on_header_callback(callbacks, h2_on_header);
	nghttp2_session_callbacks_set_on_data_chunk_recv_callback(callbacks, h2_on_data);
	nghttp2_session_callbacks_set_on_frame_recv_callback(callbacks, h2_on_frame);
	nghttp2_session_callbacks_set_on_frame_send_callback(callbacks, h2_on_sent);
	nghttp2_session_callbacks_set_on_stream_close_callback(callbacks, h2_on_stream_close);
	*out = callbacks;
	return 0;
}

static int h2_set_options(nghttp2_option **out)
{
	nghttp2_option *option;

	if (nghttp2_option_new(&option))
		return BM_ENOMEM;
	nghttp2_option_set_no_auto_window_update(option, 1);
	nghttp2_option_set_max_settings(option, 32);
	nghttp2_option_set_max_outbound_ack(option, 100);
	nghttp2_option_set_no_closed_streams(option, 1);
	*out = option;
	return 0;
}

/*
 * What a call may send before there is room for its message. All calls at once
 * fill half of what the connection may hold; messages with room share the rest.
 */
static uint32_t h2_stream_window(const struct net_options *options)
{
	size_t window = options->max_connection_bytes / 2 / options->max_streams;

	if (window < LEAST_WINDOW)
		return LEAST_WINDOW;
	return window < LARGEST_WINDOW ? (uint32_t)window : LARGEST_WINDOW;
}

static int h2_submit_settings(struct streams *streams)
{
	const struct net_options *options = &streams->core->options;
	const nghttp2_settings_entry settings[] = {
		{NGHTTP2_SETTINGS_MAX_CONCURRENT_STREAMS, options->max_streams},
		{NGHTTP2_SETTINGS_INITIAL_WINDOW_SIZE, h2_stream_window(options)},
		{NGHTTP2_SETTINGS_MAX_HEADER_LIST_SIZE, STREAM_MAX_HEADER_BYTES},
	};

	return nghttp2_submit_settings(streams->session, NGHTTP2_FLAG_NONE, settings,
				       sizeof(settings) / sizeof(settings[0])) ||
			       nghttp2_session_set_local_window_size(
				       streams->session, NGHTTP2_FLAG_NONE, 0, CONNECTION_WINDOW)
		       ? BM_ENOMEM
		       : 0;
}

/*
 * Frames pass through the session's memory with what callers are told in them,
 * so it is wiped before it goes back.
 */
static void *h2_session_malloc(size_t size, void *ctx)
{
	(void)ctx;
	return malloc(size);
}

static void *h2_session_calloc(size_t n, size_t size, void *ctx)
{
	(void)ctx;
	return calloc(n, size);
}

static void h2_session_free(void *p, void *ctx)
{
	(void)ctx;
	if (p)
		bytes_wipe(p, malloc_usable_size(p));
	free(p);
}

static void *h2_session_realloc(void *p, size_t size, void *ctx)
{
	size_t old = p ? malloc_usable_size(p) : 0;
	void *fresh = malloc(size);

	if (fresh && p) {
		memcpy(fresh, p, old < size ? old : size);
		h2_session_free(p, ctx);
	}
	return fresh;
}

static int h2_new_session(struct streams *streams)
{
	nghttp2_mem memory = {NULL, h2_session_malloc, h2_session_free, h2_session_calloc,
			      h2_session_realloc};
	nghttp2_session_callbacks *callbacks;
	nghttp2_option *option;
	int error = h2_set_callbacks(&callbacks);

	if (error)
		return error;
	error = h2_set_options(&option);
	if (!error) {
		if (nghttp2_session_server_new3(&streams->session, callbacks, streams, option,
						&memory))
			error = BM_ENOMEM;
		nghttp2_option_del(option);
	}
	nghttp2_session_callbacks_del(callbacks);
	return error;
}

static int h2_open(struct streams *streams)
{
	int error = h2_new_session(streams);

	return error ? error : h2_submit_settings(streams);
}

/* nghttp2 does not report the streams that it frees with a session: they have ended before. */
static void h2_close(struct streams *streams)
{
	if (streams->session)
		nghttp2_session_del(streams->session);
	streams->session = NULL;
}

static bool h2_receive(struct streams *streams, struct bytes in, int64_t now_ns)
{
	if (net_meter_count(&streams->meter, in, now_ns))
		return nghttp2_session_mem_recv(streams->session, in.data, in.len) >= 0;
	h2_abuse(streams, "frames");
	return true;
}

/* Gathers frames, so that small ones share a TLS record. */
static ssize_t h2_gather(struct streams *streams, uint8_t *out)
{
	const uint8_t *data;
	size_t len = 0;
	ssize_t n = 0;

	while (len + LARGEST_FRAME <= LOOP_SCRATCH &&
	       (n = nghttp2_session_mem_send(streams->session, &data)) > 0) {
		if ((size_t)n > LARGEST_FRAME)
			return -1;
		memcpy(out + len, data, (size_t)n);
		len += (size_t)n;
	}
	return n < 0 ? -1 : (ssize_t)len;
}

static void h2_drain(struct streams *streams)
{
	int rc;

	if (streams->goaway_sent)
		rc = nghttp2_submit_goaway(
			streams->session, NGHTTP2_FLAG_NONE,
			nghttp2_session_get_last_proc_stream_id(streams->session), NGHTTP2_NO_ERROR,
			NULL, 0);
	else
		rc = nghttp2_submit_shutdown_notice(streams->session);
	streams_check_queued(streams, rc);
}

static bool h2_is_over(const struct streams *streams)
{
	return !nghttp2_session_want_read(streams->session) &&
	       !nghttp2_session_want_write(streams->session);
}

const struct protocol h2_protocol = {
	.open = h2_open,
	.close = h2_close,
	.receive = h2_receive,
	.gather = h2_gather,
	.drain = h2_drain,
	.abuse = h2_abuse,
	.is_over = h2_is_over,
};
