#include "work.h"

#include <math.h>
#include <poll.h>
#include <string.h>

#include "base/backoff.h"
#include "base/parse.h"
#include "biomatch/v1/enrolment_service.pb-c.h"
#include "biomatch/v1/matching_service.pb-c.h"
#include "grpc/health/v1/health.pb-c.h"

#define ARENA_LIMIT ((size_t)64 << 20)
#define PAUSE_MS    1000
#define PAGE        1000

static const struct endpoint_method work_enrol = {WIRE_RPC(EnrolmentService, Enrol)};
static const struct endpoint_method work_subject = {WIRE_RPC(EnrolmentService, GetSubject)};
static const struct endpoint_method work_erase = {WIRE_RPC(EnrolmentService, DeleteSubject)};
static const struct endpoint_method work_list = {WIRE_RPC(EnrolmentService, ListSubjects)};
static const struct endpoint_method work_search = {WIRE_RPC(MatchingService, Identify)};
static const struct endpoint_method work_search_stored = {
	WIRE_RPC(MatchingService, IdentifySubject)};
static const struct endpoint_method work_health = {WIRE_RPC(Health, Check)};

int worker_open(const struct mosip_options *options, const struct share_access *access, int stop,
		struct worker *out)
{
	int error;

	*out = (struct worker){.options = options, .stop = stop};
	arena_init(&out->arena, ARENA_LIMIT);
	error = share_open(access, &out->share);
	if (!error)
		error = endpoint_connect(&options->service, &out->client);
	if (error)
		worker_close(out);
	return error;
}

void worker_close(struct worker *worker)
{
	if (worker->share)
		share_close(worker->share);
	if (worker->client)
		biomatch_client_close(worker->client);
	arena_deinit(&worker->arena);
	*worker = (struct worker){0};
}

/* Calls. */

static bool work_is_reason(const struct biomatch_status *status, int error)
{
	return !strcmp(status->reason, bm_error_reason(error));
}

/* Whether the same call may succeed later, without a change of the request. */
static bool work_can_wait(int error, const struct biomatch_status *status)
{
	if (error)
		return error == BM_ENET || error == BM_ETLS || error == BM_EDEADLINE ||
		       error == BM_ENOMEM;
	switch (status->code) {
	case GRPC_UNAVAILABLE:
	case GRPC_DEADLINE_EXCEEDED:
	case GRPC_UNAUTHENTICATED:
		return true;
	case GRPC_RESOURCE_EXHAUSTED:
		return !work_is_reason(status, BM_ETOOBIG);
	case GRPC_FAILED_PRECONDITION:
		return work_is_reason(status, BM_EREPLAYDUE);
	default:
		return false;
	}
}

/* A picture that the service's decoder does not survive would otherwise be sent for ever. */
static bool work_is_poison(const struct biomatch_status *status)
{
	return work_is_reason(status, BM_EWORKER) || work_is_reason(status, BM_EWORKERTIME);
}

static enum failure work_failure(const struct biomatch_status *status)
{
	switch (status->code) {
	case GRPC_NOT_FOUND:
		return work_is_reason(status, BM_ENOREFERENCE) ? FAILURE_UNKNOWN : FAILURE_INTERNAL;
	case GRPC_ALREADY_EXISTS:
		return FAILURE_EXISTS;
	case GRPC_PERMISSION_DENIED:
		return FAILURE_UNEXPECTED;
	case GRPC_FAILED_PRECONDITION:
		return FAILURE_ABORTED;
	case GRPC_INVALID_ARGUMENT:
		return work_is_reason(status, BM_EINVAL) || work_is_reason(status, BM_EREUSED) ||
				       work_is_reason(status, BM_EIDPATTERN)
			       ? FAILURE_STRUCTURE
			       : FAILURE_CBEFF;
	case GRPC_RESOURCE_EXHAUSTED:
		return FAILURE_CBEFF;
	default:
		return FAILURE_INTERNAL;
	}
}

/* False once the gateway stops. */
static bool work_pause(const struct worker *worker, uint32_t asked_ms, unsigned failures)
{
	const uint32_t first_ms = asked_ms ? asked_ms : PAUSE_MS;
	const uint32_t ms = backoff_ms(first_ms, 4 * first_ms, failures);
	struct pollfd fd = {.fd = worker->stop, .events = POLLIN};

	return poll(&fd, 1, (int)ms) == 0;
}

