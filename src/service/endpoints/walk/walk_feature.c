/*
 * Walk-through lanes: the stream. It makes a call of each frame, and one of each passage that is
 * due, and sends what comes of them.
 *
 * Page: docs/integrate.md#walk-through
 * Tests: unit/service/passages_test unit/service/scenes_test e2e/walk_test e2e/gate_test
 *        e2e/questions_test
 */
#include <stdlib.h>

#include "base/clock.h"
#include "biomatch/v1/lane_service.pb-c.h"
#include "lane.h"
#include "service/core/ending.h"
#include "service/core/feature.h"
#include "service/core/subcalls.h"
#include "service/matching/decide/match.h"
#include "watch/metrics/metrics.h"

/* With every passage in a search, and the frames that wait. */
_Static_assert(WALK_MAX_PASSAGES *(sizeof(struct passage) + sizeof(struct errand) +
				   sizeof(struct passage_evidence)) +
			       sizeof(struct lane) + WALK_WINDOW_BYTES <=
		       8000000,
	       "a lane's state takes at most 8 MB");

static void lane_advance(struct lane *lane);

/* The response is still in the call when that finishes. */
static void errand_on_send(void *ctx, uint8_t *data, size_t len)
{
	(void)ctx;
	bytes_discard(data, len);
}

static bool errand_on_cancelled(void *ctx)
{
	return call_given_up(((const struct errand *)ctx)->lane->stream);
}

/* NULL for no error. text may be NULL. */
static Biomatch__V1__WalkError *lane_fill_error(Biomatch__V1__WalkError *out, int error,
						const char *text)
{
	biomatch__v1__walk_error__init(out);
	out->code = (uint32_t)bm_error_grpc(error);
	out->reason = (char *)(uintptr_t)bm_error_reason(error);
	out->message = (char *)(uintptr_t)(text ? text : bm_error_text(error));
	return error ? out : NULL;
}

/* A stream that cannot say everything ends: a gate must not wait for an answer that was lost. */
static void lane_send(struct lane *lane, const Biomatch__V1__WalkResponse *news)
{
	int error = call_send(lane->stream, &news->base);

	if (error)
		subcalls_stop(lane->stream, error);
}

/* frame is NULL for one without faces. */
static void lane_send_frame(struct lane *lane, uint64_t number, Biomatch__V1__WalkFrame *frame,
			    int error, const char *text)
{
	Biomatch__V1__WalkResponse news = BIOMATCH__V1__WALK_RESPONSE__INIT;
	Biomatch__V1__WalkFrame empty = BIOMATCH__V1__WALK_FRAME__INIT;
	Biomatch__V1__WalkError why;

	news.news_case = BIOMATCH__V1__WALK_RESPONSE__NEWS_FRAME;
	news.frame = frame ? frame : &empty;
	news.frame->number = number;
	news.frame->error = lane_fill_error(&why, error, text);
	lane_send(lane, &news);
}

/* passage is NULL with an error. */
static void lane_send_passage(struct lane *lane, uint64_t number, uint64_t replaces,
			      Biomatch__V1__Passage *passage, int error, const char *text)
{
	Biomatch__V1__WalkResponse news = BIOMATCH__V1__WALK_RESPONSE__INIT;
	Biomatch__V1__Passage undecided = BIOMATCH__V1__PASSAGE__INIT;
	Biomatch__V1__WalkError why;

	news.news_case = BIOMATCH__V1__WALK_RESPONSE__NEWS_PASSAGE;
	news.passage = passage ? passage : &undecided;
	news.passage->passage = number;
	news.passage->replaces = replaces;
	news.passage->error = lane_fill_error(&why, error, text);
	lane_send(lane, &news);
}

/* Whatever the errand has changed may make a passage due. */
static void errand_end(struct errand *errand, size_t size)
{
	struct lane *lane = errand->lane;

	bytes_discard(errand, size);
	lane_advance(lane);
	subcalls_release(lane->stream);
}

static void lane_end_search(struct errand *errand, Biomatch__V1__Passage *answer, int error,
			    const char *text)
{
	struct passage *passage = errand->passage;
	struct lane *lane = errand->lane;
	const bool is_answered = !answer || answer->decision;

	/* Under the lock, so that a frame which the lane sends after the answer meets that state.
	 */
	pthread_mutex_lock(&lane->lock);
	if (errand->is_put_off && !error)
		passage_put_off_search(passage);
	passage_end_search(passage, is_answered, error, clock_monotonic_ns());
	if (is_answered) {
		lane_send_passage(lane, passage->number, passage->evidence.replaces, answer, error,
				  text);
		metrics_observe(
			lane->stream->service->options.metrics, METRICS_PASSAGE_TIME,
			(const char *[]){answer ? decision_text(answer->decision) : "ERROR"},
			clock_monotonic_ns() - passage->first_ns);
	}
	pthread_mutex_unlock(&lane->lock);
}

