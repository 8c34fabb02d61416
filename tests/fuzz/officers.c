/*
 * A browser at the officers' port: files of the page, and calls as gRPC-Web or in JSON. Its side is
 * nghttp2's client, so that every answer is one that a browser can read; `connection` has the
 * frames that no client sends. No call may reach the handler but from the page, every request has
 * to get an end, and every answer that is complete has to say so.
 */
#include "played.h"

#define OPS_MAX      100
#define REQUESTS_MAX 64
#define BODY_MAX     4096
#define TURNS_MAX    1000
/* More than an input can ask for: an answer that a limit cuts off may have no trailers. */
#define MOST_BYTES ((size_t)64 << 20)

static uint8_t page[30000];
static const struct net_file files[] = {
	{"/", "text/html", {page, sizeof(page)}},
	{"/purpose", "text/plain", {(const uint8_t *)"desk", 4}},
	{"/empty", "text/plain", {page, 0}},
};
static const struct net_web web = {files, sizeof(files) / sizeof(files[0])};

/* What the browser asked, and what it was answered. */
static struct request {
	int32_t id;
	const char *method;
	char path[256];
	bool from_page, says_web, may_be_json;
	uint8_t body[BODY_MAX];
	size_t len, at;
	bool ends;
	unsigned status;
	bool has_policy, is_json;
	uint8_t *answer;
	size_t answered;
	bool over;
} requests[REQUESTS_MAX];
static size_t n_requests;

static nghttp2_session *browser;
static nghttp2_session_callbacks *callbacks;

static struct request *find(int32_t id)
{
	for (size_t i = 0; i < n_requests; i++) {
		if (requests[i].id == id)
			return &requests[i];
	}
	REQUIRE(!"a request that nobody made");
	return NULL;
}

static int open_from_page(void *ctx, struct net_call *call, const char *path, size_t *max_message,
			  void **state)
{
	const struct request *request = find(call->id);

	REQUIRE(!strcmp(request->method, "POST") && request->from_page && request->says_web);
	return handler_open(ctx, call, path, max_message, state);
}

/* Without the question behind it. */
static const struct net_file *file_of(const struct request *request)
{
	const size_t len = strcspn(request->path, "?");

	for (size_t i = 0; i < web.n_files; i++) {
		if (strlen(files[i].path) == len && !strncmp(files[i].path, request->path, len))
			return &files[i];
	}
	return NULL;
}

/* Lines of printable text, first the status. */
static void check_trailers(struct bytes text)
{
	static const char first[] = "grpc-status:";

	REQUIRE(text.len > strlen(first) && !memcmp(text.data, first, strlen(first)));
	REQUIRE(text.data[strlen(first)] >= '0' && text.data[strlen(first)] <= '9');
	for (size_t i = 0; i < text.len; i++) {
		if (text.data[i] == '\r')
			REQUIRE(++i < text.len && text.data[i] == '\n');
		else
			REQUIRE(text.data[i] >= ' ' && text.data[i] <= '~');
	}
	REQUIRE(text.data[text.len - 1] == '\n');
}

/* Whole messages, then the trailers. */
static void check_call(const struct request *request)
{
	struct bytes left = {request->answer, request->answered}, message = {0};
	uint8_t flag = 0;

	while (left.len) {
		REQUIRE(!flag && left.len >= GRPC_PREFIX);
		flag = left.data[0];
		message = (struct bytes){left.data + GRPC_PREFIX, bytes_get_be32(left.data + 1)};
		REQUIRE(message.len <= left.len - GRPC_PREFIX);
		left.data += GRPC_PREFIX + message.len;
		left.len -= GRPC_PREFIX + message.len;
	}
	REQUIRE(flag == GRPC_WEB_TRAILERS);
	check_trailers(message);
}

static void check_answer(const struct request *request)
{
	const struct net_file *file = file_of(request);

	if (request->is_json) {
		REQUIRE(request->from_page && request->says_web);
		REQUIRE(request->status == 200 || (request->answered && *request->answer == '{'));
	} else if (request->status != 200) {
		REQUIRE(request->status >= 400 && !request->answered);
	} else if (!strcmp(request->method, "GET")) {
		REQUIRE(file && request->has_policy && request->answered == file->content.len);
		REQUIRE(!request->answered ||
			!memcmp(request->answer, file->content.data, request->answered));
	} else {
		REQUIRE(request->from_page && request->says_web);
		check_call(request);
	}
}

