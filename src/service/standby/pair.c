#include "pair.h"

#include <poll.h>
#include <stdlib.h>
#include <sys/eventfd.h>
#include <sys/random.h>
#include <unistd.h>

#include "base/backoff.h"
#include "base/clock.h"
#include "base/log.h"
#include "service/core/ending.h"

/* Between two attempts of a standby. Each failure doubles the pause, up to the limit of its kind.
 */
#define PAIR_RETRY_MS 100
static const uint32_t pair_longest_retry_ms[] = {
	[LINK_FAILED] = 1000, [LINK_UNAVAILABLE] = 5000, [LINK_REFUSED] = 60000, /* each leaves an
										    entry in the
										    leader's audit
										    log */
};
/* Between two calls of a leader: to a peer that has not answered, and to one that has. */
#define PAIR_ASK_MS   500
#define PAIR_WATCH_MS 1000
/* For the answer to a leader's claim. */
#define PAIR_ANSWER_MS 3000
/* A leader that cannot call its peer waits so long for the peer's call, which is due much earlier.
 */
#define PAIR_CALLED_MS 3000
/* A leader that can, waits so long at most: the resolver of host names has no deadline. */
#define PAIR_SETTLE_MS 12000
/* How often a daemon that starts looks whether its role is settled. */
#define PAIR_GLANCE_MS 10
/* What lasts is logged again. */
#define PAIR_LOG_NS (60 * CLOCK_NS_PER_SEC)

struct pair {
	struct service *service;
	struct writer *writer;
	struct follow *follow;
	pthread_t thread;
	bool has_thread;
	atomic_bool listens, closing;
	_Atomic int64_t since_ms;               /* of the last claim to the lead */
	_Atomic int64_t settle_by_ns;           /* when an unsettled daemon leads unconfirmed */
	struct service_call *_Atomic promotion; /* the call that waits for the role */

	/* The thread's own, but for the descriptor that wakes it. */
	struct link link;
	uint32_t retry_ms;
	struct link_end logged;
	int64_t logged_ns;
};

/* A claim to the lead. The time is 0 for a daemon that only knows the epoch. */
struct pair_claim {
	uint64_t epoch;
	int64_t since_ms;
};

static bool pair_outranks(struct pair_claim theirs, struct pair_claim own)
{
	return theirs.epoch != own.epoch ? theirs.epoch > own.epoch
					 : own.since_ms && theirs.since_ms > own.since_ms;
}

int64_t pair_leads_since_ms(struct pair *pair)
{
	return writer_claims_lead(pair->writer) ? atomic_load(&pair->since_ms) : 0;
}

static void pair_wake(const struct pair *pair)
{
	/* A counter at its limit can be read all the same. */
	if (eventfd_write(pair->link.wake_fd, 1))
		log_warning("standby_not_woken", NULL);
}

static void pair_answer_promotion(struct pair *pair)
{
	struct service_call *call;

	if (writer_is_unsettled(pair->writer))
		return;
	call = atomic_exchange(&pair->promotion, NULL);
	if (!call)
		return;
	if (call->job.repeated || writer_claims_lead(pair->writer))
		call_end(call, 0);
	else
		call_end(call, call_fail(call, BM_ESUPERSEDED, NULL,
					 "the peer leads in a later epoch; copy its store"));
}

int pair_await(struct service_call *call)
{
	struct pair *pair = call->service->pair;
	struct service_call *none = NULL;

	if (!atomic_compare_exchange_strong(&pair->promotion, &none, call))
		return BM_EUNSETTLED;
	pair_answer_promotion(pair);
	return 0;
}

static void pair_confirm(struct pair *pair)
{
	writer_change_role(pair->writer, WRITER_CONFIRM);
	pair_answer_promotion(pair);
}

static void pair_yield(struct pair *pair, const char *to, uint64_t epoch)
{
	if (!writer_claims_lead(pair->writer))
		return;
	log_error("superseded", "by=%s epoch=%llu", to, (unsigned long long)epoch);
	atomic_store(&pair->service->yielded_ns, clock_monotonic_ns());
	writer_change_role(pair->writer, WRITER_YIELD);
	pair_answer_promotion(pair);
	pair_wake(pair);
}

static void pair_settle_within(struct pair *pair, int64_t ms)
{
	atomic_store(&pair->settle_by_ns, clock_monotonic_ns() + ms * CLOCK_NS_PER_MS);
}

void pair_promote(struct pair *pair, int64_t at_ms)
{
	atomic_store(&pair->since_ms, at_ms);
	pair_settle_within(pair, PAIR_SETTLE_MS);
	writer_change_role(pair->writer, WRITER_PROMOTE);
	pair_wake(pair);
}

