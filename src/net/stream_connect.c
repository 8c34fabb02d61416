/*
 * The headers of a unary call of the Connect protocol (connectrpc.com/docs/protocol).
 *
 * A browser shows its client certificate on behalf of any page. A port without a page therefore
 * refuses every request that a browser has marked. An older browser must ask before it sends these
 * content types to another origin, and never gets the permission. stream_web.c has the rule of a
 * port with a page.
 */
#include <stdio.h>
#include <strings.h>

#include "base/clock.h"
#include "base/unicode.h"
#include "stream_call.h"

#define CONNECT_JSON        "application/json"
#define CONNECT_PROTO       "application/proto"
#define CONNECT_TIMEOUT_MAX UINT64_C(9999999999)

static bool connect_is_type(struct bytes value, const char *type)
{
	const size_t len = strlen(type);

	return value.len >= len && !strncasecmp((const char *)value.data, type, len) &&
	       (value.len == len || value.data[len] == ';' || value.data[len] == ' ');
}

void connect_take_header(struct net_call *call, struct bytes name, struct bytes value)
{
	struct connect_call *connect = &call->connect;

	if (stream_header_is(name, "content-type")) {
		connect->is_json = connect_is_type(value, CONNECT_JSON);
		connect->is_proto = connect_is_type(value, CONNECT_PROTO);
		connect->charset = unicode_find_charset(value);
	} else if (stream_header_is(name, "content-length")) {
		connect->has_length = stream_header_number(value, UINT64_MAX, &connect->length);
	} else if (stream_header_is(name, "content-encoding")) {
		stream_header_encoding(value, &connect->encoding);
	} else if (stream_header_is(name, "connect-timeout-ms")) {
		connect->has_timeout =
			stream_header_number(value, CONNECT_TIMEOUT_MAX, &connect->timeout_ms);
		if (!connect->has_timeout)
			connect->bad_header =
				"Connect-Timeout-Ms must be a number of at most 10 digits";
	} else if (stream_header_is(name, "connect-protocol-version")) {
		if (!stream_header_is(value, "1"))
			connect->bad_header = "Connect-Protocol-Version must be 1";
	} else if (stream_header_is(name, "origin") || stream_header_is(name, "sec-fetch-site")) {
		connect->is_from_browser = true;
	}
}

static struct connect_fault connect_find_fault(const struct net_call *call)
{
	const struct connect_call *connect = &call->connect;
	const bool web = call->core->options.web;

	if (!call->core->options.json && !web)
		return (struct connect_fault){
			415, GRPC_UNIMPLEMENTED,
			"this service accepts only gRPC; its operator can set server.json: true"};
	if (call->too_large)
		return (struct connect_fault){431, GRPC_RESOURCE_EXHAUSTED,
					      "the headers are too large"};
	if (connect->is_from_browser && !web)
		return (struct connect_fault){
			403, GRPC_PERMISSION_DENIED,
			"web pages may not call this port; send no Origin or Sec-Fetch-Site"};
	if (!call->is_post || !call->path)
		return (struct connect_fault){405, GRPC_UNIMPLEMENTED,
					      "a call is a POST to /biomatch.v1.SERVICE/METHOD"};
	if (!connect->is_json && !connect->is_proto)
		return (struct connect_fault){415, GRPC_UNIMPLEMENTED,
					      "send Content-Type: " CONNECT_JSON
					      "; streams need gRPC over HTTP/2"};
	return (struct connect_fault){400, GRPC_INVALID_ARGUMENT, connect->bad_header};
}

struct connect_fault connect_begin(struct net_call *call)
{
	const struct net_options *options = &call->core->options;
	struct connect_call *connect = &call->connect;

	if (options->web)
		connect->is_used = call->is_post && connect->is_json;
	else
		connect->is_used |= !call->is_grpc && (options->json || connect->is_json);
	if (!connect->is_used)
		return (struct connect_fault){0};
	call->encoding = connect->encoding;
	if (connect->has_timeout)
		call->deadline_ns =
			clock_monotonic_ns() + (int64_t)connect->timeout_ms * CLOCK_NS_PER_MS;
	return connect_find_fault(call);
}

int connect_expect_body(struct net_call *call)
{
	const size_t most = call->core->options.max_connection_bytes;
	struct grpc_reader *reader = &call->reader;

	if (call->connect.is_json)
		reader->max_message += reader->max_message / 3;
	if (reader->max_message > most)
		reader->max_message = most;
	return grpc_reader_expect(reader, call->connect.has_length ? &call->connect.length : NULL);
}

static int connect_http_status(enum grpc_status code)
{
	switch (code) {
	case GRPC_OK:
		return 200;
	case GRPC_INVALID_ARGUMENT:
	case GRPC_FAILED_PRECONDITION:
	case GRPC_OUT_OF_RANGE:
		return 400;
	case GRPC_UNAUTHENTICATED:
		return 401;
	case GRPC_PERMISSION_DENIED:
		return 403;
	case GRPC_NOT_FOUND:
		return 404;
	case GRPC_ALREADY_EXISTS:
	case GRPC_ABORTED:
		return 409;
	case GRPC_RESOURCE_EXHAUSTED:
		return 429;
	case GRPC_CANCELLED:
		return 499;
	case GRPC_UNIMPLEMENTED:
		return 501;
	case GRPC_UNAVAILABLE:
		return 503;
	case GRPC_DEADLINE_EXCEEDED:
		return 504;
	default:
		return 500;
	}
}

static void connect_add(struct connect_head *head, const char *name, const char *value)
{
	head->fields[head->n++] = stream_header(name, value);
}

void connect_make_head(struct net_call *call, struct connect_head *head)
{
	struct connect_call *connect = &call->connect;

	if (!connect->status)
		connect->status = connect_http_status(call->code);
	snprintf(head->status, sizeof(head->status), "%d", connect->status);
	snprintf(head->length, sizeof(head->length), "%zu", call->body.len);
	head->n = 0;
	connect_add(head, ":status", head->status);
	connect_add(head, "content-type",
		    connect->is_proto && !call->code ? CONNECT_PROTO : CONNECT_JSON);
	connect_add(head, "content-length", head->length);
	connect_add(head, "cache-control", "no-store");
	connect_add(head, "x-content-type-options", "nosniff");
	if (connect->status == 405)
		connect_add(head, "allow", "POST");
	if (call->encoding != STREAM_IDENTITY)
		connect_add(head, "accept-encoding", STREAM_ENCODINGS);
	if (*call->position)
		connect_add(head, "trailer-biomatch-position", call->position);
	if (call->last_resort)
		connect_add(head, "trailer-biomatch-last-resort", call->last_resort);
	if (call->is_head)
		call->body.len = 0;
}

bool net_call_is_unary(const struct net_call *call)
{
	return call->connect.is_used;
}

const char *net_call_charset(const struct net_call *call)
{
	return call->connect.charset;
}

bool net_call_is_json(const struct net_call *call)
{
	return call->connect.is_used && call->connect.is_json;
}
