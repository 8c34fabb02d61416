/* HTTP/1.1: a connection has one call at a time, and its answer has the form of Connect. */
#include <stdio.h>
#include <stdlib.h>

#include "base/clock.h"
#include "net/http1/http1.h"
#include "protocol.h"
#include "stream_call.h"

struct h1 {
	struct http1_reader *reader; /* while a request arrives */
	bool owes_continue;
	bool is_last;   /* the connection ends after this call */
	uint8_t *ahead; /* the beginning of further requests, which wait for this answer */
	size_t ahead_len;
};

static int h1_open(struct streams *streams)
{
	streams->h1 = calloc(1, sizeof(*streams->h1));
	return streams->h1 ? 0 : BM_ENOMEM;
}

static void h1_close(struct streams *streams)
{
	struct h1 *h1 = streams->h1;

	if (!h1)
		return;
	http1_reader_free(h1->reader);
	bytes_discard(h1->ahead, h1->ahead_len);
	free(h1);
	streams->h1 = NULL;
}

static void h1_on_body(void *call, struct bytes piece)
{
	stream_data(call, piece.data, piece.len);
}

static bool h1_begin_request(struct streams *streams, int64_t now_ns)
{
	struct net_call *call;

	if (!net_meter_take(&streams->meter, now_ns)) {
		streams_note_abuse(streams, "requests");
		return false;
	}
	call = stream_make(streams, 0);
	if (!call)
		return false;
	call->connect.is_used = true;
	streams->h1->reader = http1_reader_new(STREAM_MAX_HEADER_BYTES, h1_on_body, call);
	return streams->h1->reader;
}

static void h1_end_request(struct h1 *h1)
{
	http1_reader_free(h1->reader);
	h1->reader = NULL;
}

static bool h1_take_header(struct net_call *call, const char *name, const char *value)
{
	return !stream_take_header(call, bytes_of_text(name), bytes_of_text(value));
}

static bool h1_take_head(struct h1 *h1, struct net_call *call)
{
	const struct http1_head *head = http1_head(h1->reader);

	if (!h1_take_header(call, ":method", head->method) ||
	    !h1_take_header(call, ":path", head->target))
		return false;
	for (struct http1_field field = {0}; http1_next_field(h1->reader, &field);) {
		if (!h1_take_header(call, field.name, field.value))
			return false;
	}
	h1->is_last |= !head->keeps_alive;
	stream_begin(call);
	h1->owes_continue = head->expects_continue && !call->answered;
	return true;
}

/* Reads up to the end of the request. Returns false if the connection is broken. */
static bool h1_read_request(struct h1 *h1, struct net_call *call, struct bytes *in)
{
	enum http1_event event = http1_read(h1->reader, in);

	if (event == HTTP1_HEAD) {
		if (!h1_take_head(h1, call))
			return false;
		event = http1_read(h1->reader, in);
	}
	if (event == HTTP1_MORE)
		return true;
	h1_end_request(h1);
	if (event == HTTP1_END)
		stream_half_close(call);
	else if (event == HTTP1_HEAD_TOO_LARGE)
		stream_refuse_as(call, event, GRPC_RESOURCE_EXHAUSTED, "the headers are too large");
	else
		stream_refuse(call, GRPC_INVALID_ARGUMENT, "the request is not valid HTTP/1.1");
	return true;
}

static bool h1_keep_ahead(struct streams *streams, struct bytes in)
{
	struct h1 *h1 = streams->h1;

	h1->ahead = malloc(in.len);
	if (!h1->ahead)
		return false;
	memcpy(h1->ahead, in.data, in.len);
	h1->ahead_len = in.len;
	streams->is_full = true;
	return true;
}

/* The socket is also read while a call is served, so that a client that leaves cancels it. */
static bool h1_receive(struct streams *streams, struct bytes in, int64_t now_ns)
{
	if (!streams->first && !h1_begin_request(streams, now_ns))
		return false;
	if (streams->h1->reader && !h1_read_request(streams->h1, streams->first, &in))
		return false;
	return !in.len || h1_keep_ahead(streams, in);
}

static bool h1_receive_ahead(struct streams *streams)
{
	uint8_t *data = streams->h1->ahead;
	const size_t len = streams->h1->ahead_len;
	bool works;

	streams->h1->ahead = NULL;
	streams->is_full = false;
	works = !data || h1_receive(streams, (struct bytes){data, len}, clock_monotonic_ns());
	bytes_discard(data, len);
	return works;
}

/* All parts are short, so the head fits into the loop's scratch memory. */
static size_t h1_write_head(struct h1 *h1, struct net_call *call, char *out)
{
	struct connect_head head;
	char *to = out;

	connect_make_head(call, &head);
	to += sprintf(to, "HTTP/1.1 %s %s\r\n", head.status,
		      http1_status_text(call->connect.status));
	for (size_t i = 1; i < head.n; i++)
		to += sprintf(to, "%s: %s\r\n", head.fields[i].name, head.fields[i].value);
	/* After part of a request, the beginning of the next is not known. */
	h1->is_last |= !call->half_closed;
	to = stpcpy(to, h1->is_last ? "connection: close\r\n\r\n" : "\r\n");
	call->headers_sent = true;
	return (size_t)(to - out);
}

static bool h1_end_call(struct streams *streams)
{
	h1_end_request(streams->h1);
	stream_end(streams->first);
	streams->closing |= streams->h1->is_last;
	return streams->closing || h1_receive_ahead(streams);
}

static ssize_t h1_gather(struct streams *streams, uint8_t *out)
{
	struct net_call *call = streams->first;
	size_t len;

	if (streams->h1->owes_continue) {
		streams->h1->owes_continue = false;
		return sprintf((char *)out, "HTTP/1.1 100 Continue\r\n\r\n");
	}
	if (!call || !call->answered)
		return 0;
	len = call->headers_sent ? 0 : h1_write_head(streams->h1, call, (char *)out);
	len += stream_take_body(call, out + len, LOOP_SCRATCH - len);
	if (!call->body.len && !h1_end_call(streams))
		streams->closing = true;
	return (ssize_t)len;
}

static void h1_drain(struct streams *streams)
{
	streams->h1->is_last = true;
}

static bool h1_is_over(const struct streams *streams)
{
	return streams->goaway_sent && !streams->first;
}

const struct protocol h1_protocol = {
	.open = h1_open,
	.close = h1_close,
	.receive = h1_receive,
	.gather = h1_gather,
	.drain = h1_drain,
	.abuse = streams_note_abuse,
	.is_over = h1_is_over,
	.finishes_uploads = true,
};
