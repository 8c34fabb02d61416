#include "route.h"

#include <stdlib.h>

#include "awaited.h"
#include "base/clock.h"
#include "base/steady.h"
#include "ending.h"
#include "feature.h"
#include "ids.h"
#include "implied.h"
#include "officer.h"
#include "packs.h"
#include "questions.h"

/* The next stage of a call; after the last one the writer gets it, or it ends. */
enum route_stage {
	ROUTE_PREPARE,
	ROUTE_AWAIT,
	ROUTE_READ,
	ROUTE_FACE,
	ROUTE_SCAN,
	ROUTE_DECIDE,
	ROUTE_DRAW,
	ROUTE_END
};

/* The longest that a call waits for a change of another node. */
#define ROUTE_AWAIT_MS 5000

static struct service_call *route_call(const struct batch_item *item)
{
	return (void *)((uintptr_t)item - offsetof(struct service_call, item));
}

/* The pool whose threads the call's next stage needs; NULL where it stays on its thread. */
static struct batch_pool *route_pool(const struct service_call *call)
{
	const struct service *service = call->service;
	const struct rpc *rpc = call->rpc;

	switch (call->stage) {
	case ROUTE_PREPARE:
		return service->prepare;
	case ROUTE_READ:
		if (rpc->read_pool)
			return rpc->read_pool(service);
		return rpc->read ? service->read : NULL;
	case ROUTE_FACE:
		if (!rpc->face)
			return NULL;
		return call->needs_worker ? service->face : service->read;
	case ROUTE_SCAN:
		if (!rpc->scan || !call->search)
			return NULL;
		return rpc->for_node ? service->share : service->scan;
	case ROUTE_DRAW:
		return call->draw ? service->face : NULL;
	default:
		return NULL;
	}
}

/* The search of route_scan is the one stage that is not the call's alone. */
static int route_pass(struct service_call *call, struct faceworker *worker)
{
	const struct rpc *rpc = call->rpc;
	int error;

	switch (call->stage) {
	case ROUTE_PREPARE:
		if (rpc->audit && !rpc->for_node && rpc->operation != POLICY_FOLLOW)
			steady_witness();
		error = call_unpack(call);
		if (!error)
			error = implied_fill(call);
		if (!error)
			error = ids_normalise(call);
		if (!error && rpc->prepare)
			error = officer_conclude(call, implied_conclude(call, rpc->prepare(call)));
		return error ? error : ids_conclude(call);
	case ROUTE_READ:
		return rpc->read ? rpc->read(call, &call->outcome) : 0;
	case ROUTE_FACE:
		return rpc->face ? rpc->face(call, worker) : 0;
	case ROUTE_DECIDE:
		return rpc->decide ? rpc->decide(call, &call->outcome) : 0;
	case ROUTE_DRAW:
		if (call->draw)
			call->draw(call, worker);
		return 0;
	default:
		return 0;
	}
}

/* Ends a call that a pool does not serve. A call that is decided is recorded all the same. */
static void route_give_up(struct service_call *call, int error)
{
	if (call->stage <= ROUTE_FACE)
		FEATURES_CALL(call->service, call_undone, call);
	if (call->stage == ROUTE_DRAW)
		call_conclude(call);
	else
		call_end(call, error);
}

/* The writer's thread hands the call back to those that serve it. */
static void route_resume(struct writer_wait *wait, int error)
{
	struct service_call *call = (void *)((uintptr_t)wait - offsetof(struct service_call, wait));

	call->stage++;
	if (!error)
		error = call_submit(call, call->service->prepare);
	if (error)
		route_give_up(call, error);
}

/*
 * A call waits in no thread for half of its time at most: the rest is for its work, or for another
 * node.
 */
static bool route_awaits(struct service_call *call)
{
	int64_t now = clock_monotonic_ns(), longest = ROUTE_AWAIT_MS * CLOCK_NS_PER_MS;
	int64_t half = (call->client.deadline_ns - now) / 2;

	if (call->stage != ROUTE_AWAIT || !call->wait.position || !call->purpose)
		return false;
	call->wait.until_ns = now + (half < longest ? half : longest);
	call->wait.over = route_resume;
	return !writer_await(call->service->options.writer, &call->wait);
}

/* Only the read stage shows what a verdict would allow, so the rule is asked after it, too. */
static bool route_refuses_faces(struct service_call *call)
{
	int error = 0;

	if (call->stage == ROUTE_PREPARE || (call->stage == ROUTE_READ && call->rpc->read))
		error = awaited_check(call);
	if (error)
		route_give_up(call, error);
	return error;
}

/* Goes on from the call's stage on a thread of the pool here, until another is needed. */
static void route_follow(struct service_call *call, const struct batch_pool *here,
			 struct faceworker *worker)
{
	int error = 0;

	for (; !error && call->stage < ROUTE_END; call->stage++) {
		struct batch_pool *pool = route_pool(call);

		if (route_awaits(call))
			return;
		if (pool && pool != here) {
			error = call_submit(call, pool);
			if (error)
				route_give_up(call, error);
			return;
		}
		error = route_pass(call, worker);
		if (!error && call->stage == ROUTE_PREPARE &&
		    FEATURES_ASK(call->service, call_diverted, call))
			return;
		if (!error && route_refuses_faces(call))
			return;
	}
	if (error)
		call_end(call, error);
	else
		call_conclude(call);
}

static struct service_call *route_take(struct batch_item *item)
{
	struct service_call *call = route_call(item);

	call->times.queue_ns += clock_monotonic_ns() - item->queued_ns;
	return call;
}

