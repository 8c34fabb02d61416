#include "call.h"

#include <assert.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/random.h>

#include "base/clock.h"
#include "base/log.h"
#include "denial_limits.h"
#include "translation.h"

int call_unpack(struct service_call *call)
{
	struct call_request *request = &call->request;
	int error = 0;

	/* One that begins again has its message. */
	if (!request->message && !request->body)
		return call_fail(call, BM_EPROTO, NULL, "the call carried no message");
	if (!request->message && call->client.json_limit)
		error = translation_read_request(call);
	else if (!request->message)
		error = wire_unpack(call->rpc->request, &call->arena,
				    (struct bytes){request->body, request->body_len},
				    &request->message);
	if (!error && call->rpc->state_size) {
		call->state = call_alloc(call, call->rpc->state_size);
		error = call->state ? 0 : BM_ENOMEM;
	}
	/* A write's is hashed, to know a repetition. */
	if (request->body && (error || !call->rpc->apply)) {
		bytes_discard(request->body, request->body_len);
		request->body = NULL;
	}
	return error;
}

int call_submit(struct service_call *call, struct batch_pool *pool)
{
	call->item.deadline_ns = call->client.deadline_ns;
	return batch_pool_submit(pool, &call->item);
}

int call_fail(struct service_call *call, int code, const char *field, const char *detail)
{
	call->error = (struct wire_error){.code = code, .field = field, .detail = detail};
	return code;
}

int call_failf(struct service_call *call, int code, const char *field, const char *format, ...)
{
	char text[256];
	va_list args;
	int len;

	va_start(args, format);
	len = vsnprintf(text, sizeof(text), format, args);
	va_end(args);
	if (len < 0)
		len = 0;
	if ((size_t)len >= sizeof(text))
		len = sizeof(text) - 1;
	return call_fail(call, code, field, arena_strndup(&call->arena, text, (size_t)len));
}

int call_fail_case(struct service_call *call, int code, const char *case_id)
{
	call_failf(call, code, NULL, "case %s", case_id);
	call->error.case_id = case_id;
	return code;
}

int call_fail_refused(struct service_call *call, int code, const char *case_id)
{
	call_failf(call, code, NULL, "refused in case %s", case_id);
	call->error.case_id = case_id;
	return code;
}

int call_fail_policy(struct service_call *call, int code, const char *field, char *message)
{
	policy_shorten_faults(message, WIRE_MESSAGE_MAX - strlen(bm_error_text(code)) -
					       strlen(field ?: "") - strlen(": : "));
	return call_fail(call, code, field, arena_strndup(&call->arena, message, strlen(message)));
}

void *call_alloc(struct service_call *call, size_t size)
{
	return arena_alloc(&call->arena, size);
}

void *call_message(struct service_call *call, const ProtobufCMessageDescriptor *type)
{
	void *message = call_alloc(call, type->sizeof_message);

	if (message)
		protobuf_c_message_init(type, message);
	return message;
}

int call_seal(struct service_call *call, const char *context, const ProtobufCMessage *message,
	      ProtobufCBinaryData *out)
{
	uint8_t *packed;
	size_t len;
	int error = wire_pack(message, &packed, &len);

	if (error)
		return error;
	out->len = len + KEYS_SEAL_OVERHEAD;
	out->data = call_alloc(call, out->len);
	error = out->data
			? keys_seal(call->service->options.keys, KEYS_ITEM, bytes_of_text(context),
				    (struct bytes){packed, len}, out->data)
			: BM_ENOMEM;
	bytes_discard(packed, len);
	return error;
}

int call_unseal(struct service_call *call, const char *context, ProtobufCBinaryData from,
		const ProtobufCMessageDescriptor *type, ProtobufCMessage **out)
{
	uint8_t *packed;
	int error;

	if (from.len <= KEYS_SEAL_OVERHEAD)
		return BM_ETEMPLATE;
	packed = call_alloc(call, from.len - KEYS_SEAL_OVERHEAD);
	error = packed ? keys_unseal(call->service->options.keys, KEYS_ITEM, bytes_of_text(context),
				     (struct bytes){from.data, from.len}, packed)
		       : BM_ENOMEM;
	return error ? error
		     : wire_unpack(type, &call->arena,
				   (struct bytes){packed, from.len - KEYS_SEAL_OVERHEAD}, out);
}