#define SEARCH_ERRAND_SIZE (sizeof(struct errand) + sizeof(struct passage_evidence))

static void lane_on_searched(void *ctx, enum grpc_status status, const char *text,
			     struct bytes details)
{
	struct errand *errand = ctx;
	const struct service_call *call = errand->call;

	(void)details;
	if (status == GRPC_OK)
		lane_end_search(errand, WIRE_AS_MUTABLE(Passage, call->outcome.response), 0, NULL);
	else
		lane_end_search(errand, NULL, call->error.code, text);
	errand_end(errand, SEARCH_ERRAND_SIZE);
}

/* The request is that of a frame, without one. */
static int lane_start_search(struct errand *errand)
{
	const struct service_sink sink = {errand, errand_on_send, lane_on_searched,
					  errand_on_cancelled};
	Biomatch__V1__WalkRequest request = BIOMATCH__V1__WALK_REQUEST__INIT;
	struct passage_terms *terms = &errand->passage->terms;
	uint8_t *data;
	size_t len;
	int error;

	request.purpose = terms->purpose;
	request.gallery = terms->gallery;
	request.expected_list = terms->list;
	error = wire_pack(&request.base, &data, &len);
	if (error)
		return error;
	error = subcalls_open(errand->lane->stream, &walk_search_rpc, &sink, &errand->call);
	if (error)
		free(data);
	else
		subcalls_start(errand->call, data, len);
	return error;
}

/* Under the lock: the searches that are due. A passage without memory for one is answered. */
static struct errand *lane_plan_searches(struct lane *lane, int64_t now_ns, bool closing)
{
	struct errand *errands = NULL, *errand;
	bool is_last;

	for (struct passage *passage = lane->passages.first; passage; passage = passage->next) {
		if (!passage_is_due(passage, now_ns, closing, &is_last))
			continue;
		errand = malloc(SEARCH_ERRAND_SIZE);
		if (!errand) {
			passage_end_search(passage, true, BM_ENOMEM, now_ns);
			lane_send_passage(lane, passage->number, passage->evidence.replaces, NULL,
					  BM_ENOMEM, NULL);
			continue;
		}
		*errand = (struct errand){
			.next = errands, .lane = lane, .passage = passage, .is_last = is_last};
		passage_begin_search(passage, errand->evidence);
		errands = errand;
	}
	return errands;
}

static void lane_on_time(struct timer *timer)
{
	struct lane *lane = (struct lane *)timer;

	pthread_mutex_lock(&lane->lock);
	lane->timer_is_set = false;
	pthread_mutex_unlock(&lane->lock);
	lane_advance(lane);
	subcalls_release(lane->stream);
}

/* Under the lock, by a holder of the stream. A timer that is firing sets the next one itself. */
static void lane_set_timer(struct lane *lane, int64_t due_ns)
{
	struct timers *timers = lane->stream->service->timers;

	if (lane->timer_is_set &&
	    (lane->timer.due_ns == due_ns || !timers_remove(timers, &lane->timer)))
		return;
	if (lane->timer_is_set)
		subcalls_release(lane->stream);
	lane->timer_is_set = due_ns != CLOCK_FOREVER;
	if (!lane->timer_is_set)
		return;
	subcalls_hold_again(lane->stream);
	lane->timer = (struct timer){.due_ns = due_ns, .fire = lane_on_time};
	timers_add(timers, &lane->timer);
}

/* For a holder of the stream: searches the passages that are due, and waits for the next. */
static void lane_advance(struct lane *lane)
{
	const int64_t now_ns = clock_monotonic_ns();
	const bool stopped = subcalls_are_stopped(lane->stream);
	struct errand *errands, *errand;
	int64_t next_ns;
	bool closing;

	pthread_mutex_lock(&lane->lock);
	lane->stopped |= stopped;
	closing = lane->stopped && !lane->frames;
	errands = lane_plan_searches(lane, now_ns, closing);
	next_ns = passages_tidy(&lane->passages, now_ns, closing);
	lane_set_timer(lane, lane->stopped ? CLOCK_FOREVER : next_ns);
	pthread_mutex_unlock(&lane->lock);
	while ((errand = errands)) {
		int error;

		errands = errand->next;
		subcalls_hold_again(lane->stream);
		error = lane_start_search(errand);
		if (!error)
			continue;
		lane_end_search(errand, NULL, error, NULL);
		errand_end(errand, SEARCH_ERRAND_SIZE);
	}
}

/* What no other frame will get past, either. */
static bool lane_is_hopeless(int error)
{
	return error == BM_EPROTO || bm_error_grpc(error) == GRPC_PERMISSION_DENIED ||
	       bm_error_grpc(error) == GRPC_UNAUTHENTICATED;
}

