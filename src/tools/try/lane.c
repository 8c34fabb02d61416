/*
 * The lane: one open stream of Walk, fed by the page's requests for /lane/NUMBER.
 *
 * A request has one frame. Its answer has all responses up to the one about that frame. A request
 * without a body ends the stream, and gets the last passages. A higher NUMBER begins a new stream,
 * so that the newest page has the lane.
 */
#include <poll.h>
#include <string.h>

#include "base/parse.h"
#include "biomatch/v1/lane_service.pb-c.h"
#include "net/wire/typed.h"
#include "relay.h"

struct lane {
	const struct relay_thread *thread;
	uint64_t number;
	struct job *job;       /* the request that waits for its answer, or NULL */
	struct job *successor; /* the first request of the next stream, or NULL */
	struct evbuffer *news; /* the responses since the last answer */
};

/* Returns the number of a request's stream, or 0. */
static uint64_t lane_number(const struct job *job)
{
	uint64_t number;

	return parse_uint(basename(job->path), 1, UINT64_MAX, &number) ? 0 : number;
}

static void lane_refuse(const struct lane *lane, struct job *job)
{
	job_fail(job, "LANE_TAKEN", "another window has taken over the lane");
	job_send(lane->thread->done, job);
}

static void lane_answer(struct lane *lane, int error, const struct biomatch_status *status)
{
	if (!lane->job)
		return;
	if (!error && evbuffer_add_buffer(lane->job->answer, lane->news))
		error = BM_ENOMEM;
	job_conclude(lane->job, error, status);
	job_send(lane->thread->done, lane->job);
	lane->job = NULL;
}

static int lane_collect(void *ctx, const ProtobufCMessage *message)
{
	const Biomatch__V1__WalkResponse *response = WIRE_AS(WalkResponse, message);
	struct lane *lane = ctx;
	const int error = job_append(lane->news, message);

	if (response->news_case == BIOMATCH__V1__WALK_RESPONSE__NEWS_FRAME)
		lane_answer(lane, error, NULL);
	return error;
}

/* Returns the waiting request's frame, or NULL if it asks for the end. */
static int lane_frame(struct lane *lane, const ProtobufCMessage **out)
{
	ProtobufCMessage *frame = NULL;
	int error = 0;

	if (evbuffer_get_length(lane->job->body))
		error = job_unpack(lane->job, &biomatch__v1__walk_request__descriptor, &frame);
	*out = frame;
	return error;
}

static int lane_give(void *ctx, const ProtobufCMessage **next, bool *end)
{
	struct lane *lane = ctx;
	struct pollfd jobs = {.fd = lane->thread->jobs, .events = POLLIN};
	struct job *job;

	*next = NULL;
	if (poll(&jobs, 1, 0) <= 0)
		return 0;
	job = job_receive(jobs.fd);
	if (!job || lane_number(job) > lane->number) {
		lane->successor = job;
		return BM_ECANCELLED;
	}
	if (lane->job || lane_number(job) < lane->number) {
		lane_refuse(lane, job);
		return 0;
	}
	lane->job = job;
	*end = !evbuffer_get_length(job->body);
	return lane_frame(lane, next);
}

static void lane_stream(struct lane *lane)
{
	const struct biomatch_stream stream = {
		.take = lane_collect,
		.give = lane_give,
		.ctx = lane,
		.idle_ms = RELAY_TIMEOUT_MS,
		.wake_fd = lane->thread->stop,
	};
	const ProtobufCMessage *first = NULL;
	struct biomatch_status status = {0};
	struct arena arena = {0};
	int error;

	lane->news = evbuffer_new();
	error = lane->news ? lane_frame(lane, &first) : BM_ENOMEM;
	if (!error && first)
		error = biomatch_client_stream(
			lane->thread->client,
			WIRE_CALL(LaneService, Walk, WIRE_AS(WalkRequest, first)), &stream, &arena,
			&status);
	if (lane->successor && lane->job)
		lane_refuse(lane, lane->job);
	else
		lane_answer(lane, error, &status);
	arena_deinit(&arena);
	if (lane->news)
		evbuffer_free(lane->news);
}

void *lane_serve(void *thread)
{
	struct lane lane = {.thread = thread};

	biomatch_client_set_ready(lane.thread->client, lane.thread->jobs);
	while ((lane.job = lane.successor ?: job_receive(lane.thread->jobs))) {
		lane.number = lane_number(lane.job);
		lane.successor = NULL;
		lane_stream(&lane);
	}
	return NULL;
}
