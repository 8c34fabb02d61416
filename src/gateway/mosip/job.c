#include "job.h"

#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "base/utc.h"

/* The longest ids that the service accepts. */
#define MAX_REQUEST_ID   64
#define MAX_REFERENCE_ID 128

#define PREFIX "mosip.abis."

static const char *const job_kinds[JOB_KINDS + 1] = {
	[JOB_INSERT] = "insert", [JOB_IDENTIFY] = "identify",   [JOB_DELETE] = "delete",
	[JOB_PING] = "ping",     [JOB_PENDING] = "pendingJobs", [JOB_COUNT] = "referenceCount",
	[JOB_KINDS] = "none",
};

const char *job_kind_name(enum job_kind kind)
{
	return job_kinds[kind];
}

static enum job_kind job_find_kind(const char *id)
{
	enum job_kind kind = JOB_INSERT;

	if (!id || strncmp(id, PREFIX, strlen(PREFIX)) != 0)
		return JOB_KINDS;
	while (kind < JOB_KINDS && strcmp(job_kinds[kind], id + strlen(PREFIX)) != 0)
		kind++;
	return kind;
}

/* A text of the request; empty ones are as good as missing. */
static const char *job_text(const struct job *job, const char *name)
{
	const char *text = json_string_value(json_object_get(job->request, name));

	return text && *text ? text : NULL;
}

static enum failure job_check_head(struct job *job)
{
	const char *version = job_text(job, "version"), *time = job_text(job, "requesttime");
	int64_t seconds;

	if (job->kind == JOB_KINDS)
		return FAILURE_ID;
	if (!version || (strcmp(version, "1.1") != 0 && strcmp(version, "0.9") != 0))
		return FAILURE_VERSION;
	if (!job->request_id)
		return FAILURE_NO_REQUEST_ID;
	if (!time)
		return FAILURE_NO_TIME;
	if (utc_parse_time(time, &seconds))
		return FAILURE_TIME;
	return strlen(job->request_id) > MAX_REQUEST_ID ? FAILURE_STRUCTURE : FAILURE_NONE;
}

static enum failure job_check_reference(const struct job *job)
{
	bool may_be_url = job->kind == JOB_IDENTIFY && *job->reference_url;

	if (job->kind > JOB_DELETE)
		return FAILURE_NONE;
	if (!*job->reference_id && !may_be_url)
		return FAILURE_NO_REFERENCE_ID;
	if (job->kind == JOB_INSERT && !*job->reference_url)
		return FAILURE_NO_URL;
	return strlen(job->reference_id) > MAX_REFERENCE_ID ? FAILURE_STRUCTURE : FAILURE_NONE;
}

enum failure job_read(struct job *job, struct bytes text)
{
	const char *url;
	enum failure failure;

	job->kind = JOB_KINDS;
	job->reference_id = job->reference_url = "";
	job->request = endpoint_read_json(text, NULL, NULL);
	if (!json_is_object(job->request))
		return FAILURE_STRUCTURE;
	job->id = job_text(job, "id");
	job->kind = job_find_kind(job->id);
	job->request_id = job_text(job, "requestId");
	/* The registration processor has another name for it than the specification. */
	url = job_text(job, "referenceURL");
	url = url ? url : job_text(job, "referenceUrl");
	job->reference_url = url ? url : "";
	job->reference_id = job_text(job, "referenceId");
	job->reference_id = job->reference_id ? job->reference_id : "";
	failure = job_check_head(job);
	return failure ? failure : job_check_reference(job);
}

static void job_write_time(char out[32])
{
	const int64_t now = clock_wall_ms();
	char text[UTC_SIZE];

	snprintf(out, 32, "%.19s.%03dZ", utc_format_time(now / 1000, text), (int)(now % 1000));
}

int job_write_answer(struct job *job, enum failure failure)
{
	char time[32], reason[4];
	json_t *answer;

	job_write_time(time);
	snprintf(reason, sizeof(reason), "%d", failure);
	answer = json_pack("{s:s?, s:s?, s:s, s:s, s:s*}", "id", job->id, "requestId",
			   job->request_id, "responsetime", time, "returnValue",
			   failure ? "2" : "1", "failureReason", failure ? reason : NULL);
	if (answer && !failure && job->result && json_object_update(answer, job->result)) {
		json_decref(answer);
		answer = NULL;
	}
	job->message.answer = answer ? json_dumps(answer, JSON_COMPACT) : NULL;
	json_decref(answer);
	return job->message.answer ? 0 : BM_ENOMEM;
}

void job_free(struct job *job)
{
	json_decref(job->request);
	json_decref(job->result);
	free(job->message.ack);
	free(job->message.answer);
	free(job);
}