void pair_tick(struct pair *pair)
{
	if (!writer_is_unsettled(pair->writer) ||
	    clock_monotonic_ns() < atomic_load(&pair->settle_by_ns))
		return;
	log_warning("peer_silent", NULL);
	pair_confirm(pair);
}

/* Of two daemons that start together, at least one reaches the other: each listens before it asks.
 */
void pair_listening(struct pair *pair)
{
	pair_settle_within(pair, pair->has_thread ? PAIR_SETTLE_MS : PAIR_CALLED_MS);
	atomic_store(&pair->listens, true);
	while (writer_role(pair->writer) == WRITER_STARTING) {
		(void)poll(NULL, 0, PAIR_GLANCE_MS);
		pair_tick(pair);
	}
}

int pair_hear(struct service_call *call, struct db_txn *txn, uint64_t epoch, int64_t leads_since_ms)
{
	struct pair *pair = call->service->pair;
	struct changes_standing standing = changes_standing(txn);
	struct changes_place head;
	int error = changes_head(txn, &head);

	if (error)
		return error;
	if (!standing.was_followed) {
		standing.was_followed = true;
		changes_set_standing(txn, &standing);
	}
	if (pair_outranks((struct pair_claim){epoch, leads_since_ms},
			  (struct pair_claim){head.epoch, pair_leads_since_ms(pair)})) {
		changes_set_role(txn, CHANGES_SUPERSEDED);
		pair_yield(pair, call->client.uri, epoch);
		return txn->error ? txn->error : BM_ESUPERSEDED;
	}
	/* A caller that leads has yet to read the answer; it calls again as a standby. */
	if (!pair->has_thread && !leads_since_ms)
		pair_confirm(pair);
	return txn->error;
}

/* Up to so long, and not at the same moment as other standbys. False if the thread was woken. */
static bool pair_wait(const struct pair *pair, uint32_t ms)
{
	struct pollfd wake = {.fd = pair->link.wake_fd, .events = POLLIN};
	uint32_t random = 0;

	/* Without chance the pause is the longest. */
	if (getrandom(&random, sizeof(random), 0) < 0)
		random = 0;
	return poll(&wake, 1, (int)(ms - random % (ms / 2))) <= 0;
}

/* Whether the end of the last call differs from what was last logged, or that was long ago. */
static bool pair_has_news(struct pair *pair, int64_t again_ns)
{
	int64_t now = clock_monotonic_ns();

	if (link_ended_with(&pair->link, BM_ECANCELLED) ||
	    (!strcmp(pair->link.end.reason, pair->logged.reason) &&
	     now - pair->logged_ns < again_ns))
		return false;
	pair->logged = pair->link.end;
	pair->logged_ns = now;
	return true;
}

/* A standby's turn. Returns the pause before the next. */
static uint32_t pair_follow(struct pair *pair)
{
	const struct link_end *end = &pair->link.end;
	const bool was_connected = follow_once(pair->follow, &pair->link);
	const uint32_t longest = pair_longest_retry_ms[end->kind];

	if (pair_has_news(pair, was_connected ? 0 : PAIR_LOG_NS))
		log_error("standby_disconnected", "leader=%s reason=%s message=%s",
			  pair->service->options.leader.target, end->reason, end->message);
	pair->retry_ms = was_connected ? PAIR_RETRY_MS : 2 * pair->retry_ms;
	if (pair->retry_ms > longest)
		pair->retry_ms = longest;
	return backoff_jitter_ms(pair->retry_ms);
}

/* The first message says all that a leader wants to know. */
static int pair_take_claim(void *ctx, const ProtobufCMessage *message)
{
	const Biomatch__V1__StreamChangesResponse *from = (const void *)message;
	struct pair_claim *claim = ctx;

	if (!from->head || (from->leads_since && wire_time_ms(from->leads_since, &claim->since_ms)))
		return BM_EPROTO;
	claim->epoch = from->head->epoch;
	return BM_ECANCELLED;
}

/*
 * Shows the peer this daemon's claim. True if it has answered: with its own claim, or that it was
 * superseded, which leaves that claim empty.
 */
