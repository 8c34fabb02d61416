#include "follow.h"

#include <stdlib.h>

#include "base/clock.h"
#include "base/log.h"
#include "base/steady.h"
#include "place.h"
#include "service/replication/agreement/agreement.h"
#include "store/audit/fork.h"

/* A standby that answers nothing collects so many changes, or bytes, before it writes them. */
#define FOLLOW_CHANGES 6144
#define FOLLOW_BYTES   ((size_t)32 << 20)
/* The leader sends something twice a second. Without that the lag is unknown. */
#define FOLLOW_HEARD_NS (3 * CLOCK_NS_PER_SEC)
/* How often a standby without new changes stores that it is in step. */
#define FOLLOW_SAVE_NS (5 * CLOCK_NS_PER_SEC)

struct follow {
	struct service *service;

	pthread_mutex_t lock; /* of what others look at */
	struct follow_state shown;
	int64_t heard_ns;

	_Atomic int64_t handover_ms; /* the writer's thread may clear it */

	/* The thread's own. */
	struct follow_state state;
	struct audit_replay_due leader_due; /* its round is 0 or 1 */
	uint64_t here;                      /* the last change in the store */
	struct changes_batch held;
	size_t whole;     /* so many of them end with the end of a write */
	int64_t saved_ns; /* when the state was last stored; 0 if that is due */
};

/* A job of the writer: the whole writes that are held, and the state after them. */
struct follow_job {
	struct writer_job job;
	const struct follow *follow;
	const struct follow_state *state;
	bool is_in_step; /* the leader has no more */
	size_t n;        /* the changes that this transaction has taken */
};

static enum changes_refusal follow_refusal_to_store(int error)
{
	return !error                ? CHANGES_NOT_REFUSED
	       : error == BM_EPRUNED ? CHANGES_PRUNED
				     : CHANGES_DIVERGED;
}

static int follow_refusal_from_store(enum changes_refusal refusal)
{
	return refusal == CHANGES_NOT_REFUSED ? 0
	       : refusal == CHANGES_PRUNED    ? BM_EPRUNED
					      : BM_EDIVERGED;
}

/* The log will end at a change of the leader. A store that is in step lacks nothing any more. */
static void follow_store_origin(const struct follow_job *own, struct db_txn *txn)
{
	struct changes_origin origin = changes_origin(txn);

	if (!own->n && !own->is_in_step)
		return;
	origin.followed = own->follow->here + own->n;
	if (own->is_in_step)
		origin.doubt = CHANGES_NO_DOUBT;
	else if (origin.doubt == CHANGES_RESTORED_ALONE)
		origin.doubt = CHANGES_RESTORED_PAIRED;
	changes_set_origin(txn, &origin);
}

/* A standby in step has the people that its leader has, and no others. */
static void follow_store_replay_due(const struct follow *follow, struct db_txn *txn)
{
	const struct audit_replay_due *leader = &follow->leader_due;
	struct audit_replay_due due = audit_decide_replay(audit_replay_due(txn), leader->round);

	due.pending = leader->pending;
	if (leader->since_ms)
		due.since_ms = leader->since_ms;
	audit_set_replay_due(txn, due);
}

static int follow_apply(struct writer_job *job, struct gallery_store *store, struct db_txn *txn)
{
	struct follow_job *own = (void *)job;
	const struct follow *follow = own->follow;
	struct writer *writer = follow->service->options.writer;
	struct changes_standing standing = changes_standing(txn);
	struct changes_place head;
	int error = changes_head(txn, &head);

	(void)store;
	if (error)
		return error;
	/* It was promoted meanwhile. A promotion in this very group has only moved the head yet. */
	if (writer_role(writer) != WRITER_FOLLOWS || head.sequence != follow->here)
		return BM_ECANCELLED;
	/* It has yielded the lead, and must not claim it again after a restart. */
	if (changes_role(txn) == CHANGES_PROMOTED)
		changes_set_role(txn, CHANGES_SUPERSEDED);
	error = writer_follow(writer, txn, follow->held.entries, true, &own->n);
	if (error)
		return error;
	if (own->n == follow->whole)
		standing.in_step_ms = own->state->in_step_ms;
	else
		own->is_in_step = false;
	standing.refusal = follow_refusal_to_store(own->state->refusal);
	changes_set_standing(txn, &standing);
	follow_store_origin(own, txn);
	if (own->is_in_step)
		follow_store_replay_due(follow, txn);
	return changes_set_handover(txn, atomic_load(&follow->handover_ms));
}

/* Writes as many of the whole writes as one transaction takes. An error drops all of them. */
static int follow_commit(struct follow *follow, const struct follow_state *state, bool is_in_step)
{
	struct follow_job own = {
		.job = {.apply = follow_apply, .deadline_ns = CLOCK_FOREVER},
		.follow = follow,
		.state = state,
		.is_in_step = is_in_step,
		.n = follow->whole,
	};
	size_t n;
	int error;

	error = writer_run(follow->service->options.writer, &own.job);
	follow->saved_ns = error ? 0 : clock_monotonic_ns();
	n = error ? follow->whole : own.n;
	follow->here += error ? 0 : n;
	follow->whole -= n;
	changes_batch_drop(&follow->held, n);
	return n ? error : 0;
}

