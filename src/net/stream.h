/*
 * The calls of one connection, each an exchange of HTTP: request headers and messages on their way
 * to the handler, answers on their way back, and what they may hold meanwhile.
 *
 * Thread: the loop's of the connection, but for the functions of net.h that say otherwise.
 */
#ifndef NET_STREAM_H
#define NET_STREAM_H

#include <nghttp2/nghttp2.h>

#include "core.h"
#include "loop.h"
#include "meter.h"

/* Of one request's headers, counted as RFC 9113 does: name, value and 32 each. */
#define STREAM_MAX_HEADER_BYTES (16 * 1024)

/* The streams of one connection, and what they share. Part of the connection. */
struct streams {
	struct net_core *core;
	struct loop *loop;
	/* Notes that there is something to send: it is sent when the loop settles. */
	void (*ready)(struct streams *streams);
	nghttp2_session *session; /* NULL for HTTP/1.1 */
	struct h1 *h1;            /* NULL for HTTP/2 */
	struct net_peer peer;
	struct place *place;
	struct net_meter meter;
	struct net_call *first;
	unsigned n, n_waiting; /* calls; those of them that only wait */
	int64_t idle_since_ns;
	uint64_t bytes_held;
	size_t reserved;  /* for messages being received */
	size_t given;     /* of requests that the handler has, and of backlogs */
	bool goaway_sent; /* the client has been told to go elsewhere */
	bool closing;     /* the connection ends once what is queued is sent */
	bool is_full;     /* nothing is read until an answer has left */
	bool had_call;
	size_t backlog_bytes;
	struct backlog_item *inflating; /* the message that a gzip thread has, or NULL */
};

/* Logs what the peer has sent too much of, and sets closing. */
void streams_note_abuse(struct streams *streams, const char *what);
/*
 * Takes nghttp2's result of queueing a frame. If there was no memory for it, the connection ends,
 * because the client would wait for that frame.
 */
void streams_check_queued(struct streams *streams, int rc);
/* Sends the next compressed message to a gzip thread, if there is room. This may refuse calls. */
void streams_decompress(struct streams *streams);
/* Ends them all: their connection is gone. */
void streams_end(struct streams *streams);
/* Several times a second: limits of time. */
void streams_sweep(struct streams *streams, int64_t now_ns);
/* A header block that does not end holds up the whole connection. */
bool streams_headers_are_late(const struct streams *streams, int64_t now_ns);

/* A request begins; NULL when memory is out. */
struct net_call *stream_make(struct streams *streams, int32_t id);
/* One header field. BM_ETOOBIG for far more than any client sends, BM_ENOMEM. */
int stream_take_header(struct net_call *call, struct bytes name, struct bytes value) BM_MUST_CHECK;
/* The headers are complete: the handler opens the call. */
void stream_begin(struct net_call *call);
/* Request bytes, which the stream's window gets back when there is room for more. */
void stream_data(struct net_call *call, const uint8_t *data, size_t len);
void stream_half_close(struct net_call *call);
/* The answer has gone out whole: whether the client is told at once to send no more. */
bool stream_should_stop_upload(const struct net_call *call);
/* Queues RST_STREAM. */
void stream_reset(struct net_call *call, nghttp2_error_code code);
/* The stream is closed. */
void stream_end(struct net_call *call);

#endif