/* A rehearsed frame is one passage. */
static void lane_send_rehearsal(struct errand *errand, int error, const char *text)
{
	struct lane *lane = errand->lane;
	Biomatch__V1__Passage fault = BIOMATCH__V1__PASSAGE__INIT;
	Biomatch__V1__Passage *answer =
		error ? &fault : WIRE_AS_MUTABLE(Passage, errand->call->outcome.response);
	uint64_t number;

	pthread_mutex_lock(&lane->lock);
	number = ++lane->passages.numbered;
	pthread_mutex_unlock(&lane->lock);
	answer->rehearsed = true;
	answer->frame = errand->number;
	answer->camera = (char *)(uintptr_t)call_text(errand->call, "camera");
	lane_send_frame(lane, errand->number, NULL, 0, NULL);
	lane_send_passage(lane, number, 0, answer, error, text);
}

static void lane_count_frame(struct lane *lane, size_t bytes)
{
	pthread_mutex_lock(&lane->lock);
	lane->frames--;
	lane->bytes -= bytes;
	pthread_mutex_unlock(&lane->lock);
}

static void lane_on_frame(void *ctx, enum grpc_status status, const char *text,
			  struct bytes details)
{
	struct errand *errand = ctx;
	const struct service_call *call = errand->call;
	const int error = status == GRPC_OK ? 0 : call->error.code;
	const bool is_rehearsed = call->outcome.is_rehearsed;

	(void)details;
	/* Whoever reads the response may send the next frame at once. */
	lane_count_frame(errand->lane, errand->bytes);
	if (is_rehearsed)
		lane_send_rehearsal(errand, error, text);
	else
		lane_send_frame(errand->lane, errand->number,
				error ? NULL : WIRE_AS_MUTABLE(WalkFrame, call->outcome.response),
				error, text);
	if (!is_rehearsed && lane_is_hopeless(error))
		subcalls_stop(errand->lane->stream, error);
	errand_end(errand, sizeof(*errand));
}

/* A frame of any size has room alone, and learns there what is wrong with it. */
static bool lane_admit_frame(struct lane *lane, size_t bytes)
{
	bool fits;

	pthread_mutex_lock(&lane->lock);
	fits = !lane->frames ||
	       (lane->frames < WALK_WINDOW && lane->bytes + bytes <= WALK_WINDOW_BYTES);
	lane->frames += fits;
	lane->bytes += fits ? bytes : 0;
	pthread_mutex_unlock(&lane->lock);
	return fits;
}

static int lane_start_frame(struct lane *lane, uint8_t *data, size_t len)
{
	struct errand *errand = malloc(sizeof(*errand));
	const struct service_sink sink = {errand, errand_on_send, lane_on_frame,
					  errand_on_cancelled};
	int error = BM_ENOMEM;

	if (errand) {
		*errand = (struct errand){.lane = lane, .number = lane->taken, .bytes = len};
		error = subcalls_open(lane->stream, &walk_frame_rpc, &sink, &errand->call);
	}
	if (!error) {
		subcalls_start(errand->call, data, len);
		return 0;
	}
	free(errand);
	lane_count_frame(lane, len);
	return error;
}

static void lane_count_dropped(const struct service_call *stream)
{
	struct policy_endpoint endpoint;

	if (!policy_endpoint_parse(stream->client.uri, &endpoint))
		metrics_add(stream->service->options.metrics, METRICS_FRAMES_DROPPED,
			    (const char *[]){endpoint.class}, 1);
}

/* NULL once the stream was stopped; else the caller holds it. */
static struct lane *lane_hold(struct service_call *stream)
{
	struct lane *lane;

	if (!subcalls_hold(stream))
		return NULL;
	lane = stream->state;
	pthread_mutex_lock(&lane->lock);
	if (!lane->stream)
		lane->stream = stream;
	pthread_mutex_unlock(&lane->lock);
	return lane;
}

static void lane_take(struct service_call *stream, uint8_t *data, size_t len)
{
	struct lane *lane = lane_hold(stream);
	int error;

	if (!lane) {
		bytes_discard(data, len);
		return;
	}
	lane->taken++;
	error = lane_admit_frame(lane, len) ? lane_start_frame(lane, data, len) : BM_EBUSY;
	if (!error)
		return;
	bytes_discard(data, len);
	lane_count_dropped(stream);
	lane_send_frame(lane, lane->taken, NULL, error, NULL);
	lane_advance(lane);
	subcalls_release(stream);
}

static void lane_end(struct service_call *stream, int error)
{
	struct lane *lane = lane_hold(stream);

	if (!lane)
		return;
	subcalls_stop(stream, error);
	lane_advance(lane);
	subcalls_release(stream);
}

static const struct rpc_stream walk_stream = {.take = lane_take, .end = lane_end};

static const struct rpc walk_rpc = {
	RPC_OF(LaneService, Walk),
	.operation = POLICY_WALK,
	.state_size = sizeof(struct lane),
	.stream = &walk_stream,
};

static const struct rpc *const rpcs[] = {&walk_rpc, NULL};

const struct feature walk_feature = {.rpcs = rpcs};