/*
 * Waits until the whole writes and the state are on disk; meanwhile the leader sends no more. If
 * the state alone cannot be stored, the store keeps an older one, and the standby goes on.
 */
static int follow_write(struct follow *follow, const struct follow_state *state, bool is_in_step)
{
	int error;

	do
		error = follow_commit(follow, state, is_in_step);
	while (follow->whole);
	return error;
}

static void follow_show(struct follow *follow, bool is_heard)
{
	pthread_mutex_lock(&follow->lock);
	follow->shown = follow->state;
	if (is_heard)
		follow->heard_ns = clock_monotonic_ns();
	pthread_mutex_unlock(&follow->lock);
}

static int follow_hold(struct follow *follow, const Biomatch__V1__Change *from, uint64_t head)
{
	struct changes_entry entry = {.sealed = {from->sealed.data, from->sealed.len},
				      .proof = {from->proof.data, from->proof.len},
				      .continues = from->continues_write};
	int error = place_from_wire(from->place, &entry.place);

	if (error || !from->time || wire_time_ms(from->time, &entry.time_ms))
		return BM_EPROTO;
	if (follow->held.n &&
	    writer_is_new_write(&follow->held.entries[follow->held.n - 1], &entry))
		follow->whole = follow->held.n;
	error = changes_batch_add(&follow->held, &entry);
	if (!error && entry.place.sequence == head)
		follow->whole = follow->held.n;
	return error;
}

/* While this standby is too old to answer, it writes many changes at once. */
static bool follow_write_is_due(const struct follow *follow, bool reaches_head)
{
	if (!follow->whole)
		return reaches_head && (!follow->saved_ns || !follow->state.is_connected ||
					clock_monotonic_ns() - follow->saved_ns >= FOLLOW_SAVE_NS);
	return reaches_head || !writer_may_read(follow->service->options.writer) ||
	       follow->held.n > FOLLOW_CHANGES || follow->held.bytes >= FOLLOW_BYTES;
}

/* The leader's log ends at head with this tally, and all that it has sent is held. */
static int follow_advance(struct follow *follow, uint64_t head, uint64_t tally)
{
	const bool reaches_head = follow->here + follow->whole >= head;
	struct follow_state next = follow->state;
	int error = 0;

	if (reaches_head && !next.is_leaderless)
		next.in_step_ms = clock_wall_ms();
	if (follow_write_is_due(follow, reaches_head))
		error = follow_write(follow, &next, reaches_head);
	next.lag = follow->state.lag = head > follow->here ? head - follow->here : 0;
	if (error)
		return error;
	next.is_connected = true;
	next.refusal = agreement_compare(follow->service, head, tally) ? BM_EDIVERGED : 0;
	if (next.refusal != follow->state.refusal)
		follow->saved_ns = 0;
	if (!follow->state.is_connected)
		log_notice("standby_connected", "leader=%s",
			   follow->service->options.leader.target);
	follow->state = next;
	if (reaches_head)
		writer_set_fresh(follow->service->options.writer);
	follow_show(follow, true);
	return 0;
}

static void follow_take_replay_due(struct follow *follow,
				   const Biomatch__V1__StreamChangesResponse *from)
{
	struct audit_replay_due due = {
		.round = from->awaits_replay,
		.pending = from->awaits_replay_after_promotion ? AUDIT_PROMOTED : AUDIT_NO_LOSS};

	if (from->lost_since && wire_time_ms(from->lost_since, &due.since_ms))
		due.since_ms = 0;
	if (memcmp(&due, &follow->leader_due, sizeof(due)) != 0)
		follow->saved_ns = 0;
	follow->leader_due = due;
}

/* The next write stores it. */
static void follow_set_handover(struct follow *follow, bool is_handed_over)
{
	const int64_t at_ms = is_handed_over ? clock_latest_ms() : 0;

	if (atomic_exchange(&follow->handover_ms, at_ms) != at_ms)
		follow->saved_ns = 0;
}

static int follow_take(void *ctx, const ProtobufCMessage *message)
{
	const Biomatch__V1__StreamChangesResponse *from = WIRE_AS(StreamChangesResponse, message);
	struct follow *follow = ctx;
	int64_t sent_ms;
	int error = 0;

	/* It was promoted meanwhile. */
	if (writer_role(follow->service->options.writer) != WRITER_FOLLOWS)
		return BM_ECANCELLED;
	if (!from->head)
		return BM_EPROTO;
	if (from->sent_at && !wire_time_ms(from->sent_at, &sent_ms))
		steady_hear(sent_ms);
	follow->state.is_leaderless = !from->leads_since;
	if (from->leads_since || from->head->sequence != follow->here)
		follow_set_handover(follow, false);
	follow_take_replay_due(follow, from);
	for (size_t i = 0; !error && i < from->n_changes; i++)
		error = follow_hold(follow, from->changes[i], from->head->sequence);
	return error ? error : follow_advance(follow, from->head->sequence, from->tally);
}

