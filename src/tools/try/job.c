/* One request of the page, and its answer. */
#include <string.h>

#include "base/file.h"
#include "net/wire/wire.h"
#include "relay.h"

#define JOB_FAILED 422

static void job_free(struct job *job)
{
	if (job->body)
		evbuffer_free(job->body);
	if (job->answer)
		evbuffer_free(job->answer);
	arena_deinit(&job->arena);
	free(job);
}

struct job *job_new(struct evhttp_request *http, const char *path)
{
	struct job *job = malloc(sizeof(*job));

	if (!job)
		return NULL;
	*job = (struct job){.http = http, .body = evbuffer_new(), .answer = evbuffer_new()};
	snprintf(job->path, sizeof(job->path), "%s", path);
	if (job->body && job->answer &&
	    !evbuffer_add_buffer(job->body, evhttp_request_get_input_buffer(http)))
		return job;
	job_free(job);
	return NULL;
}

void job_reply(struct job *job)
{
	struct evkeyvalq *headers = evhttp_request_get_output_headers(job->http);

	if (*job->reason && evhttp_add_header(headers, "Biomatch-Reason", job->reason))
		evhttp_send_reply(job->http, HTTP_INTERNAL, NULL, NULL);
	else
		evhttp_send_reply(job->http, *job->reason ? JOB_FAILED : HTTP_OK, NULL,
				  job->answer);
	job_free(job);
}

void job_send(int pipe, struct job *job)
{
	void *address = job;

	/* The pipe has room for all jobs, and its reading end stays open. */
	if (file_write_full(pipe, &address, sizeof(address)))
		abort();
}

struct job *job_receive(int pipe)
{
	void *address;

	return file_read_full(pipe, &address, sizeof(address)) ? NULL : address;
}

int job_unpack(struct job *job, const ProtobufCMessageDescriptor *type, ProtobufCMessage **out)
{
	const struct bytes body = {evbuffer_pullup(job->body, -1), evbuffer_get_length(job->body)};

	return body.len && !body.data ? BM_ENOMEM : wire_unpack(type, &job->arena, body, out);
}

void job_fail(struct job *job, const char *reason, const char *message)
{
	if (evbuffer_drain(job->answer, evbuffer_get_length(job->answer)) ||
	    evbuffer_add(job->answer, message, strlen(message)))
		reason = bm_error_reason(BM_ENOMEM);
	snprintf(job->reason, sizeof(job->reason), "%s", *reason ? reason : "UNKNOWN");
}

void job_conclude(struct job *job, int error, const struct biomatch_status *status)
{
	if (error)
		job_fail(job, bm_error_reason(error), bm_error_text(error));
	else if (status && status->code != GRPC_OK)
		job_fail(job, status->reason, status->message);
}

int job_append(struct evbuffer *answer, const ProtobufCMessage *message)
{
	uint8_t prefix[4], *data;
	size_t len;
	int error = wire_pack(message, &data, &len);

	if (error)
		return error;
	bytes_put_be32(prefix, (uint32_t)len);
	if (evbuffer_add(answer, prefix, sizeof(prefix)) || evbuffer_add(answer, data, len))
		error = BM_ENOMEM;
	free(data);
	return error;
}
