#include "pair.h"

#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/eventfd.h>
#include <sys/random.h>
#include <unistd.h>

#include "base/backoff.h"
#include "base/clock.h"
#include "base/log.h"
#include "policy/needs.h"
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
/* The time of a claim that loses against every promotion. */
#define PAIR_WEAKEST_MS 1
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

	pthread_mutex_t lock; /* of the comparison */
	struct rank compared; /* the last one; the peer's epoch is 0 if there is nothing to show */

	/* The thread's own, but for the credentials and the descriptor that wakes it. */
	struct link link;
	uint32_t retry_ms;
	struct link_end logged;
	int64_t logged_ns;
};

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
		call_end(call,
			 call_fail(call, BM_ESUPERSEDED, NULL,
				   "the peer leads in a later epoch; keep this store, and see "
				   "docs/recovery.md"));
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

/* A standby is normally behind its leader. Operators have to know every other difference. */
static bool pair_is_usual(const struct rank *rank)
{
	return !rank->peer.head.epoch || rank->order == RANK_SAME ||
	       (rank->own.since_ms ? rank->order == RANK_AHEAD
				   : rank->order == RANK_BEHIND || rank->order == RANK_UNKNOWN);
}

static void pair_note(struct pair *pair, const struct rank *rank)
{
	char text[PEER_HISTORY_LEN];
	bool is_news, is_newly_refused;

	pthread_mutex_lock(&pair->lock);
	is_news = !pair->compared.peer.head.epoch || pair->compared.order != rank->order;
	is_newly_refused = rank_is_refused(rank) && !rank_is_refused(&pair->compared);
	pair->compared = *rank;
	pthread_mutex_unlock(&pair->lock);
	if (is_newly_refused) {
		rank_describe_refusal(rank, text);
		log_error("peer_too_old", "message=%s", text);
	}
	if (!is_news || pair_is_usual(rank))
		return;
	rank_describe(rank, text);
	log_warning("histories_compared", "message=%s", text);
}

/* A comparison is out of date once one daemon follows the other. */
struct peer_state service_peer_state(struct service *service)
{
	struct pair *pair = service->pair;
	const struct follow_state follow = follow_look(pair->follow);
	struct peer_state state = {.is_leaderless = follow.is_leaderless};
	struct rank rank;

	pthread_mutex_lock(&pair->lock);
	rank = pair->compared;
	pthread_mutex_unlock(&pair->lock);
	if (follow.is_leaderless)
		snprintf(state.history, sizeof(state.history),
			 "both daemons are standbys; promote one");
	else if (!follow.is_connected &&
		 (writer_role(pair->writer) == WRITER_SUPERSEDED ? rank.peer.head.epoch != 0
								 : !pair_is_usual(&rank)))
		rank_describe(&rank, state.history);
	else if (rank_is_refused(&rank))
		rank_describe_refusal(&rank, state.history);
	else if (writer_may_change(pair->writer) == BM_EWENTBACK)
		snprintf(state.history, sizeof(state.history),
			 "the peer may have more changes, and has not called; start it, "
			 "or promote this daemon if it is lost");
	return state;
}

static void pair_confirm(struct pair *pair)
{
	const bool was_unsettled = writer_is_unsettled(pair->writer);

	writer_change_role(pair->writer, WRITER_CONFIRM);
	if (was_unsettled && writer_may_change(pair->writer) == BM_EWENTBACK)
		log_error("store_went_back", "message=%s",
			  service_peer_state(pair->service).history);
	pair_answer_promotion(pair);
}

static void pair_yield(struct pair *pair, const char *to, const struct rank *rank)
{
	const bool has_led = writer_claims_lead(pair->writer);
	char text[PEER_HISTORY_LEN];

	if (has_led) {
		rank_describe(rank, text);
		log_error("superseded", "by=%s epoch=%llu message=%s", to,
			  (unsigned long long)rank->peer.head.epoch, text);
		atomic_store(&pair->service->yielded_ns, clock_monotonic_ns());
	}
	writer_change_role(pair->writer, rank_went_back(rank) ? WRITER_FALL_BACK : WRITER_YIELD);
	pair_answer_promotion(pair);
	if (has_led)
		pair_wake(pair);
}

/* Adds this daemon's claim. One whose store is in doubt is ranked as if it led. */
static void pair_rank(struct pair *pair, struct rank *rank)
{
	const bool is_doubted = writer_may_change(pair->writer) == BM_EWENTBACK;

	rank->own.since_ms = is_doubted ? atomic_load(&pair->since_ms) : pair_leads_since_ms(pair);
	rank->is_starting = is_doubted || writer_role(pair->writer) == WRITER_STARTING;
	pair_note(pair, rank);
}

static void pair_settle_within(struct pair *pair, int64_t ms)
{
	atomic_store(&pair->settle_by_ns, clock_monotonic_ns() + ms * CLOCK_NS_PER_MS);
}

