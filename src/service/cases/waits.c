#include "waits.h"

#include <stdlib.h>

#include "base/clock.h"
#include "base/log.h"
#include "captures.h"
#include "offer.h"
#include "prospect.h"
#include "service/core/ending.h"
#include "service/core/timers.h"
#include "urgency.h"

#define WAITS_TICK_MS    100
#define WAITS_DEFAULT_MS 20000
#define WAITS_LONGEST_MS 60000
#define WAITS_MAX        4096
#define WAITS_WARNED     256

/* The state of a call. */
struct case_wait {
	struct case_wait *next;
	struct service_call *call;
	Biomatch__V1__AwaitCaseResponse response;
	int64_t until_ns;
	struct step_facts verdict;
	bool goes_on, must_offer;
	int error;
};

struct case_waits {
	struct timer timer; /* it is set, or fires, while n is not 0 */
	struct service *service;
	atomic_bool drains;
	_Atomic uint64_t warned[WAITS_WARNED]; /* hashes of endpoint, purpose and day */
	pthread_mutex_t lock;                  /* for the rest */
	struct case_wait *first;
	size_t n; /* includes the calls that the timer has taken off the list */
};

/* Any operation of the purpose will do: the endpoint only learns the end of its own call. */
static int waits_allow(struct service_call *call, const char *name)
{
	const struct policy *policy = call->policy->policy;
	const struct policy_purpose *purpose = policy_find(policy, name);

	if (!purpose || policy_decide(policy, call->client.uri, name,
				      (enum policy_operation)__builtin_ctzll(purpose->operations),
				      NULL, &call->purpose))
		return call_allow(call, name, NULL);
	call->request.purpose = name;
	call->item.priority = purpose->priority;
	return 0;
}

static int waits_prepare(struct service_call *call)
{
	const Biomatch__V1__AwaitCaseRequest *request = CALL_REQUEST(call, AwaitCase);
	int error = waits_allow(call, request->purpose);

	if (!error)
		error = call_check_text(call, "case_id", request->case_id, 1, CASE_ID_LEN);
	if (!error)
		call->request.case_id = request->case_id;
	/* A verdict that opens a gate rests on the picture on file. */
	call->uses_stored_faces = true;
	return error;
}

static int64_t waits_until_ns(const struct service_call *call)
{
	const Biomatch__V1__AwaitCaseRequest *request = CALL_REQUEST(call, AwaitCase);
	const int64_t now_ns = clock_monotonic_ns(),
		      left_ns = (call->client.deadline_ns - now_ns) / 4 * 3;
	const int64_t asked_ms = request->wait_ms ? request->wait_ms : WAITS_DEFAULT_MS;
	const int64_t asked_ns =
		(asked_ms < WAITS_LONGEST_MS ? asked_ms : WAITS_LONGEST_MS) * CLOCK_NS_PER_MS;

	return asked_ms < WAITS_TICK_MS ? now_ns
					: now_ns + (asked_ns < left_ns ? asked_ns : left_ns);
}

/* The case is not in the call's memory, so its write is copied. */
static int waits_give_write(struct case_wait *wait, const Biomatch__V1__Case *message)
{
	if (!message->write)
		return 0;
	wait->response.write = wire_copy(&message->write->base, &wait->call->arena);
	return wait->response.write ? 0 : BM_ENOMEM;
}

/* An answer with a finding leaves an entry, which names the subject. */
static int waits_give_finding(struct case_wait *wait, const Biomatch__V1__Case *message)
{
	struct service_call *call = wait->call;
	struct call_request *request = &call->request;

	wait->response.finding = message->finding;
	call->outcome.is_unlogged = false;
	call->outcome.verdict = case_finding_name(message->finding);
	request->galleries[0] =
		arena_strndup(&call->arena, message->gallery, strlen(message->gallery));
	request->n_galleries = 1;
	request->subject =
		arena_strndup(&call->arena, message->subject_id, strlen(message->subject_id));
	return request->galleries[0] && request->subject ? waits_give_write(wait, message)
							 : BM_ENOMEM;
}

