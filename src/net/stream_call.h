/*
 * One call, as the parts of stream.h know it. stream_call.c has what it holds, stream_connect.c the
 * headers of Connect, stream_answer.c what goes, stream_web.c what only browsers ask for,
 * stream_backlog.c the compressed messages, stream_request.c what comes, and stream.c its life and
 * limits of time; each uses those before it.
 *
 * Thread: the loop's of the connection.
 */
#ifndef NET_STREAM_CALL_H
#define NET_STREAM_CALL_H

#include <string.h>
#include <strings.h>

#include "base/version.h"
#include "grpc.h"
#include "stream.h"

/*
 * A call with no more than this always has its place, so that small questions are answered,
 * and what was decided gets known, however much others of the same endpoint upload.
 */
#define CALL_SURE_BYTES ((size_t)16 << 10)
/* A camera's frames and a phone's usual photograph have less; an uncompressed scan has more. */
#define CALL_USUAL_BYTES ((size_t)8 << 20)

/* Text of a number of 64 bits. */
#define STREAM_NUMBER_MAX 21

struct chunk;

/* The end of a call: part of it, as it must not fail for want of memory. */
struct finish_post {
	struct loop_post post;
	enum grpc_status code;
	char *message; /* percent-encoded; for Connect, the whole error in JSON */
	char *details; /* in base64 */
	uint64_t position;
	const char *last_resort;
};

enum stream_encoding { STREAM_IDENTITY, STREAM_GZIP, STREAM_UNSUPPORTED };
#define STREAM_ENCODINGS "gzip,identity"

/* A whole message that waits for its decompression, or for that of an earlier message. */
struct backlog_item {
	struct loop_post post;
	struct backlog_item *next;
	struct net_call *call;   /* invalid once is_dropped is set */
	struct streams *streams; /* NULL once the connection is gone */
	struct loop *home;       /* the connection's thread */
	int64_t since_ns;
	size_t counted;
	atomic_bool is_dropped;

	/* A gzip thread owns these fields while the item is streams->inflating. */
	uint8_t *data;
	size_t len;
	size_t limit, room; /* the largest and the expected size after decompression */
	bool is_compressed;
	int error;
};

/* What a request says by the Connect protocol. It counts only if is_used is set. */
struct connect_call {
	bool is_used, is_json, is_proto, is_from_browser, has_length, has_timeout;
	enum stream_encoding encoding;
	uint64_t length, timeout_ms;
	const char *charset;
	const char *bad_header; /* why one is refused; NULL if none is */
	int status;             /* of HTTP; 0 if it follows from the call's code */
};

struct connect_fault {
	int status;
	enum grpc_status code;
	const char *message; /* NULL if there is no fault */
};

struct connect_head {
	nghttp2_nv fields[9]; /* :status is the first */
	size_t n;
	char status[STREAM_NUMBER_MAX], length[STREAM_NUMBER_MAX];
};

struct net_call {
	struct net_core *core;
	struct loop *loop;
	struct streams *streams; /* NULL once the stream or the connection is gone */
	struct place *place;
	struct net_call *prev, *next;
	int32_t id;
	void *state;    /* the handler's; NULL when it has not opened the call */
	bool finished;  /* the handler finished it */
	bool answered;  /* its end is on its way, or cannot be sent any more */
	bool waiting;   /* for news alone; see net_call_set_waiting */
	bool streaming; /* takes any number of messages; see net_call_set_streaming */
	atomic_bool cancelled;
	atomic_bool lost;     /* a message of the answer, for want of memory */
	atomic_size_t unsent; /* bytes of messages that the handler gave and HTTP/2 has not taken */
	struct finish_post end;

	struct net_peer peer;
	char traceparent[NET_TRACEPARENT_LEN + 1];
	char version[VERSION_SIZE];
	uint64_t at_least;
	int64_t deadline_ns;
	int64_t upload_until_ns; /* for the message that is on its way, or the first */
	int64_t heard_ns;        /* when something of the request last came */
	struct event *deadline;

	/* The request. */
	char *path;
	size_t header_bytes, headers;
	bool is_grpc, is_post, bad_timeout, bad_at_least, too_large, begun, half_closed;
	bool is_get, from_page, says_web; /* of a server for a page: see stream_web.c */
	bool is_head, expects_continue;
	enum stream_encoding encoding;
	struct connect_call connect;
	struct grpc_reader reader;
	bool got_message;
	struct backlog_item *backlog, *backlog_last;
	size_t backlog_bytes;
	size_t bytes; /* counted for the call, both ways */
	size_t held;  /* of the reader's room, the backlog and given, counted */
	size_t given; /* bytes of the request that the handler keeps until it finishes the call */
	size_t reserved; /* of the connection's bytes, for the message on its way */
	size_t owed;     /* bytes taken that the stream's window has not got back */