void *call_field(const ProtobufCMessage *message, const char *field)
{
	const ProtobufCFieldDescriptor *found =
		protobuf_c_message_descriptor_get_field_by_name(message->descriptor, field);

	return found ? (void *)((uintptr_t)message + found->offset) : NULL;
}

const char *call_text(const struct service_call *call, const char *field)
{
	char *const *text = call_field(call->request.message, field);

	return text ? *text : NULL;
}

int call_check_text(struct service_call *call, const char *field, const char *text, size_t min,
		    size_t max)
{
	size_t len = strlen(text);

	if (min && !len)
		return call_fail(call, BM_EMISSING, field, NULL);
	if (len > max)
		return call_failf(call, BM_EINVAL, field, "%s is longer than %zu bytes", field,
				  max);
	return 0;
}

int call_check_request_id(struct service_call *call, const char *request_id)
{
	struct bytes parts[2] = {
		{(const uint8_t *)call->client.uri, strlen(call->client.uri)},
		{(const uint8_t *)request_id, strlen(request_id)},
	};
	int error = call_check_text(call, "request_id", request_id, 0, 64);
	uint8_t drawn[16];

	if (error)
		return error;
	/* The writer needs an id, too: with it, a node finds out whether the shared log has a
	 * write. */
	if (!*request_id) {
		if (getrandom(drawn, sizeof(drawn), 0) != (ssize_t)sizeof(drawn))
			return BM_EIO;
		parts[1] = (struct bytes){drawn, sizeof(drawn)};
	}
	error = keys_pseudonym(call->service->options.keys, KEYS_REQUEST, parts, 2,
			       call->job.id.request);
	call->job.has_request = !error;
	return error;
}

/* A standby's refusal names the daemon to ask instead. */
static int call_refer(struct service_call *call, int error)
{
	const char *leader = call->service->options.leader.target;

	if (!error || !leader || error == BM_EUNSETTLED)
		return error;
	return call_failf(call, error, NULL, "the leader is %s", leader);
}

int call_may_read(struct service_call *call)
{
	return call_refer(call, writer_may_read(call->service->options.writer));
}

int call_may_change(struct service_call *call)
{
	return call_refer(call, writer_may_change(call->service->options.writer));
}

int call_deny(struct service_call *call, int error)
{
	call->denied = error;
	call->counted = !denial_limits_deny(call->service->denial_limits, call->client.uri, error);
	if (!call->counted)
		log_notice("call_denied", "method=%s reason=%s peer=%s purpose=%s", call->rpc->path,
			   bm_error_reason(error), call->client.uri, call->request.purpose);
	return call_fail(call, error, error == BM_EPURPOSE ? "purpose" : NULL, NULL);
}

bool call_given_up(struct service_call *call)
{
	return call->client.sink.cancelled(call->client.sink.ctx);
}

bool call_should_stop(void *ctx)
{
	struct service_call *call = ctx;

	return call_given_up(call) || clock_monotonic_ns() >= call->client.deadline_ns;
}

void call_wipe(uint8_t **data, size_t len)
{
	bytes_discard(*data, len);
	*data = NULL;
}

void call_unref(struct service_call *call)
{
	if (atomic_fetch_sub(&call->owners, 1) == 1) {
		free(call->client.uri);
		free(call->client.person);
		free(call->client.title);
		free(call->client.serial);
		free(call->client.staff_id);
		free(call->client.traceparent);
		free(call);
	}
}

void call_release(struct service_call *call)
{
	struct service *service = call->service;

	call_wipe(&call->request.body, call->request.body_len);
	call_wipe(&call->reply, call->reply_len);
	arena_deinit(&call->arena);
	policy_unref(call->policy);
	call->policy = NULL;
	call_unref(call);
	pthread_mutex_lock(&service->lock);
	if (--service->open == 0)
		pthread_cond_broadcast(&service->idle);
	pthread_mutex_unlock(&service->lock);
}