/*
 * A single gate asks no more about a traveller after it has served the next one. So this endpoint
 * is probably several gates, which cancel each other's verdicts. One line a day says so.
 */
static void waits_warn_of_proxy(const struct service_call *call, const Biomatch__V1__Case *message)
{
	const char *peer = call->client.uri, *purpose = message->opened_for;
	uint64_t hash;

	if (!message->overtaken || message->passed_at || call->purpose->proxied ||
	    strcmp(message->endpoint, peer) != 0 ||
	    urgency_is_office_work(call->policy->policy, message))
		return;
	hash = bytes_checksum(peer, strlen(peer)) + bytes_checksum(purpose, strlen(purpose)) +
	       (uint64_t)(clock_wall_ms() / CLOCK_DAY_MS);
	if (atomic_exchange(&call->service->case_waits->warned[hash % WAITS_WARNED], hash) == hash)
		return;
	log_warning("verdict_overtaken", "peer=%s purpose=%s reason=%s", peer, purpose,
		    "this endpoint awaits a verdict, but has sent another traveller since; if "
		    "several gates share its certificate, give their purposes `proxied: true`");
}

static int waits_judge(struct case_wait *wait, const Biomatch__V1__Case *message)
{
	const struct service_call *call = wait->call;
	const Biomatch__V1__AwaitCaseRequest *request = CALL_REQUEST(call, AwaitCase);
	const Biomatch__V1__CaseState state = prospect_state(call, message);

	if (!captures_come_from(message, call->client.uri) ||
	    strcmp(message->opened_for, request->purpose) != 0)
		return BM_ECASE;
	waits_warn_of_proxy(call, message);
	wait->response.state = state;
	wait->goes_on = case_waits(state) &&
			(!request->known_state || request->known_state == state) &&
			clock_monotonic_ns() < wait->until_ns &&
			!atomic_load(&call->service->case_waits->drains);
	/*
	 * A standby cannot queue the case. It waits in case it is promoted; at the end of the wait,
	 * the call fails and names the leader.
	 */
	wait->must_offer = offer_is_asked(call, message) &&
			   (!wait->goes_on || !writer_may_change(call->service->options.writer));
	return state == CASE_STATE(DECIDED) ? waits_give_finding(wait, message) : 0;
}

/* Reads the case, and notes whether the call goes on waiting. */
static int waits_look(struct case_wait *wait)
{
	struct service_call *call = wait->call;
	Biomatch__V1__Case *message;
	struct arena arena = {0};
	struct db_txn txn;
	int error = call_given_up(call) ? BM_ECANCELLED : call_may_read(call);

	wait->goes_on = false;
	if (!error)
		error = db_begin_read(call->service->options.db, &txn);
	if (error)
		return error;
	error = case_read(call->service, &txn, &arena, call->request.case_id, &message);
	if (!error)
		error = prospect_weigh(call, &txn, message, &wait->verdict);
	db_abort(&txn);
	if (!error)
		error = waits_judge(wait, message);
	arena_deinit(&arena);
	if (error != BM_ECASE)
		return error;
	/* A standby may not have the case yet, so it names its leader. */
	error = call_may_change(call);
	return error ? error : call_fail(call, BM_ECASE, "case_id", NULL);
}

static int waits_read(struct service_call *call, struct outcome *outcome)
{
	struct case_wait *wait = call->state;

	wait->call = call;
	wait->until_ns = waits_until_ns(call);
	biomatch__v1__await_case_response__init(&wait->response);
	outcome->response = &wait->response.base;
	outcome->is_unlogged = true;
	return waits_look(wait);
}

/* Under the lock. */
static void waits_set_timer(struct case_waits *waits)
{
	waits->timer.due_ns = clock_monotonic_ns() + WAITS_TICK_MS * CLOCK_NS_PER_MS;
	timers_add(waits->service->timers, &waits->timer);
}

/* Returns the calls that go on waiting to the list, and returns a list of the others. */
static struct case_wait *waits_sort(struct case_waits *waits, struct case_wait *taken)
{
	struct case_wait *over = NULL;