void pair_promote(struct pair *pair, int64_t at_ms)
{
	atomic_store(&pair->since_ms, at_ms);
	pair_note(pair, &(struct rank){0});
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

void pair_drain(struct pair *pair)
{
	atomic_store(&pair->listens, false);
}

static void pair_store_doubt(struct db_txn *txn, enum changes_doubt doubt)
{
	struct changes_origin origin = changes_origin(txn);

	if (origin.doubt == doubt)
		return;
	origin.doubt = doubt;
	changes_set_origin(txn, &origin);
}

static int pair_give_way(struct service_call *call, struct db_txn *txn, const struct rank *rank)
{
	const bool went_back = rank_went_back(rank);

	changes_set_role(txn, CHANGES_SUPERSEDED);
	pair_store_doubt(txn, went_back ? CHANGES_WENT_BACK : CHANGES_NO_DOUBT);
	pair_yield(call->service->pair, call->client.uri, rank);
	return txn->error ? txn->error : went_back ? BM_EWENTBACK : BM_ESUPERSEDED;
}

int pair_hear(struct service_call *call, struct db_txn *txn, struct rank *rank)
{
	struct pair *pair = call->service->pair;
	struct changes_standing standing = changes_standing(txn);
	int error;

	if (!standing.was_followed) {
		standing.was_followed = true;
		changes_set_standing(txn, &standing);
	}
	error = rank->peer.since_ms ? follow_hear_claim(pair->follow, txn) : 0;
	if (error)
		return error;
	pair_rank(pair, rank);
	if (rank_yields(rank))
		return pair_give_way(call, txn, rank);
	if (rank_vouches(rank))
		writer_change_role(pair->writer, WRITER_VOUCH);
	/* A caller that leads has yet to read the answer; it calls again as a standby. */
	if (!pair->has_thread && !rank->peer.since_ms)
		pair_confirm(pair);
	if (writer_role(pair->writer) == WRITER_LEADS)
		pair_store_doubt(txn, CHANGES_NO_DOUBT);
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

/* Returns whether the stream has brought anything. */
static bool pair_take_changes(struct pair *pair, const struct rank *rank)
{
	struct link *link = &pair->link;

	if (rank_is_refused(rank)) {
		link_fail(link, BM_EPEEROLD);
		link->end.kind = LINK_REFUSED;
		rank_describe_refusal(rank, link->end.message);
		return false;
	}
	if (follow_once(pair->follow, link, rank))
		return true;
	/* The peer's own words are from its side. */
	if (link->end.kind != LINK_FAILED && !pair_is_usual(rank))
		rank_describe(rank, link->end.message);
	return false;
}

/* Returns the same for a new connection. */
static bool pair_stream(struct pair *pair)
{
	struct link *link = &pair->link;
	bool was_connected = false, is_compared;
	struct rank rank;

	follow_save(pair->follow);
	if (link_open(link))
		return false;
	is_compared = link_compare(link, FOLLOW_IDLE_MS, &rank);
	if (is_compared)
		pair_note(pair, &rank);
	if (!follow_hear_comparison(pair->follow, link, is_compared ? &rank : NULL) && is_compared)
		was_connected = pair_take_changes(pair, &rank);
	link_close(link);
	if (was_connected)
		pair_note(pair, &(struct rank){0});
	return was_connected;
}

/* A standby's turn. Returns the pause before the next. */
static uint32_t pair_follow(struct pair *pair)
{
	const struct link_end *end = &pair->link.end;
	const bool was_connected = pair_stream(pair);
	const uint32_t longest = pair_longest_retry_ms[end->kind];

	/* A standby that its leader has turned away does not answer after a restart. */
	if (!was_connected && end->kind != LINK_REFUSED && !follow_look(pair->follow).refusal)
		writer_set_lost(pair->writer);
	if (pair_has_news(pair, was_connected ? 0 : PAIR_LOG_NS))
		log_error("standby_disconnected", "leader=%s reason=%s message=%s",
			  pair->service->options.leader.target, end->reason, end->message);
	pair->retry_ms = was_connected ? PAIR_RETRY_MS : 2 * pair->retry_ms;
	if (pair->retry_ms > longest)
		pair->retry_ms = longest;
	return backoff_jitter_ms(pair->retry_ms);
}

/* The first message shows that the peer has heard the claim. */
static int pair_take_answer(void *ctx, const ProtobufCMessage *message)
{
	(void)message;
	*(bool *)ctx = true;
	return BM_ECANCELLED;
}

/* Shows this daemon's claim to a peer that it outranks. Returns whether the peer has heard it. */
static bool pair_claim(struct link *link, struct rank *rank)
{
	bool is_heard = false;

	/* If the peer has written since the comparison, it yields only to a later claim. */
	if (rank->own.since_ms <= rank->peer.since_ms)
		rank->own.since_ms = rank->peer.since_ms + 1;
	link_stream(link, &(struct link_question){.rank = rank,
						  .idle_ms = PAIR_ANSWER_MS,
						  .take = pair_take_answer,
						  .ctx = &is_heard});
	return is_heard || link_ended_with(link, BM_ESUPERSEDED) ||
	       link_ended_with(link, BM_EWENTBACK) || link_ended_with(link, BM_EDIVERGED) ||
	       link_ended_with(link, BM_EPRUNED);
}

/* Yields to the peer, or shows it this daemon's claim. Returns false if it has not answered. */
static bool pair_ask(struct pair *pair)
{
	struct link *link = &pair->link;
	struct rank rank;

	if (!link_compare(link, PAIR_ANSWER_MS, &rank))
		return false;
	pair_rank(pair, &rank);
	if (rank.own.since_ms && !rank_yields(&rank))
		return pair_claim(link, &rank);
	pair_yield(pair, pair->service->options.leader.target, &rank);
	return true;
}

/* A leader's turn. It lasts while the peer is there and accepts no changes. Returns the pause. */
static uint32_t pair_lead(struct pair *pair)
{
	const char *peer = pair->service->options.leader.target;
	struct link *link = &pair->link;

	follow_forget(pair->follow);
	pair->retry_ms = PAIR_RETRY_MS;
	if (link_open(link) || !pair_ask(pair)) {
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

struct link pair_link(const struct service *service)
{
	return (struct link){
		.service = service, .credentials = service->pair->link.credentials, .wake_fd = -1};
}

uint64_t pair_identity(const struct pair *pair)
{
	const char *peer = pair->service->options.leader.target;

	return peer ? bytes_checksum((const uint8_t *)peer, strlen(peer)) : 1;
}

/*
 * In the first epoch a daemon leads by its configuration, from its start. A later epoch belongs to
 * the daemon that was promoted, and a copy of its store has the weakest claim. An old record of
 * a promotion does not say who was promoted, and may not say when.
 */
static int64_t pair_first_claim(const struct pair *pair, struct db_txn *txn, uint64_t epoch)
{
	const int64_t promoted_ms = changes_standing(txn).promoted_ms;
	const uint64_t promoter = changes_origin(txn).promoter;
	const bool is_own = promoter ? promoter == pair_identity(pair)
				     : pair->service->options.leader.target != NULL;

	if (epoch == 1)
		return clock_wall_ms();
	if (changes_role(txn) != CHANGES_PROMOTED || !is_own)
		return PAIR_WEAKEST_MS;
	return promoted_ms ? promoted_ms : PAIR_WEAKEST_MS + 1;
}

/* A backup that knows no peer may be older than the standby, if the policy allows one. */
static bool pair_is_alone(const struct pair *pair, struct db_txn *txn)
{
	struct policy_ref *policy = service_ref_policy(pair->service);
	const bool may_be_followed = policy_first_user(policy->policy, POLICY_FOLLOW) != NULL;
	struct writer_log_stat log;

	policy_unref(policy);
	writer_log_stat(pair->writer, &log);
	return log.is_shared ||
	       !(may_be_followed || pair->service->options.leader.target || changes_had_peer(txn));
}

static int pair_recall(struct pair *pair)
{
	struct changes_standing standing;
	struct changes_place head = {0};
	int64_t handover_ms;
	struct db_txn txn;
	int error = db_begin_read(pair->service->options.db, &txn);

	if (error)
		return error;
	standing = changes_standing(&txn);
	handover_ms = changes_handover_ms(&txn);
	error = changes_head(&txn, &head);
	atomic_init(&pair->since_ms, pair_first_claim(pair, &txn, head.epoch));
	if (pair_is_alone(pair, &txn)) {
		writer_change_role(pair->writer, WRITER_VOUCH);
		writer_change_role(pair->writer, WRITER_CONFIRM);
	}
	error = error ? error : txn.error;
	db_abort(&txn);
	return error ? error : follow_new(pair->service, &standing, handover_ms, &pair->follow);
}

int pair_open(struct service *service, struct pair **out)
{
	struct pair *pair = calloc(1, sizeof(*pair));
	int error;

	if (!pair)
		return BM_ENOMEM;
	pthread_mutex_init(&pair->lock, NULL);
	pair->service = service;
	pair->writer = service->options.writer;
	pair->retry_ms = PAIR_RETRY_MS;
	pair->link.service = service;
	pair->link.wake_fd = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
	pair->link.credentials = link_new_credentials(&service->options.leader);
	error = pair->link.wake_fd < 0 || !pair->link.credentials ? BM_ENOMEM : pair_recall(pair);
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
	credentials_unref(pair->link.credentials);
	follow_free(pair->follow);
	pthread_mutex_destroy(&pair->lock);
	free(pair);
}