static bool pair_ask(struct pair *pair, const struct changes_place *here, struct pair_claim *theirs)
{
	struct link *link = &pair->link;
	struct link_question question = {.after = here,
					 .leads_since_ms = atomic_load(&pair->since_ms),
					 .idle_ms = PAIR_ANSWER_MS,
					 .take = pair_take_claim,
					 .ctx = theirs};

	link_stream(link, &question);
	/* Such a refusal does not name the peer's epoch. A stream from its oldest change does. */
	if (link_ended_with(link, BM_EDIVERGED) || link_ended_with(link, BM_EPRUNED)) {
		question.after = NULL;
		link_stream(link, &question);
	}
	return theirs->epoch || link_ended_with(link, BM_ESUPERSEDED);
}

/* A leader's turn. It lasts while the peer is there and accepts no changes. Returns the pause. */
static uint32_t pair_lead(struct pair *pair)
{
	const char *peer = pair->service->options.leader.target;
	struct link *link = &pair->link;
	struct pair_claim theirs = {0};
	struct changes_place here;

	follow_forget(pair->follow);
	pair->retry_ms = PAIR_RETRY_MS;
	if (link_open(link, &here) || !pair_ask(pair, &here, &theirs)) {
		link_close(link);
		if (pair_has_news(pair, INT64_MAX))
			log_warning("peer_unreachable", "peer=%s reason=%s message=%s", peer,
				    link->end.reason, link->end.message);
		/* A peer that is busy or shuts down may still lead, and is asked again. */
		if (!link_ended_with(link, BM_ECANCELLED) && !link_ended_with(link, BM_EBUSY) &&
		    !link_ended_with(link, BM_EDRAIN))
			pair_confirm(pair);
		return backoff_jitter_ms(link->end.kind == LINK_REFUSED ? 4 * PAIR_ASK_MS
									: PAIR_ASK_MS);
	}
	pair->logged = (struct link_end){0};
	if (pair_outranks(theirs, (struct pair_claim){here.epoch, atomic_load(&pair->since_ms)}))
		pair_yield(pair, peer, theirs.epoch);
	else
		pair_confirm(pair);
	while (pair_wait(pair, PAIR_WATCH_MS) && link_peer_is_passive(link))
		;
	link_close(link);
	return PAIR_RETRY_MS;
}

static void *pair_run(void *arg)
{
	struct pair *pair = arg;

	pthread_setname_np(pthread_self(), "standby");
	for (;;) {
		uint32_t pause_ms = PAIR_GLANCE_MS;
		eventfd_t ignored;

		/* Whoever wakes the thread has changed the role or the flag before. */
		(void)eventfd_read(pair->link.wake_fd, &ignored);
		if (atomic_load(&pair->closing))
			return NULL;
		if (!writer_claims_lead(pair->writer))
			pause_ms = pair_follow(pair);
		else if (atomic_load(&pair->listens))
			pause_ms = pair_lead(pair);
		(void)pair_wait(pair, pause_ms);
	}
}

struct follow_state pair_look(struct pair *pair)
{
	return follow_look(pair->follow);
}

/*
 * A daemon that leads by its configuration claims the lead from its start. Earlier versions did not
 * store the time of a promotion.
 */
static int pair_recall(struct pair *pair)
{
	struct changes_standing standing;
	struct db_txn txn;
	int error = db_begin_read(pair->service->options.db, &txn);

	if (error)
		return error;
	standing = changes_standing(&txn);
	if (changes_role(&txn) == CHANGES_PROMOTED)
		atomic_init(&pair->since_ms, standing.promoted_ms ? standing.promoted_ms : 1);
	else
		atomic_init(&pair->since_ms, clock_wall_ms());
	error = txn.error;
	db_abort(&txn);
	return error ? error : follow_new(pair->service, &standing, &pair->follow);
}

int pair_open(struct service *service, struct pair **out)
{
	struct pair *pair = calloc(1, sizeof(*pair));
	int error;

	if (!pair)
		return BM_ENOMEM;
	pair->service = service;
	pair->writer = service->options.writer;
	pair->retry_ms = PAIR_RETRY_MS;
	pair->link.service = service;
	pair->link.wake_fd = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
	error = pair->link.wake_fd < 0 ? BM_ENOMEM : pair_recall(pair);
	if (!error && service->options.leader.target) {
		pair->has_thread = !pthread_create(&pair->thread, NULL, pair_run, pair);
		error = pair->has_thread ? 0 : BM_ENOMEM;
	}
	if (error)
		pair_close(pair);
	else
		*out = pair;
	return error;
}

void pair_close(struct pair *pair)
{
	if (!pair)
		return;
	if (pair->has_thread) {
		atomic_store(&pair->closing, true);
		pair_wake(pair);
		pthread_join(pair->thread, NULL);
	}
	if (pair->link.wake_fd >= 0)
		close(pair->link.wake_fd);
	follow_free(pair->follow);
	free(pair);
}