static int on_header(nghttp2_session *session, const nghttp2_frame *frame, const uint8_t *name,
		     size_t name_len, const uint8_t *value, size_t len, uint8_t flags, void *ctx)
{
	struct request *request = find(frame->hd.stream_id);

	(void)session;
	(void)name_len;
	(void)len;
	(void)flags;
	(void)ctx;
	if (!strcmp((const char *)name, ":status"))
		request->status = (unsigned)atoi((const char *)value);
	request->has_policy |= !strcmp((const char *)name, "content-security-policy");
	request->is_json |= !strcmp((const char *)value, "application/json");
	return 0;
}

static int on_data(nghttp2_session *session, uint8_t flags, int32_t stream, const uint8_t *data,
		   size_t len, void *ctx)
{
	struct request *request = find(stream);

	(void)session;
	(void)flags;
	(void)ctx;
	request->answer = realloc(request->answer, request->answered + len);
	REQUIRE(request->answer);
	memcpy(request->answer + request->answered, data, len);
	request->answered += len;
	return 0;
}

static int on_frame(nghttp2_session *session, const nghttp2_frame *frame, void *ctx)
{
	(void)session;
	(void)ctx;
	if ((frame->hd.type == NGHTTP2_HEADERS || frame->hd.type == NGHTTP2_DATA) &&
	    frame->hd.flags & NGHTTP2_FLAG_END_STREAM)
		check_answer(find(frame->hd.stream_id));
	return 0;
}

static int on_invalid_frame(nghttp2_session *session, const nghttp2_frame *frame, int error,
			    void *ctx)
{
	(void)session;
	(void)frame;
	(void)ctx;
	fprintf(stderr, "%s\n", nghttp2_strerror(error));
	REQUIRE(!"an answer that is none");
	return 0;
}

static int on_close(nghttp2_session *session, int32_t stream, uint32_t code, void *ctx)
{
	(void)session;
	(void)code;
	(void)ctx;
	find(stream)->over = true;
	return 0;
}

static void hear(const uint8_t *data, size_t len)
{
	REQUIRE(nghttp2_session_mem_recv(browser, data, len) == (ssize_t)len);
}

int LLVMFuzzerInitialize(int *argc, char ***argv)
{
	(void)argc;
	(void)argv;
	for (size_t i = 0; i < sizeof(page); i++)
		page[i] = (uint8_t)(i * 31 >> 3);
	played_open(MOST_BYTES, &web, open_from_page);
	peer.hears = hear;
	REQUIRE(!nghttp2_session_callbacks_new(&callbacks));
	nghttp2_session_callbacks_set_on_header_callback(callbacks, on_header);
	nghttp2_session_callbacks_set_on_data_chunk_recv_callback(callbacks, on_data);
	nghttp2_session_callbacks_set_on_frame_recv_callback(callbacks, on_frame);
	nghttp2_session_callbacks_set_on_stream_close_callback(callbacks, on_close);
	nghttp2_session_callbacks_set_on_invalid_frame_recv_callback(callbacks, on_invalid_frame);
	return 0;
}

/* Both sides have their turn. */
static void exchange(void)
{
	const uint8_t *data;
	ssize_t n;

	if (peer.at == peer.len)
		peer.at = peer.len = 0;
	while ((n = nghttp2_session_mem_send(browser, &data)) > 0)
		put(data, (size_t)n);
	REQUIRE(!n);
	turn();
}

static ssize_t read_body(nghttp2_session *session, int32_t stream, uint8_t *to, size_t room,
			 uint32_t *flags, nghttp2_data_source *source, void *ctx)
{
	struct request *request = source->ptr;
	size_t n = request->len - request->at;

	(void)session;
	(void)stream;
	(void)ctx;
	n = n < room ? n : room;
	memcpy(to, request->body + request->at, n);
	request->at += n;
	if (request->at == request->len && request->ends)
		*flags |= NGHTTP2_DATA_FLAG_EOF;
	else if (!n)
		return NGHTTP2_ERR_DEFERRED;
	return (ssize_t)n;
}

/* A path of the page, of a call, or whatever. */
static void pick_path(struct fuzz_input *in, char out[256])
{
	static const char *const paths[] = {"/e", "/k", "/s", "/x", "/", "/purpose", "/empty"};
	const size_t n = sizeof(paths) / sizeof(paths[0]);
	size_t len = fuzz_byte(in);
	const uint8_t *text;

	if (len < n) {
		strcpy(out, paths[len]);
		return;
	}
	text = fuzz_take(in, &len);
	snprintf(out, 256, "/%.*s", (int)len, (const char *)text);
}