/* The reply lives until the next call. */
static enum failure work_call(struct worker *worker, const struct job *job,
			      const struct endpoint_method *method, ProtobufCMessage *request,
			      void *reply)
{
	const struct mosip_options *o = worker->options;
	struct biomatch_status status;
	ProtobufCMessage *message;
	unsigned lost = 0;
	int error;

	endpoint_set(request, "purpose", o->service.purpose);
	endpoint_set(request, "gallery", o->data.gallery);
	endpoint_set(request, "request_id", job->request_id);
	endpoint_set(request, "subject_id", job->reference_id);
	for (unsigned failures = 0;; failures++) {
		arena_reset(&worker->arena);
		error = biomatch_client_call(worker->client, method->path, request, method->reply,
					     o->service.timeout, &worker->arena, &message, &status);
		if (!error && status.code == GRPC_OK) {
			if (reply)
				*(ProtobufCMessage **)reply = message;
			return FAILURE_NONE;
		}
		if (!error && work_is_poison(&status) && lost++)
			return FAILURE_INTERNAL;
		if (!work_can_wait(error, &status))
			break;
		log_warning("mosip_waits", "operation=%s reason=%s", job_kind_name(job->kind),
			    error ? bm_error_reason(error) : status.reason);
		if (!work_pause(worker, error ? 0 : status.retry_ms, failures))
			return WORK_LEFT;
	}
	return error ? FAILURE_INTERNAL : work_failure(&status);
}

/* Insert. */

/*
 * The encounter has the name of the request that stored it. A repeated request finds it, even when
 * its URL has expired.
 */
static enum failure work_find_encounter(struct worker *worker, const struct job *job, bool *done)
{
	Biomatch__V1__GetSubjectRequest request = BIOMATCH__V1__GET_SUBJECT_REQUEST__INIT;
	Biomatch__V1__GetSubjectResponse *found;
	enum failure failure = work_call(worker, job, &work_subject, &request.base, &found);

	*done = false;
	if (failure)
		return failure == FAILURE_UNKNOWN ? FAILURE_NONE : failure;
	for (size_t i = 0; i < found->n_encounters; i++)
		*done |= !strcmp(found->encounters[i]->encounter_id, job->request_id);
	return *done ? FAILURE_NONE : FAILURE_EXISTS;
}

/* The face of the data share as a probe. */
struct work_probe {
	struct document_picture face;
	Biomatch__V1__Image image;
	Biomatch__V1__Probe probe;
};

static enum failure work_fetch(struct worker *worker, const struct job *job, struct work_probe *out)
{
	enum failure failure = share_fetch(worker->share, job->reference_url, &out->face);

	if (failure)
		return failure;
	biomatch__v1__image__init(&out->image);
	biomatch__v1__probe__init(&out->probe);
	out->image.data = (ProtobufCBinaryData){out->face.file.len,
						(uint8_t *)(uintptr_t)out->face.file.data};
	out->probe.kind_case = BIOMATCH__V1__PROBE__KIND_IMAGE;
	out->probe.image = &out->image;
	return FAILURE_NONE;
}

/* MOSIP's answers have no place for the reason or the case, so the log has them. */
static enum failure work_refuse(const struct job *job, int reason, const char *case_id)
{
	log_notice("mosip_refused", "reason=%s operation=%s case=%s", endpoint_reason(reason),
		   job_kind_name(job->kind), *case_id ? case_id : "none");
	return endpoint_objection(reason) ? FAILURE_ABORTED : FAILURE_QUALITY;
}

static enum failure work_insert(struct worker *worker, struct job *job)
{
	Biomatch__V1__Encounter encounter = BIOMATCH__V1__ENCOUNTER__INIT;
	Biomatch__V1__EnrolRequest request = BIOMATCH__V1__ENROL_REQUEST__INIT;
	Biomatch__V1__EnrolResponse *made;
	struct work_probe face;
	bool done;
	enum failure failure = work_find_encounter(worker, job, &done);

