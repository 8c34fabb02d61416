/*
 * What a service sends to the C client. Even first byte: the rest is fed to the HTTP/2 session as
 * it is. Odd: it is the body of an answer, in pieces whose lengths the bytes say.
 */
#include "base/base64.h"
#include "base/percent.h"
#include "biomatch/v1/matching_service.pb-c.h"
#include "fuzz.h"
#include "net/client/call.h"
#include "net/wire/wire.h"

static nghttp2_session_callbacks *callbacks;

int LLVMFuzzerInitialize(int *argc, char ***argv)
{
	(void)argc;
	(void)argv;
	callbacks = call_callbacks_new();
	REQUIRE(callbacks);
	return 0;
}

/* An answer with status 200 that ends with END_STREAM on the last piece. */
static void feed_body(nghttp2_session *session, struct fuzz_input *in)
{
	/* SETTINGS, then HEADERS of stream 1 with :status 200 of the static table. */
	static const uint8_t head[] = {0, 0, 0, 4, 0, 0, 0, 0, 0, 0, 0, 1, 1, 4, 0, 0, 0, 1, 0x88};

	REQUIRE(nghttp2_session_mem_recv(session, head, sizeof(head)) == (ssize_t)sizeof(head));
	while (in->p < in->end) {
		size_t len = fuzz_byte(in);
		const uint8_t *piece = fuzz_take(in, &len);
		const uint8_t frame[] = {0, 0, (uint8_t)len, 0, in->p == in->end, 0, 0, 0, 1};

		if (nghttp2_session_mem_recv(session, frame, sizeof(frame)) < 0 ||
		    nghttp2_session_mem_recv(session, piece, len) < 0)
			return;
	}
}

/* As the client reads an answer that has ended. */
static void read_answer(struct call *call)
{
	struct wire_told told;
	ProtobufCMessage *reply;
	struct arena arena;
	size_t len = sizeof(call->message);

	arena_init(&arena, 16 << 20);
	(void)!percent_decode(bytes_of_text(call->message), false, call->message, &len);
	REQUIRE(strlen(call->message) < sizeof(call->message));
	if (!base64_decode(bytes_of_text(call->details), "", (uint8_t *)call->details, &len)) {
		REQUIRE(len < sizeof(call->details));
		(void)!wire_unpack_error((struct bytes){(const uint8_t *)call->details, len},
					 &arena, &told);
	}
	REQUIRE(call->reply_got <= call->reply_len && call->reply_len <= UINT32_MAX);
	if (call->reply && !call->error && call->reply_got == call->reply_len)
		(void)!wire_unpack(&biomatch__v1__identify_response__descriptor, &arena,
				   (struct bytes){call->reply, call->reply_len}, &reply);
	arena_deinit(&arena);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	static const nghttp2_nv headers[] = {
		{(uint8_t *)":method", (uint8_t *)"POST", 7, 4, NGHTTP2_NV_FLAG_NONE},
		{(uint8_t *)":scheme", (uint8_t *)"https", 7, 5, NGHTTP2_NV_FLAG_NONE},
		{(uint8_t *)":path", (uint8_t *)"/", 5, 1, NGHTTP2_NV_FLAG_NONE},
		{(uint8_t *)":authority", (uint8_t *)"a", 10, 1, NGHTTP2_NV_FLAG_NONE},
	};
	struct call call = {.http_status = -1, .grpc_status = -1};
	struct fuzz_input in = {data, data + size};
	nghttp2_session *session;
	const uint8_t *out;

	REQUIRE(!nghttp2_session_client_new(&session, callbacks, NULL));
	call.stream = nghttp2_submit_request(session, NULL, headers, 4, NULL, &call);
	REQUIRE(call.stream == 1);
	while (nghttp2_session_mem_send(session, &out) > 0)
		;
	if (fuzz_byte(&in) & 1)
		feed_body(session, &in);
	else if (in.p < in.end)
		(void)nghttp2_session_mem_recv(session, in.p, (size_t)(in.end - in.p));
	read_answer(&call);
	nghttp2_session_del(session);
	call_deinit(&call);
	return 0;
}
