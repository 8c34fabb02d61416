/* The threads that make single calls and previews. */
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

#include "base/file.h"
#include "biomatch/v1/admin_service.pb-c.h"
#include "biomatch/v1/analysis_service.pb-c.h"
#include "biomatch/v1/case_service.pb-c.h"
#include "biomatch/v1/enrolment_service.pb-c.h"
#include "biomatch/v1/matching_service.pb-c.h"
#include "biomatch/v1/officer_service.pb-c.h"
#include "relay.h"

static const ProtobufCMethodDescriptor *calls_find(const char *path)
{
	static const ProtobufCServiceDescriptor *const services[] = {
		&biomatch__v1__admin_service__descriptor,
		&biomatch__v1__analysis_service__descriptor,
		&biomatch__v1__case_service__descriptor,
		&biomatch__v1__enrolment_service__descriptor,
		&biomatch__v1__matching_service__descriptor,
		&biomatch__v1__officer_service__descriptor,
	};

	for (size_t i = 0; i < TRY_COUNT(services); i++) {
		char prefix[64];
		const size_t len =
			(size_t)snprintf(prefix, sizeof(prefix), "/%s/", services[i]->name);

		if (!strncmp(path, prefix, len))
			return protobuf_c_service_descriptor_get_method_by_name(services[i],
										path + len);
	}
	return NULL;
}

static void calls_forward(struct biomatch_client *client, const char *path, struct job *job)
{
	const ProtobufCMethodDescriptor *method = calls_find(path);
	ProtobufCMessage *request, *reply = NULL;
	struct biomatch_status status = {0};
	int error = method ? job_unpack(job, method->input, &request) : BM_EINVAL;

	if (!error)
		error = biomatch_client_call(client, path, request, method->output,
					     RELAY_TIMEOUT_MS, &job->arena, &reply, &status);
	if (!error && reply)
		error = job_append(job->answer, reply);
	job_conclude(job, error, &status);
}

/* The picture goes to biomatch-preview through memory, and never to the disk. */
static int calls_preview(struct job *job)
{
	const size_t len = evbuffer_get_length(job->body);
	const uint8_t *data = evbuffer_pullup(job->body, -1);
	const int fd = data ? memfd_create("picture", MFD_CLOEXEC) : -1;
	char length[24];
	int error = 0;

	if (fd < 0)
		return len ? BM_ENOMEM : BM_EIMGFORMAT;
	snprintf(length, sizeof(length), "%zu", len);
	if (file_write_full(fd, data, len) || lseek(fd, 0, SEEK_SET))
		error = BM_ENOMEM;
	else if (!child_run((const char *[]){"biomatch-preview", length, NULL}, fd, STDERR_FILENO,
			    job->answer))
		error = BM_EIMGCORRUPT;
	close(fd);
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
			calls_forward(self->desk, job->path + strlen(TRY_DESK), job);
		else
			calls_forward(self->client, job->path, job);
		job_send(self->done, job);
	}
	return NULL;
}