	if (failure || done)
		return failure;
	failure = work_fetch(worker, job, &face);
	if (failure)
		return failure;
	encounter.encounter_id = (char *)(uintptr_t)job->request_id;
	request.encounter = &encounter;
	request.reference = &face.probe;
	failure = work_call(worker, job, &work_enrol, &request.base, &made);
	document_release(&face.face);
	if (!failure && made->faces_differ)
		log_warning("mosip_faces_differ", "operation=%s", job_kind_name(job->kind));
	if (failure || made->outcome == BIOMATCH__V1__ENROL_OUTCOME__ENROL_OUTCOME_CREATED)
		return failure;
	failure = work_refuse(job, endpoint_enrol_reason(&made->base), made->case_id);
	if (failure == FAILURE_QUALITY)
		return failure;
	/* Another insertion or a verdict may have made the reference meanwhile. */
	failure = work_find_encounter(worker, job, &done);
	return failure || done ? failure : FAILURE_ABORTED;
}

/* Identify. */

/* A number that MOSIP writes as a text, or 0. */
static uint64_t work_flag(const struct job *job, const char *name)
{
	const json_t *value = json_object_get(json_object_get(job->request, "flags"), name);
	const char *text = json_string_value(value);
	uint64_t number = 0;

	if (json_is_integer(value) && json_integer_value(value) > 0)
		return (uint64_t)json_integer_value(value);
	return text && !parse_uint(text, 0, UINT32_MAX, &number) ? number : 0;
}

static enum failure work_read_gallery(const struct job *job, char **names,
				      Biomatch__V1__IdentifyFilter *out)
{
	const json_t *list =
		json_object_get(json_object_get(job->request, "gallery"), "referenceIds");

	out->subject_ids = names;
	for (size_t i = 0; i < json_array_size(list); i++) {
		const json_t *item = json_object_get(json_array_get(list, i), "referenceId");
		const char *name = json_string_value(item);

		/* MOSIP lists a demographic match that has no biometric data as null. */
		if (json_is_null(item))
			continue;
		if (!name || !*name)
			return FAILURE_STRUCTURE;
		names[out->n_subject_ids++] = (char *)(uintptr_t)name;
	}
	return FAILURE_NONE;
}

static json_t *work_describe(const Biomatch__V1__Candidate *found)
{
	char score[32];

	snprintf(score, sizeof(score), "%g", found->raw ? (double)found->raw->score : found->band);
	return json_pack("{s:s, s:{s:s}, s:[{s:s, s:{s:s}}]}", "referenceId", found->subject_id,
			 "analytics", "internalScore", score, "modalities", "biometricType", "FID",
			 "analytics", "internalScore", score);
}

static enum failure work_list_candidates(struct job *job, Biomatch__V1__Candidate **found, size_t n)
{
	uint64_t most = work_flag(job, "maxResults");
	json_t *list = json_array();
	char count[24];

	n = most && most < n ? most : n;
	for (size_t i = 0; i < n; i++) {
		if (json_array_append_new(list, work_describe(found[i]))) {
			json_decref(list);
			return FAILURE_INTERNAL;
		}
	}
	snprintf(count, sizeof(count), "%zu", n);
	job->result =
		json_pack("{s:{s:s, s:o}}", "candidateList", "count", count, "candidates", list);
	return job->result ? FAILURE_NONE : FAILURE_INTERNAL;
}

/* targetFPIR is -10 log10 of the rate. A purpose that is less strict would return too many. */
static enum failure work_check_rate(const struct job *job, const Biomatch__V1__MatchBasis *basis)
{
	uint64_t wanted = work_flag(job, "targetFPIR");

	if (!wanted || !basis || lround(-10 * log10(basis->target_rate)) >= (long)wanted)
		return FAILURE_NONE;
	log_error("mosip_target", "wanted=%u rate=%g", (unsigned)wanted, basis->target_rate);
	return FAILURE_UNEXPECTED;
}

static enum failure work_identify_stored(struct worker *worker, struct job *job,
					 Biomatch__V1__IdentifyFilter *filter)
{
	Biomatch__V1__IdentifySubjectRequest request = BIOMATCH__V1__IDENTIFY_SUBJECT_REQUEST__INIT;
	Biomatch__V1__IdentifySubjectResponse *found;
	enum failure failure;

	request.filter = filter;
	failure = work_call(worker, job, &work_search_stored, &request.base, &found);
	if (!failure)
		failure = work_check_rate(job, found->basis);
	return failure ? failure
		       : work_list_candidates(job, found->candidates, found->n_candidates);
}