	pthread_mutex_lock(&waits->lock);
	while (taken) {
		const bool stays = taken->goes_on && !taken->must_offer;
		struct case_wait *wait = taken, **list = stays ? &waits->first : &over;

		taken = wait->next;
		wait->next = *list;
		*list = wait;
		waits->n -= !stays;
	}
	if (waits->n)
		waits_set_timer(waits);
	pthread_mutex_unlock(&waits->lock);
	return over;
}

static void waits_fire(struct timer *timer)
{
	struct case_waits *waits = (struct case_waits *)timer;
	struct case_wait *taken, *next;

	pthread_mutex_lock(&waits->lock);
	taken = waits->first;
	waits->first = NULL;
	pthread_mutex_unlock(&waits->lock);
	for (struct case_wait *wait = taken; wait; wait = wait->next)
		wait->error = waits_look(wait);
	/* The service may be closed as soon as its last call has ended. */
	for (struct case_wait *wait = waits_sort(waits, taken); wait; wait = next) {
		next = wait->next;
		if (wait->error)
			call_end(wait->call, wait->error);
		else
			call_conclude(wait->call);
	}
}

static struct service_call *waits_call_of(struct writer_job *job)
{
	return (void *)((char *)job - offsetof(struct service_call, job));
}

static int waits_apply_offer(struct writer_job *job, struct gallery_store *store,
			     struct db_txn *txn)
{
	(void)store;
	return offer_change.apply(waits_call_of(job), txn, &offer_change);
}

static void waits_offered(struct writer_job *job, int error)
{
	struct service_call *call = waits_call_of(job);

	call->job = (struct writer_job){0};
	if (error)
		call_end(call, error == BM_ECASE ? call_fail(call, error, "case_id", NULL) : error);
	else
		call_conclude(call);
}

/*
 * If the case cannot enter the queue, the call fails. Otherwise the gate would wait for a verdict
 * that never comes.
 */
static int waits_offer(struct case_wait *wait)
{
	struct service_call *call = wait->call;
	const int error = call_may_change(call);

	if (error)
		return error;
	wait->must_offer = false;
	call->job = (struct writer_job){.kind = WRITER_URGENT,
					.shared = true,
					.apply = waits_apply_offer,
					.done = waits_offered,
					.deadline_ns = call->client.deadline_ns};
	call_write(call);
	return 0;
}

/* A call comes here after its first look, after it has offered its case, and when its wait is over.
 */
static int waits_defer(struct service_call *call)
{
	struct case_waits *waits = call->service->case_waits;
	struct case_wait *wait = call->state;
	bool has_room;

	if (wait->must_offer)
		return waits_offer(wait);
	if (!wait->goes_on) {
		call_end(call, 0);
		return 0;
	}
	pthread_mutex_lock(&waits->lock);
	has_room = waits->n < WAITS_MAX;
	if (has_room) {
		wait->next = waits->first;
		waits->first = wait;
		if (!waits->n++)
			waits_set_timer(waits);
	}
	pthread_mutex_unlock(&waits->lock);
	return has_room ? 0 : BM_EBUSY;
}

struct step_facts waits_verdict(const struct service_call *call)
{
	return ((const struct case_wait *)call->state)->verdict;
}

struct case_waits *waits_new(struct service *service)
{
	struct case_waits *waits = malloc(sizeof(*waits));

	if (waits)
		*waits = (struct case_waits){.timer.fire = waits_fire,
					     .service = service,
					     .lock = PTHREAD_MUTEX_INITIALIZER};
	return waits;
}

void waits_drain(struct service *service)
{
	atomic_store(&service->case_waits->drains, true);
}

void waits_free(struct case_waits *waits)
{
	if (waits)
		pthread_mutex_destroy(&waits->lock);
	free(waits);
}

const struct rpc await_case_rpc = {
	RPC_OF(CaseService, AwaitCase),
	.operation = POLICY_VERIFY,
	.state_size = sizeof(struct case_wait),
	.audit = true,
	.prepare = waits_prepare,
	.read = waits_read,
	.defer = waits_defer,
};