static void ask(struct fuzz_input *in)
{
	static const char *const methods[] = {"POST", "GET", "OPTIONS", "HEAD"};
	static const char *const names[] = {"sec-fetch-site",    "x-grpc-web", "content-type",
					    "grpc-timeout",      "te",         "grpc-encoding",
					    "biomatch-at-least", "traceparent"};
	struct request *request = &requests[n_requests];
	nghttp2_data_provider body = {.source = {.ptr = request}, .read_callback = read_body};
	uint8_t how = fuzz_byte(in), more = fuzz_byte(in);
	const char *type = how & 64 ? "application/json" : "application/grpc-web+proto";
	char value[32] = "";
	size_t n = 0, len = more >> 3;
	const uint8_t *text;
	nghttp2_nv nva[8];

	if (n_requests == REQUESTS_MAX)
		return;
	*request = (struct request){.method = methods[how & 3], .ends = how & 4};
	pick_path(in, request->path);
	text = fuzz_take(in, &len);
	memcpy(value, text, len);
	request->may_be_json = how & 64 || strcasestr(value, "json");
	request->from_page = !(how & 8) || !strcmp(value, "same-origin");
	request->says_web = !(how & 16) || !strcmp(value, "1");
	nva[n++] = stream_header(":method", request->method);
	nva[n++] = stream_header(":scheme", "https");
	nva[n++] = stream_header(":path", request->path);
	nva[n++] = stream_header(":authority", "a");
	nva[n++] = stream_header("content-type", how & 32 ? "text/plain" : type);
	nva[n++] = stream_header("sec-fetch-site", how & 8 ? "cross-site" : "same-origin");
	if (!(how & 16))
		nva[n++] = stream_header(how & 64 ? "connect-protocol-version" : "x-grpc-web", "1");
	if (*value)
		nva[n++] = stream_header(names[more & 7], value);
	request->id = nghttp2_submit_request(browser, NULL, nva, n, &body, NULL);
	/* None is taken once the server has said goodbye. */
	n_requests += request->id > 0;
}

static struct request *pick(struct fuzz_input *in)
{
	const uint8_t back = fuzz_byte(in);

	return n_requests ? &requests[n_requests - 1 - back % n_requests] : NULL;
}

/* More of a body: a message, some of one, or what is none. */
static void say(struct fuzz_input *in)
{
	struct request *request = pick(in);
	const uint8_t how = fuzz_byte(in);
	const size_t len = fuzz_byte(in), sent = GRPC_PREFIX + (how & 2 ? len / 2 : len);

	if (!request || sent > BODY_MAX - request->len || request->ends)
		return;
	request->body[request->len] = how & 0xc0;
	bytes_put_be32(request->body + request->len + 1, (uint32_t)len);
	request->len += sent;
	request->ends = how & 1;
	(void)nghttp2_session_resume_data(browser, request->id);
}

static void step(struct fuzz_input *in)
{
	const unsigned op = fuzz_byte(in) % 10;
	struct request *request;

	switch (op) {
	case 0:
	case 1:
		ask(in);
		break;
	case 2:
		say(in);
		break;
	case 3:
		request = pick(in);
		if (request)
			nghttp2_submit_rst_stream(browser, 0, request->id, NGHTTP2_CANCEL);
		break;
	default:
		happen(in, op - 4);
	}
	exchange();
}

static bool is_waiting(void)
{
	for (size_t i = 0; i < n_requests; i++) {
		if (!requests[i].over)
			return core.connections;
	}
	return false;
}

/* The server does not cut off an upload in JSON before its time is up. */
static void end_uploads(void)
{
	for (size_t i = 0; i < n_requests; i++) {
		requests[i].ends |= requests[i].may_be_json;
		(void)nghttp2_session_resume_data(browser, requests[i].id);
	}
}

/* Once the handler finishes its calls, every request gets its end. */
static void settle(void)
{
	peer.takes = SIZE_MAX;
	peer.chunk = SENT_MAX;
	end_uploads();
	for (unsigned turns = 0; is_waiting(); turns++) {
		REQUIRE(turns < TURNS_MAX);
		for (struct held *held = calls; held < calls + CALLS_MAX; held++)
			finish(held, GRPC_INTERNAL, NULL, 0);
		exchange();
	}
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct fuzz_input in = {data, data + size};

	REQUIRE(!nghttp2_session_client_new(&browser, callbacks, NULL));
	REQUIRE(!nghttp2_submit_settings(browser, NGHTTP2_FLAG_NONE, NULL, 0));
	n_requests = 0;
	begin();
	exchange();
	for (unsigned i = 0; in.p < in.end && i < OPS_MAX; i++)
		step(&in);
	settle();
	end();
	nghttp2_session_del(browser);
	for (size_t i = 0; i < n_requests; i++)
		free(requests[i].answer);
	return 0;
}
