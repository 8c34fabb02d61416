/* The threads that make single calls and previews. */
#include <string.h>
#include <unistd.h>

#include "net/protojson/protojson.h"
#include "relay.h"

#define CALLS_PREVIEW_SIDE 3072

/* How a page writes its requests, and reads the answers. */
struct calls_format {
	int (*read)(struct job *job, const ProtobufCMessageDescriptor *type,
		    ProtobufCMessage **out);
	int (*write)(struct evbuffer *answer, const ProtobufCMessage *message);
};

static int calls_read_json(struct job *job, const ProtobufCMessageDescriptor *type,
			   ProtobufCMessage **out)
{
	const ProtobufCBinaryData text = {.data = evbuffer_pullup(job->body, -1),
					  .len = evbuffer_get_length(job->body)};
	struct protojson_fault fault;

	if (!text.data)
		return text.len ? BM_ENOMEM : BM_EPROTO;
	return protojson_read(type, &job->arena, text, out, &fault);
}

static int calls_write_json(struct evbuffer *answer, const ProtobufCMessage *message)
{
	ProtobufCBinaryData packed, text;
	int error = wire_pack(message, &packed.data, &packed.len);

	if (error)
		return error;
	error = protojson_write(message->descriptor, (struct bytes){packed.data, packed.len},
				&text);
	bytes_discard(packed.data, packed.len);
	if (error)
		return error;
	error = evbuffer_add(answer, text.data, text.len) ? BM_ENOMEM : 0;
	bytes_discard(text.data, text.len);
	return error;
}

static const struct calls_format calls_packed = {job_unpack, job_append};
static const struct calls_format calls_json = {calls_read_json, calls_write_json};

static void calls_forward(struct biomatch_client *client, const struct calls_format *format,
			  const char *path, struct job *job)
{
	const ProtobufCMethodDescriptor *method = protojson_find_method(path);
	ProtobufCMessage *request, *reply = NULL;
	struct biomatch_status status = {0};
	int error = method ? format->read(job, method->input, &request) : BM_EINVAL;

	if (!error)
		error = biomatch_client_call(client, path, request, method->output,
					     RELAY_TIMEOUT_MS, &job->arena, &reply, &status);
	if (!error && reply)
		error = format->write(job->answer, reply);
	job_conclude(job, error, &status);
}

static int calls_preview(struct job *job)
{
	const struct bytes picture = {evbuffer_pullup(job->body, -1),
				      evbuffer_get_length(job->body)};
	size_t len;
	char *bmp;
	int error;

	if (!picture.data)
		return picture.len ? BM_ENOMEM : BM_EIMGFORMAT;
	error = child_preview(picture, CALLS_PREVIEW_SIDE, &bmp, &len);
	if (!error && evbuffer_add(job->answer, bmp, len))
		error = BM_ENOMEM;
	free(bmp);
	return error;
}

void *calls_serve(void *thread)
{
	const struct relay_thread *self = thread;
	struct job *job;

	while ((job = job_receive(self->jobs))) {
		if (!strcmp(job->path, "/preview"))
			job_conclude(job, calls_preview(job), NULL);
		else if (!strncmp(job->path, TRY_DESK, strlen(TRY_DESK)))
			calls_forward(self->desk, &calls_json, job->path + strlen(TRY_DESK), job);
		else
			calls_forward(self->client, &calls_packed, job->path, job);
		job_send(self->done, job);
	}
	return NULL;
}