/* A peer that merely lacks changes of this standby is no reason against its promotion. */
static int follow_refusal(const struct follow *follow, const struct link *link,
			  const struct rank *rank)
{
	if (rank->order == RANK_DIVERGED)
		return BM_EDIVERGED;
	if (rank->order == RANK_AHEAD)
		return follow->state.refusal;
	return link_ended_with(link, BM_EPRUNED)     ? BM_EPRUNED
	       : link_ended_with(link, BM_EDIVERGED) ? BM_EDIVERGED
						     : follow->state.refusal;
}

/* The whole writes that have arrived are not lost with the leader. A part of a write is dropped. */
static void follow_finish(struct follow *follow, struct link *link, int refusal)
{
	struct follow_state *state = &follow->state;
	const uint64_t head = follow->here + state->lag;
	/* A stream that has begun ends with SHUTTING_DOWN only after the last change. */
	const bool is_handed_over = link_ended_with(link, BM_EDRAIN) && state->is_connected &&
				    !state->is_leaderless && !state->lag && !follow->held.n;
	int error = 0;

	if (is_handed_over)
		follow_set_handover(follow, true);
	if (state->is_connected || refusal != state->refusal)
		follow->saved_ns = 0;
	state->is_connected = state->is_leaderless = false;
	state->refusal = refusal;
	if (follow->whole || !follow->saved_ns)
		error = follow_write(follow, state, false);
	if (error)
		link_fail(link, error);
	changes_batch_drop(&follow->held, follow->held.n);
	state->lag = head > follow->here ? head - follow->here : 0;
	follow_show(follow, false);
	if (is_handed_over)
		log_notice("handover_received", "change=%llu", (unsigned long long)head);
}

bool follow_once(struct follow *follow, struct link *link, const struct rank *rank)
{
	const struct link_question question = {
		.rank = rank, .idle_ms = FOLLOW_IDLE_MS, .take = follow_take, .ctx = follow};
	bool was_connected;

	follow->here = rank->own.head.sequence;
	link_stream(link, &question);
	was_connected = follow->state.is_connected;
	follow_finish(follow, link, follow_refusal(follow, link, rank));
	return was_connected;
}

bool follow_hear_comparison(struct follow *follow, const struct link *link, const struct rank *rank)
{
	const bool is_same = rank && rank->order == RANK_SAME;
	const bool leads = rank && rank->peer.since_ms;

	if (is_same && leads && link_ended_with(link, BM_EDRAIN)) {
		/* The end of the stream was lost with the link. */
		if (!atomic_load(&follow->handover_ms))
			follow_set_handover(follow, true);
		follow_save(follow);
		return true;
	}
	/*
	 * A peer that is back as a standby writes nothing. One that refuses the call may lead,
	 * unless its disk is full: then it can neither write nor answer while it stops.
	 */
	if (rank ? leads || !is_same
		 : link->end.kind == LINK_REFUSED && !link_ended_with(link, BM_EFULL)) {
		follow_set_handover(follow, false);
		follow_save(follow);
	}
	return false;
}

int follow_hear_claim(struct follow *follow, struct db_txn *txn)
{
	atomic_store(&follow->handover_ms, 0);
	return changes_set_handover(txn, 0);
}

void follow_save(struct follow *follow)
{
	if (follow->saved_ns)
		return;
	follow->here = writer_position(follow->service->options.writer);
	/* After a failure, the state is still due. */
	(void)follow_write(follow, &follow->state, false);
}

void follow_forget(struct follow *follow)
{
	follow->state = (struct follow_state){0};
	atomic_store(&follow->handover_ms, 0);
	follow->saved_ns = 0;
	follow_show(follow, false);
}

struct follow_state follow_look(struct follow *follow)
{
	struct follow_state state;

	pthread_mutex_lock(&follow->lock);
	state = follow->shown;
	state.knows_lag =
		state.is_connected && clock_monotonic_ns() - follow->heard_ns < FOLLOW_HEARD_NS;
	pthread_mutex_unlock(&follow->lock);
	state.handover_ms = atomic_load(&follow->handover_ms);
	return state;
}

int follow_new(struct service *service, const struct changes_standing *stored, int64_t handover_ms,
	       struct follow **out)
{
	struct follow *follow = calloc(1, sizeof(*follow));

	if (!follow)
		return BM_ENOMEM;
	follow->service = service;
	follow->state.in_step_ms = stored->in_step_ms;
	follow->state.refusal = follow_refusal_from_store(stored->refusal);
	follow->shown = follow->state;
	atomic_init(&follow->handover_ms, handover_ms);
	pthread_mutex_init(&follow->lock, NULL);
	*out = follow;
	return 0;
}

void follow_free(struct follow *follow)
{
	if (!follow)
		return;
	pthread_mutex_destroy(&follow->lock);
	free(follow);
}