	/* The response. */
	bool headers_sent, trailers_sent;
	struct chunk *out, **out_tail;
	int64_t moved_ns; /* when the client last took some, or there first was some */
	enum grpc_status code;
	const char *last_resort; /* static; NULL for none */
	char *status_message, *details;
	char position[STREAM_NUMBER_MAX]; /* "" for none */
	struct bytes body;                /* what is left of a file, or of an answer of Connect */
};

/* Counts bytes held for a call; false when a cap is reached. */
bool stream_hold(struct net_call *call, size_t bytes);
void stream_release(struct net_call *call, size_t bytes);
/* Until when a message that begins now must have come. */
int64_t stream_upload_limit(const struct net_call *call);
/* Tells the handler once that the client is gone. */
void stream_tell_cancelled(struct net_call *call);
/* Gone when neither the connection nor the handler knows it any more. */
void stream_free_if_over(struct net_call *call);
/* Accepts NULL. */
void stream_wipe_text(char *text);
/* Returns false unless the value is a decimal number up to max. */
bool stream_header_number(struct bytes value, uint64_t max, uint64_t *out);
/* Adds the value of a header that names the request's compression. */
void stream_header_encoding(struct bytes value, enum stream_encoding *encoding);

/* Sets the bytes that an item counts for. stream_count_room must follow. */
void stream_count_item(struct backlog_item *item, size_t bytes);
void stream_free_item(struct backlog_item *item);
/* Follows the memory of what comes; false when a cap is reached. */
bool stream_count_room(struct net_call *call);
/* Lets the client send more of the stream, if it may. */
void stream_open_window(struct net_call *call);
void stream_open_windows(struct streams *streams);
/* The message is whole: others may have its place. */
void stream_give_turn(struct net_call *call);
/* What there is of the request is of no use any more. */
void stream_drop_message(struct net_call *call);
/* The handler has finished the call, and with it what it was given. */
void stream_drop_given(struct net_call *call);
/* The stream ends, and the handler keeps what it was given: the endpoint answers for it. */
void stream_leave_given(struct net_call *call);

void connect_take_header(struct net_call *call, struct bytes name, struct bytes value);
/* Decides whether the call uses Connect, and checks its headers if it does. */
struct connect_fault connect_begin(struct net_call *call);
/* Prepares the reader, once the handler has set its limit. BM_ETOOBIG. */
int connect_expect_body(struct net_call *call) BM_MUST_CHECK;
/* For a call that is answered. The fields point into the head and the call. */
void connect_make_head(struct net_call *call, struct connect_head *head);

/* Takes over a malloc'ed message. After BM_EBUSY or BM_ENOMEM, the caller refuses the call. */
int stream_backlog_add(struct net_call *call, uint8_t *data, size_t len,
		       bool is_compressed) BM_MUST_CHECK;

/* Ends the call with an error, unless it is answered already. */
void stream_refuse(struct net_call *call, enum grpc_status code, const char *message);
/* The same with an HTTP status of its own, for Connect. */
void stream_refuse_as(struct net_call *call, int status, enum grpc_status code,
		      const char *message);
/* The same for an error of grpc.h or gzip.h. */
void stream_refuse_message(struct net_call *call, int error);
/* Sends these headers of HTTP/2, and then call->body. */
void stream_submit_body(struct net_call *call, const nghttp2_nv *nva, size_t n);
/* Copies the next part of call->body, and returns its length. */
size_t stream_take_body(struct net_call *call, uint8_t *to, size_t room);
/* Of a request that is not gRPC's. */
void stream_refuse_http(struct net_call *call, const char *status);
/* Notes what a browser says of a request. */
void stream_take_web_header(struct net_call *call, struct bytes name, struct bytes value);
/* Answers a request for a file. */
void stream_send_file(struct net_call *call);
static inline nghttp2_nv stream_header(const char *name, const char *value)
{
	return (nghttp2_nv){(uint8_t *)(uintptr_t)name, (uint8_t *)(uintptr_t)value, strlen(name),
			    strlen(value), NGHTTP2_NV_FLAG_NONE};
}
static inline bool stream_header_is(struct bytes text, const char *what)
{
	return text.len == strlen(what) && !memcmp(text.data, what, text.len);
}
static inline bool stream_header_is_any_case(struct bytes text, const char *what)
{
	return text.len == strlen(what) && !strncasecmp((const char *)text.data, what, text.len);
}
void stream_drop_output(struct net_call *call);
/*
 * True while answers wait that the client has not taken: a small question may have a
 * large answer, so that who asks and never reads is to be asked for no more.
 */
bool stream_leaves_unread(const struct net_call *call);

#endif