static bool route_has_questions(const struct service_call *call)
{
	return call->rpc->stream && call->rpc->stream->answer;
}

/* Whether the RPC takes every message as it comes. */
static bool route_has_requests(const struct service_call *call)
{
	return call->rpc->stream && call->rpc->stream->take;
}

void route_prepare(void *service, void *state, struct batch_item *item)
{
	struct service_call *call = route_take(item);

	(void)state;
	if (call->has_only_reply_left)
		call_send_reply(call);
	else if (route_has_questions(call))
		questions_answer(call);
	else
		route_follow(call, ((struct service *)service)->prepare, NULL);
}

void route_read(void *service, void *state, struct batch_item *item)
{
	struct service_call *call = route_take(item);

	(void)service;
	(void)state;
	route_follow(call, route_pool(call), NULL);
}

void route_face(void *service, void *state, struct batch_item *item)
{
	struct service_call *call = route_take(item);
	struct faceworker *worker = face_workers_worker(state, call->pack);
	int error = BM_EMODEL;

	call->second = atomic_load(&call->service->packs.both_decide)
			       ? face_workers_worker(state, call->service->options.staged)
			       : NULL;
	if (worker) {
		route_follow(call, ((struct service *)service)->face, worker);
		return;
	}
	/* The model has changed since this thread got ready, which it does again before a call. */
	if (call->pack == service_pack(service))
		error = call_submit(call, ((struct service *)service)->face);
	if (error)
		route_give_up(call, error);
}

static bool route_alike(const struct batch_item *a, const struct batch_item *b)
{
	const struct service_call *one = route_call(a), *other = route_call(b);

	return one->rpc->scan_alike && one->rpc->scan == other->rpc->scan &&
	       one->rpc->scan_alike(one->search, other->search);
}

static void route_searched(struct service_call *call, int error, const struct batch_pool *here)
{
	call->stage++;
	if (error)
		call_end(call, error);
	else
		route_follow(call, here, NULL);
}

void route_share(void *ctx, void *state, struct batch_item *item)
{
	struct service *service = ctx;
	struct service_call *call = route_take(item);
	int error;

	(void)state;
	call->rpc->scan(service, &call, 1, &error);
	route_searched(call, error, service->share);
}

void route_scan(void *ctx, void *state, struct batch_item *item)
{
	struct service *service = ctx;
	struct batch_item *items[GALLERY_MAX_SEARCHES] = {item};
	struct service_call *calls[GALLERY_MAX_SEARCHES];
	int errors[GALLERY_MAX_SEARCHES];
	size_t n = 1 + batch_pool_take(service->scan, item, route_alike, items + 1,
				       GALLERY_MAX_SEARCHES - 1);

	(void)state;
	calls[0] = route_take(item);
	for (size_t i = 1; i < n; i++)
		calls[i] = route_take(items[i]);
	calls[0]->rpc->scan(service, calls, n, errors);
	for (size_t i = 0; i < n; i++)
		route_searched(calls[i], errors[i], service->scan);
}

void route_drop(void *service, struct batch_item *item, int error)
{
	struct service_call *call = route_call(item);

	(void)service;
	if (call->has_only_reply_left)
		call_send_reply(call);
	else if (route_has_questions(call))
		questions_drop(call, error);
	else
		route_give_up(call, error);
}

bool route_cancelled(void *service, const struct batch_item *item)
{
	(void)service;
	return call_given_up(route_call(item));
}

bool service_call_takes_messages(const struct service_call *call)
{
	return route_has_questions(call) || route_has_requests(call);
}

void route_end_stream(struct service_call *call, int error)
{
	if (route_has_questions(call))
		questions_end(call, error);
	else
		call->rpc->stream->end(call, error);
}

void service_call_message(struct service_call *call, uint8_t *data, size_t len)
{
	struct call_request *request = &call->request;

	if (route_has_questions(call)) {
		questions_add(call, data, len);
		return;
	}
	if (route_has_requests(call)) {
		call->rpc->stream->take(call, data, len);
		return;
	}
	if (!call->handed_on && !request->body) {
		request->body = data;
		request->body_len = len;
		return;
	}
	bytes_discard(data, len);
	if (call->handed_on)
		return;
	call->handed_on = true;
	if (call->rpc->stream)
		call_end(call, BM_ECANCELLED);
	else
		call_end(call, call_fail(call, BM_EPROTO, NULL, "the method takes one message"));
}

void service_call_half_close(struct service_call *call)
{
	if (service_call_takes_messages(call)) {
		route_end_stream(call, 0);
	} else if (!call->handed_on) {
		call->handed_on = true;
		route_follow(call, NULL, NULL);
	}
}

void service_call_sent(struct service_call *call)
{
	if (route_has_questions(call))
		questions_sent(call);
	else if (call->rpc->stream && call->rpc->stream->sent)
		call->rpc->stream->sent(call);
}

void service_call_cancel(struct service_call *call)
{
	if (service_call_takes_messages(call)) {
		route_end_stream(call, BM_ECANCELLED);
	} else if (!call->handed_on) {
		call->handed_on = true;
		call_end(call, BM_ECANCELLED);
	} else if (call->rpc->stream) {
		call->rpc->stream->cancel(call);
	}
	/* Any other call in the pools checks the sink itself. */
}

bool service_call_only_waits(const struct service_call *call)
{
	return call->rpc->stream && call->rpc->stream->only_waits;
}

void service_call_release(struct service_call *call)
{
	call_unref(call);
}