static enum failure work_identify_face(struct worker *worker, struct job *job,
				       Biomatch__V1__IdentifyFilter *filter)
{
	Biomatch__V1__IdentifyRequest request = BIOMATCH__V1__IDENTIFY_REQUEST__INIT;
	Biomatch__V1__IdentifyResponse *found;
	struct work_probe face;
	enum failure failure = work_fetch(worker, job, &face);

	if (failure)
		return failure;
	request.galleries = (char **)(uintptr_t)&worker->options->data.gallery;
	request.n_galleries = 1;
	request.filter = filter;
	request.probe = &face.probe;
	failure = work_call(worker, job, &work_search, &request.base, &found);
	document_release(&face.face);
	/* An empty list would say that nobody was found. */
	if (!failure && found->decision == BIOMATCH__V1__DECISION__DECISION_REFER)
		failure = work_refuse(job, found->reason, "");
	if (!failure)
		failure = work_check_rate(job, found->basis);
	return failure ? failure
		       : work_list_candidates(job, found->candidates, found->n_candidates);
}

static enum failure work_identify(struct worker *worker, struct job *job)
{
	const json_t *list =
		json_object_get(json_object_get(job->request, "gallery"), "referenceIds");
	Biomatch__V1__IdentifyFilter filter = BIOMATCH__V1__IDENTIFY_FILTER__INIT;
	char **names = calloc(json_array_size(list) + 1, sizeof(*names));
	enum failure failure = names ? work_read_gallery(job, names, &filter) : FAILURE_INTERNAL;

	/* An empty filter would search everybody. */
	if (!failure && json_array_size(list) && !filter.n_subject_ids)
		failure = work_list_candidates(job, NULL, 0);
	else if (!failure)
		failure = *job->reference_id ? work_identify_stored(worker, job, &filter)
					     : work_identify_face(worker, job, &filter);
	free(names);
	return failure;
}

/* The others. */

static enum failure work_delete(struct worker *worker, struct job *job)
{
	Biomatch__V1__DeleteSubjectRequest request = BIOMATCH__V1__DELETE_SUBJECT_REQUEST__INIT;

	return work_call(worker, job, &work_erase, &request.base, NULL);
}

/* Unlike all others it does not wait: that the service is away is the answer. */
static enum failure work_ping(struct worker *worker, struct job *job)
{
	Grpc__Health__V1__HealthCheckRequest request = GRPC__HEALTH__V1__HEALTH_CHECK_REQUEST__INIT;
	struct biomatch_status status;
	ProtobufCMessage *reply;

	(void)job;
	arena_reset(&worker->arena);
	if (biomatch_client_call(worker->client, work_health.path, &request.base, work_health.reply,
				 worker->options->service.timeout, &worker->arena, &reply,
				 &status) ||
	    status.code != GRPC_OK)
		return FAILURE_INTERNAL;
	return WIRE_AS(Grpc__Health__V1__HealthCheckResponse, reply)->status ==
			       GRPC__HEALTH__V1__HEALTH_CHECK_RESPONSE__SERVING_STATUS__SERVING
		       ? FAILURE_NONE
		       : FAILURE_INTERNAL;
}

static enum failure work_count(struct worker *worker, struct job *job)
{
	Biomatch__V1__ListSubjectsRequest request = BIOMATCH__V1__LIST_SUBJECTS_REQUEST__INIT;
	char after[256] = "", text[24];
	size_t count = 0;

	request.page_size = PAGE;
	do {
		Biomatch__V1__ListSubjectsResponse *found = NULL;
		enum failure failure;

		request.page_token = after;
		failure = work_call(worker, job, &work_list, &request.base, &found);
		if (!found)
			return failure;
		count += found->n_subjects;
		snprintf(after, sizeof(after), "%s", found->next_page_token);
	} while (*after);
	snprintf(text, sizeof(text), "%zu", count);
	job->result = json_pack("{s:s}", "count", text);
	return job->result ? FAILURE_NONE : FAILURE_INTERNAL;
}

enum failure work_run(struct worker *worker, struct job *job)
{
	static enum failure (*const functions[JOB_KINDS])(struct worker *, struct job *) = {
		[JOB_INSERT] = work_insert, [JOB_IDENTIFY] = work_identify,
		[JOB_DELETE] = work_delete, [JOB_PING] = work_ping,
		[JOB_COUNT] = work_count,
	};

	return functions[job->kind](worker, job);
}
