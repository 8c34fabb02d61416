/*
 * The C client: gRPC calls to a biomatchd over TLS 1.3 with a client
 * certificate. A client has one connection. It connects at the first call, and
 * again when the connection is lost. What it has seen of one node it waits for at the next
 * (biomatch-at-least). After a failure the next call pauses before it connects: 50 ms at first,
 * doubled up to 1 s, plus random jitter, and never more than half of the call's time.
 *
 * A gate or kiosk uses struct biomatch_service, at the end of this file. It adds several
 * addresses, repeats and request ids.
 *
 * Thread: one at a time. The process must ignore SIGPIPE.
 * Errors: BM_EINVAL (options), BM_ETLS, BM_ETOKEN, BM_ENET, BM_EDEADLINE, BM_EPROTO,
 * BM_ETOOBIG (the reply), BM_ENOMEM; if the service answers with a gRPC error
 * status, the call succeeds and status->code has it.
 * Owns: the reply and the status belong to the arena given.
 *
 * The first call, whether the service is there:
 *
 *	#include <stdio.h>
 *	#include "biomatch/client.h"
 *	#include "grpc/health/v1/health.pb-c.h"
 *
 *	int main(void)
 *	{
 *		struct biomatch_options options = {"localhost:8443", "lane.pem", "lane.key",
 *						   "ca.pem", NULL, 5000};
 *		Grpc__Health__V1__HealthCheckRequest request =
 *			GRPC__HEALTH__V1__HEALTH_CHECK_REQUEST__INIT;
 *		struct biomatch_client *client;
 *		struct biomatch_status status;
 *		struct arena arena = {0};
 *		ProtobufCMessage *reply;
 *		char message[BIOMATCH_MESSAGE_MAX];
 *
 *		if (biomatch_client_open(&options, &client, message))
 *			return puts(message), 1;
 *		if (biomatch_client_call(client, "/grpc.health.v1.Health/Check", &request.base,
 *					 &grpc__health__v1__health_check_response__descriptor,
 *					 5000, &arena, &reply, &status))
 *			return puts(biomatch_client_error(client)), 1;
 *		puts(reply ? "the service answers" : status.message);
 *		arena_deinit(&arena);
 *		biomatch_client_close(client);
 *	}
 */
#ifndef BIOMATCH_CLIENT_H
#define BIOMATCH_CLIENT_H

#include <protobuf-c/protobuf-c.h>
#include <stdbool.h>
#include <stdint.h>

#include "biomatch/abi.h"
#include "biomatch/arena.h"
#include "biomatch/error.h"

/*
 * The library has this under the name that these headers give it. So an object that was compiled
 * with those of another version, and would misread answers, does not link.
 */
extern const char BIOMATCH_ABI;
static const char *const biomatch_abi __attribute__((used)) = &BIOMATCH_ABI;

#define BIOMATCH_MESSAGE_MAX 256

struct biomatch_client;

struct biomatch_options {
	const char *target;                         /* "host:port" or "[address]:port" */
	const char *certificate, *private_key, *ca; /* PEM files */
	const char *server_name; /* name in the server's certificate; NULL for target's host */
	uint32_t connect_ms;     /* time allowed to connect and shake hands */
};

/* How a call ended. */
struct biomatch_status {
	enum grpc_status code;
	const char *message; /* text for people; "" for OK */
	const char *reason;  /* ErrorInfo reason; "" without one */
	const char *field;   /* field at fault; "" if none is named */
	uint32_t retry_ms;   /* how long to wait before a retry; 0 for no wait */
};

/*
 * Reads the PEM files; the options need not outlive the call. On failure message
 * says what is wrong. Nothing is sent yet.
 */
int biomatch_client_open(const struct biomatch_options *options, struct biomatch_client **out,
			 char message[BIOMATCH_MESSAGE_MAX]) BM_MUST_CHECK;
void biomatch_client_close(struct biomatch_client *client);
/* Whatever waits from here on ends once this descriptor can be read: BM_ECANCELLED. */
void biomatch_client_set_wake(struct biomatch_client *client, int fd);
/* The next call waits until the service has this change, as after an answer that showed it. */
void biomatch_client_set_position(struct biomatch_client *client, uint64_t position);
/* What went wrong at the last call that failed, for people. */
const char *biomatch_client_error(const struct biomatch_client *client);

/*
 * One unary call: packs the request, waits at most timeout_ms (above 0), unpacks
 * the reply. *reply is set if status->code is GRPC_OK, otherwise NULL. If the service
 * says that it never began the call, the call is sent once more. After BM_ENET and
 * BM_EDEADLINE the service may have done the work: repeat writes under the same
 * request_id.
 */
int biomatch_client_call(struct biomatch_client *client, const char *path,
			 const ProtobufCMessage *request,
			 const ProtobufCMessageDescriptor *reply_type, uint32_t timeout_ms,
			 struct arena *arena, ProtobufCMessage **reply,
			 struct biomatch_status *status) BM_MUST_CHECK;

/* How a stream is received. */
struct biomatch_stream {
	/* Every message of the answer; it lives until the next. Anything but 0 ends the call. */
	int (*take)(void *ctx, const ProtobufCMessage *message);
	void *ctx;
	uint32_t idle_ms; /* without a message for this long, the service counts as lost */
	int wake_fd;      /* ends the call once it can be read; -1 for none */
	/*
	 * For a method that takes a stream of requests: the next one behind the first, packed
	 * before anything else is called, or NULL where there is none at the moment; *end says that
	 * none will come. Asked again after every message. NULL for a method that takes one
	 * request.
	 */
	int (*give)(void *ctx, const ProtobufCMessage **next, bool *end);
};

/*
 * For requests that come at their own pace, such as a camera's frames. From here on, a stream's
 * give is also asked whenever this descriptor can be read, and has to drain it; -1 for none. The
 * source may then pause: idle_ms counts only while a request is unanswered, and after the last.
 */
void biomatch_client_set_ready(struct biomatch_client *client, int fd);

/*
 * One call that is answered with any number of messages, without a deadline. BM_ECANCELLED
 * when it was woken; else as biomatch_client_call, or what take returned.
 */
int biomatch_client_stream(struct biomatch_client *client, const char *path,
			   const ProtobufCMessage *request,
			   const ProtobufCMessageDescriptor *message_type,
			   const struct biomatch_stream *stream, struct arena *arena,
			   struct biomatch_status *status) BM_MUST_CHECK;

/*
 * The service at one or more addresses, as clients/conformance/README.md describes it. Calls go to
 * the first address whose health says that it serves. A request whose request_id is empty is sent
 * with a random one, unless it is a dry run; the caller's message stays unchanged. Renewed
 * certificates are used from the next call on; while the service refuses one, the last that worked
 * stays in use. Replies may have 256 MiB.
 *
 * Every failure is reported in the status. A connection that fails is GRPC_UNAVAILABLE, and a
 * timeout is GRPC_DEADLINE_EXCEEDED, both without a reason.
 */
struct biomatch_service;

#define BIOMATCH_ADDRESSES_MAX 16

/* 0 selects the default. */
struct biomatch_times {
	uint32_t one_try_ms;      /* the deadline of one try: 5 s */
	uint32_t all_tries_ms;    /* the time for a call with its repeats: 15 s */
	uint32_t return_after_ms; /* until earlier addresses are asked again: 10 s */
};

/*
 * As biomatch_client_open, but options->target lists addresses with commas, the nearest first, and
 * a connect_ms of 0 means one_try_ms. times may be NULL.
 */
int biomatch_service_open(const struct biomatch_options *options,
			  const struct biomatch_times *times, struct biomatch_service **out,
			  char message[BIOMATCH_MESSAGE_MAX]) BM_MUST_CHECK;
void biomatch_service_close(struct biomatch_service *service);
/* As biomatch_client_set_ready. */
void biomatch_service_set_ready(struct biomatch_service *service, int fd);

/* Returns true if the same request may succeed a moment later, or at another address. */
bool biomatch_status_is_retryable(const struct biomatch_status *status);

/*
 * Makes a unary call, and repeats it after retryable failures, with growing pauses, for at most
 * all_tries_ms. Returns the reply, or NULL with the last failure in status.
 */
ProtobufCMessage *biomatch_service_call(struct biomatch_service *service, const char *path,
					const ProtobufCMessage *request,
					const ProtobufCMessageDescriptor *reply_type,
					struct arena *arena,
					struct biomatch_status *status) BM_MUST_CHECK;

struct Biomatch__V1__AwaitCaseResponse; /* biomatch/v1/case_service.pb-c.h */

/*
 * Waits until a case of this endpoint has ended, also through restarts and fail-overs. purpose is
 * that of the call that returned case_id. Follow the step in the reply's next. Returns NULL
 * after a failure that is not retryable, or with GRPC_DEADLINE_EXCEEDED after timeout_ms. The reply
 * and the texts of status belong to the service, and last until its next wait.
 *
 * A write is followed through further cases. It is stored only if write->state is APPLIED.
 */
const struct Biomatch__V1__AwaitCaseResponse *
biomatch_service_await_verdict(struct biomatch_service *service, const char *purpose,
			       const char *case_id, uint32_t timeout_ms,
			       struct biomatch_status *status) BM_MUST_CHECK;

/*
 * Runs a stream, which is never repeated. An idle_ms of 0 means all_tries_ms. For BulkEnrol, give
 * is asked only while the service's window has room. take and give must not use this service.
 * Returns the error of take or give, which cancels the stream, or else 0. status is always set.
 */
int biomatch_service_stream(struct biomatch_service *service, const char *path,
			    const ProtobufCMessage *request,
			    const ProtobufCMessageDescriptor *message_type,
			    const struct biomatch_stream *stream, struct arena *arena,
			    struct biomatch_status *status) BM_MUST_CHECK;

#endif
