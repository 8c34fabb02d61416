/*
 * One thread feeds all streams. Each holds one message at a time and gets the next once its client
 * has received that, so a slow standby costs no memory and keeps nobody waiting.
 *
 * A leader that stops ends its standby's stream with SHUTTING_DOWN after the last change. That end
 * is the standby's proof of a handover. The leader cannot see it arrive. But a standby calls again
 * after every stream, and first compares the logs, which shows the leader that nothing is missing.
 */
#include "feeder.h"

#include <poll.h>
#include <stdlib.h>

#include "base/clock.h"
#include "base/log.h"
#include "base/pulse.h"
#include "base/steady.h"
#include "pair.h"
#include "place.h"
#include "service/core/awaited.h"
#include "service/core/ending.h"
#include "store/db/db.h"

#define FEED_STREAMS 16
/* A message ends behind the change that reaches this, far below what clients take at once. */
#define FEED_BYTES   ((size_t)1 << 20)
#define FEED_CHANGES 1000
/* The fields of a message, and copies of its bodies after a key rotation. */
#define FEED_MEMORY (((size_t)1 << 20) + FEED_BYTES + CHANGES_BODY_MAX)
/* After so long without a change a standby hears that there is none. */
#define FEED_HEARTBEAT_NS (CLOCK_NS_PER_SEC / 2)
/* How often a daemon that stops looks for the end of its calls, and for its standby. */
#define FEED_GLANCE_MS 10
/* After so long without a stream, it says in the log whom it waits for. */
#define FEED_ABSENT_NS (2 * CLOCK_NS_PER_SEC)

struct feed_stream {
	struct service_call *call; /* NULL for a free place */
	uint64_t next;             /* the change that comes next */
	int64_t sent_ns;
	bool received, cancelled;
};

struct feeder {
	struct service *service;
	pthread_t thread;
	struct pulse pulse;
	struct arena arena; /* the thread's own */

	pthread_mutex_t lock; /* of what follows */
	pthread_cond_t changed;
	struct feed_stream streams[FEED_STREAMS];
	uint64_t head; /* the last change on disk */
	bool draining, closing;
	bool was_followed;   /* a standby has had a stream since the start */
	bool is_final;       /* no further change can come */
	bool is_handed_over; /* the standby has shown that it has the last one */

	bool refuses_calls; /* under the service's lock */
};

/* A change on its way into a message. */
struct feed_item {
	struct changes_entry entry;
	Biomatch__V1__Change change;
	Biomatch__V1__ChangePlace place;
	Google__Protobuf__Timestamp time;
};

static ProtobufCBinaryData feed_bytes(struct bytes from)
{
	return (ProtobufCBinaryData){from.len, (uint8_t *)(uintptr_t)from.data};
}

static Biomatch__V1__Change *feed_item_to_wire(struct feed_item *item)
{
	biomatch__v1__change__init(&item->change);
	google__protobuf__timestamp__init(&item->time);
	place_to_wire(&item->entry.place, &item->place);
	wire_set_time(&item->time, item->entry.time_ms);
	item->change.place = &item->place;
	item->change.time = &item->time;
	item->change.sealed = feed_bytes(item->entry.sealed);
	item->change.proof = feed_bytes(item->entry.proof);
	item->change.continues_write = item->entry.continues;
	return &item->change;
}

/* Adds the changes from `next` on, as many as fit into a message. */
static int feed_read(struct feeder *feeder, struct db_txn *txn, uint64_t next, uint64_t last,
		     Biomatch__V1__StreamChangesResponse *out)
{
	size_t n = last + 1 - next < FEED_CHANGES ? last + 1 - next : FEED_CHANGES, bytes = 0;
	struct arena *arena = &feeder->arena;
	struct feed_item *items = arena_alloc(arena, (n + 1) * sizeof(*items));

	out->changes = arena_alloc(arena, (n + 1) * sizeof(*out->changes));
	if (!items || !out->changes)
		return BM_ENOMEM;
	for (; out->n_changes < n && bytes < FEED_BYTES; out->n_changes++) {
		struct feed_item *item = &items[out->n_changes];
		int error = changes_get(txn, next + out->n_changes, &item->entry);

		if (!error)
			error = changes_export(feeder->service->options.keys, arena, &item->entry);
		if (error)
			return error;
		out->changes[out->n_changes] = feed_item_to_wire(item);
		bytes += item->entry.sealed.len;
	}
	return 0;
}

static void feed_describe_loss(const struct service *service, struct db_txn *txn,
			       Google__Protobuf__Timestamp *since,
			       Biomatch__V1__StreamChangesResponse *out)
{
	const struct audit_replay_due due = audit_replay_due(txn);

	if (!awaited_replay(service, txn))
		return;
	out->awaits_replay_after_promotion = audit_awaits_after_promotion(due);
	out->awaits_replay = !out->awaits_replay_after_promotion;
	wire_set_time(since, due.since_ms);
	out->lost_since = due.since_ms ? since : NULL;
}

/* Sends what comes next, or that there is nothing. */
static int feed_send(struct feeder *feeder, const struct feed_stream *stream, uint64_t *n)
{
	Biomatch__V1__StreamChangesResponse out = BIOMATCH__V1__STREAM_CHANGES_RESPONSE__INIT;
	Google__Protobuf__Timestamp since = GOOGLE__PROTOBUF__TIMESTAMP__INIT, sent = since;
	Google__Protobuf__Timestamp lost = since;
	const int64_t since_ms = pair_leads_since_ms(feeder->service->pair);
	Biomatch__V1__ChangePlace place;
	struct changes_place head;
	struct db_txn txn;
	int error = db_begin_read(feeder->service->options.db, &txn);

	if (error)
		return error;
	error = changes_head(&txn, &head);
	if (!error)
		error = feed_read(feeder, &txn, stream->next, head.sequence, &out);
	if (!error) {
		place_to_wire(&head, &place);
		out.head = &place;
		out.tally = gallery_tally(&txn);
		feed_describe_loss(feeder->service, &txn, &lost, &out);
		wire_set_time(&since, since_ms);
		out.leads_since = since_ms ? &since : NULL;
		wire_set_time(&sent, steady_vouch());
		out.sent_at = sent.seconds ? &sent : NULL;
		call_send(stream->call, &out.base);
	}
	db_abort(&txn);
	arena_reset(&feeder->arena);
	*n = out.n_changes;
	return error;
}

/* Under the lock. */
static unsigned feeder_count(const struct feeder *feeder)
{
	unsigned n = 0;

	for (size_t i = 0; i < FEED_STREAMS; i++)
		n += feeder->streams[i].call != NULL;
	return n;
}

/*
 * Under the lock. No further call begins, because connections are still open, and a busy daemon
 * would never be without one. Returns whether no call is left that could still change something.
 */
static bool feeder_try_finish(struct feeder *feeder)
{
	struct service *service = feeder->service;

	pthread_mutex_lock(&service->lock);
	feeder->refuses_calls = true;
	feeder->is_final |= service->open <= feeder_count(feeder);
	pthread_mutex_unlock(&service->lock);
	return feeder->is_final;
}

bool feeder_refuses(const struct feeder *feeder, const struct rpc *rpc)
{
	return feeder->refuses_calls && rpc != &stream_changes_rpc;
}

/* Under the lock: 0, or why a stream ends. A standby gets all changes before the daemon ends. */
static int feeder_ends(struct feeder *feeder, const struct feed_stream *stream)
{
	if (stream->cancelled)
		return BM_ECANCELLED;
	if (writer_role(feeder->service->options.writer) == WRITER_SUPERSEDED)
		return writer_may_change(feeder->service->options.writer);
	return feeder->draining && stream->received && stream->next > feeder->head &&
			       feeder_try_finish(feeder)
		       ? BM_EDRAIN
		       : 0;
}

/* Under the lock: a stream with something to do; NULL for none. */
static struct feed_stream *feeder_pick(struct feeder *feeder)
{
	int64_t now = clock_monotonic_ns();

	for (struct feed_stream *s = feeder->streams; s < feeder->streams + FEED_STREAMS; s++) {
		if (s->call && (feeder_ends(feeder, s) ||
				(s->received && (s->next <= feeder->head ||
						 now - s->sent_ns >= FEED_HEARTBEAT_NS))))
			return s;
	}
	return NULL;
}

/* Feeds a stream, or ends it; under the lock, which is released meanwhile. */
static void feeder_serve(struct feeder *feeder, struct feed_stream *stream)
{
	struct service_call *call = stream->call;
	int error = feeder_ends(feeder, stream);
	uint64_t n = 0;

	if (!error) {
		stream->received = false;
		stream->sent_ns = clock_monotonic_ns();
		pulse_expect(&feeder->pulse, stream->sent_ns);
		pthread_mutex_unlock(&feeder->lock);
		error = feed_send(feeder, stream, &n);
		pthread_mutex_lock(&feeder->lock);
		stream->next += n;
	}
	if (!error)
		return;
	/* The transport's thread finds the call no more. */
	stream->call = NULL;
	pthread_mutex_unlock(&feeder->lock);
	call_end(call, error);
	pthread_mutex_lock(&feeder->lock);
}

static void *feeder_run(void *arg)
{
	struct feeder *feeder = arg;

	pthread_setname_np(pthread_self(), "changes");
	pthread_mutex_lock(&feeder->lock);
	for (;;) {
		struct feed_stream *stream = feeder_pick(feeder);

		if (stream)
			feeder_serve(feeder, stream);
		else if (feeder->closing)
			break;
		else
			pulse_wait(&feeder->pulse, &feeder->changed, &feeder->lock,
				   feeder->draining ? FEED_GLANCE_MS * CLOCK_NS_PER_MS
						    : FEED_HEARTBEAT_NS);
	}
	pthread_mutex_unlock(&feeder->lock);
	pulse_end(&feeder->pulse);
	return NULL;
}

/* On the writer's thread. */
static void feeder_committed(void *ctx, uint64_t position)
{
	struct feeder *feeder = ctx;

	pthread_mutex_lock(&feeder->lock);
	feeder->head = position;
	pthread_cond_signal(&feeder->changed);
	pthread_mutex_unlock(&feeder->lock);
}

int feeder_open(struct service *service, struct feeder **out)
{
	struct feeder *feeder = calloc(1, sizeof(*feeder));

	if (!feeder)
		return BM_ENOMEM;
	feeder->service = service;
	feeder->head = writer_position(service->options.writer);
	pulse_init(&feeder->pulse);
	arena_init(&feeder->arena, FEED_MEMORY);
	pthread_mutex_init(&feeder->lock, NULL);
	pthread_cond_init(&feeder->changed, NULL);
	if (pthread_create(&feeder->thread, NULL, feeder_run, feeder)) {
		pthread_cond_destroy(&feeder->changed);
		pthread_mutex_destroy(&feeder->lock);
		free(feeder);
		return BM_ENOMEM;
	}
	writer_listen(service->options.writer, feeder_committed, feeder);
	*out = feeder;
	return 0;
}

/* Sets a flag that the thread looks at. */
static void feeder_tell(struct feeder *feeder, bool *flag)
{
	pthread_mutex_lock(&feeder->lock);
	*flag = true;
	pthread_cond_signal(&feeder->changed);
	pthread_mutex_unlock(&feeder->lock);
}

void feeder_drain(struct feeder *feeder)
{
	feeder_tell(feeder, &feeder->draining);
}

static bool feeder_leads_pair(const struct feeder *feeder)
{
	const struct service_options *options = &feeder->service->options;

	return !options->cluster.log && writer_claims_lead(options->writer);
}

/* An unreadable record counts as yes. */
static bool feeder_ever_had_standby(const struct feeder *feeder)
{
	struct db_txn txn;
	bool was_followed;

	if (db_begin_read(feeder->service->options.db, &txn))
		return true;
	was_followed = changes_standing(&txn).was_followed || txn.error;
	db_abort(&txn);
	return was_followed;
}

bool service_hand_over(struct service *service, uint32_t wait_ms, bool (*hurry)(void *ctx),
		       void *ctx)
{
	struct feeder *feeder = service->feeder;
	int64_t now = clock_monotonic_ns(), absent_ns = now + FEED_ABSENT_NS;
	const int64_t end_ns = now + wait_ms * CLOCK_NS_PER_MS;
	bool is_handed_over, was_followed, is_hurried = false;

	for (;; now = clock_monotonic_ns()) {
		if (!feeder_leads_pair(feeder))
			return true;
		pthread_mutex_lock(&feeder->lock);
		is_handed_over = feeder->is_handed_over;
		was_followed = feeder->was_followed;
		if (feeder_count(feeder))
			absent_ns = now + FEED_ABSENT_NS;
		pthread_mutex_unlock(&feeder->lock);
		/* A standby that has been away since the start must not slow every restart down. */
		if (is_handed_over || !was_followed || is_hurried || now >= end_ns)
			break;
		if (now >= absent_ns) {
			log_warning("standby_awaited", "left_ms=%lld",
				    (long long)((end_ns - now) / CLOCK_NS_PER_MS));
			absent_ns = CLOCK_FOREVER;
		}
		(void)poll(NULL, 0, FEED_GLANCE_MS);
		is_hurried = hurry(ctx);
	}
	if (is_handed_over)
		log_notice("handed_over", "change=%llu",
			   (unsigned long long)writer_position(service->options.writer));
	else if (was_followed || feeder_ever_had_standby(feeder))
		log_error("not_handed_over", "message=%s",
			  "the standby may lack erasures and enrolments; before you promote it, "
			  "start this daemon again, wait until the standby follows, and stop it "
			  "again");
	return !is_hurried;
}

void feeder_close(struct feeder *feeder)
{
	if (!feeder)
		return;
	writer_listen(feeder->service->options.writer, NULL, NULL);
	feeder_tell(feeder, &feeder->closing);
	pthread_join(feeder->thread, NULL);
	arena_deinit(&feeder->arena);
	pthread_cond_destroy(&feeder->changed);
	pthread_mutex_destroy(&feeder->lock);
	free(feeder);
}

uint32_t feeder_late_ms(const struct feeder *feeder)
{
	return pulse_late_ms(&feeder->pulse, clock_monotonic_ns());
}

unsigned feeder_streams(struct feeder *feeder)
{
	unsigned n;

	pthread_mutex_lock(&feeder->lock);
	n = feeder_count(feeder);
	pthread_mutex_unlock(&feeder->lock);
	return n;
}

struct changes_call {
	uint64_t next;    /* the first change to send */
	struct rank rank; /* if the caller has named its place */
	char refusal[PEER_HISTORY_LEN];
};

static int changes_prepare(struct service_call *call)
{
	const Biomatch__V1__StreamChangesRequest *request = CALL_REQUEST(call, StreamChanges);
	struct changes_place place;
	int64_t since_ms, sent_ms;
	int error = call_allow(call, request->purpose, NULL);

	if (!error && request->after && place_from_wire(request->after, &place))
		error = call_fail(call, BM_EINVAL, "after.hash", NULL);
	if (!error && request->compare && place_from_wire(request->compare, &place))
		error = call_fail(call, BM_EINVAL, "compare.hash", NULL);
	if (!error && request->leads_since && wire_time_ms(request->leads_since, &since_ms))
		error = call_fail(call, BM_EINVAL, "leads_since", NULL);
	if (!error && request->sent_at && !wire_time_ms(request->sent_at, &sent_ms))
		steady_hear(sent_ms);
	return error;
}

/* A caller that names its place is the peer, and may show that this daemon has lost the lead. */
static int changes_hear_peer(struct service_call *call, struct db_txn *txn, struct rank *rank)
{
	const Biomatch__V1__StreamChangesRequest *request = CALL_REQUEST(call, StreamChanges);
	struct writer_log_stat log;
	int error = place_rank_from_wire(txn, request->after, request->leads_since,
					 request->history, rank);

	if (error)
		return error;
	rank_set_version(rank, call->client.version);
	/* Nobody takes the lead of daemons that share a log. */
	writer_log_stat(call->service->options.writer, &log);
	if (log.is_shared)
		return 0;
	error = pair_hear(call, txn, rank);
	if (rank_is_refused(rank))
		return error;
	return !error && rank->order == RANK_BEHIND && !rank->peer.since_ms ? BM_EWENTBACK : error;
}

/* The first change to send. */
static int changes_find_next(struct db_txn *txn, const Biomatch__V1__StreamChangesRequest *request,
			     uint64_t *next)
{
	struct changes_place base, head, after;
	int error = changes_base(txn, &base);

	if (!error && request->after) {
		*next = request->after->sequence + 1;
		error = place_from_wire(request->after, &after);
		return error ? error : changes_find(txn, &after);
	}
	if (!error)
		error = changes_head(txn, &head);
	if (error)
		return error;
	*next = request->first ? request->first : base.sequence + 1;
	if (*next <= base.sequence)
		return BM_EPRUNED;
	return *next > head.sequence + 1 ? BM_EDIVERGED : 0;
}

/* A refusal is an outcome: it must not undo that the lead is lost. */
static int changes_apply(struct service_call *call, struct db_txn *txn, struct outcome *outcome)
{
	const Biomatch__V1__StreamChangesRequest *request = CALL_REQUEST(call, StreamChanges);
	const struct writer *writer = call->service->options.writer;
	struct changes_call *state = call->state;
	int error;

	if (request->compare)
		return place_rank_from_wire(txn, request->compare, NULL, NULL, &state->rank);
	error = request->after ? changes_hear_peer(call, txn, &state->rank) : 0;
	/* What it wrote after its epoch ended belongs to no history. */
	if (!error && writer_role(writer) == WRITER_SUPERSEDED)
		error = writer_may_change(writer);
	if (!error && rank_is_refused(&state->rank)) {
		rank_describe_refusal(&state->rank, state->refusal);
		error = call_fail(call, BM_EPEEROLD, NULL, state->refusal);
	}
	if (!error)
		error = changes_find_next(txn, request, &state->next);
	if (error != BM_ESUPERSEDED && error != BM_EWENTBACK && error != BM_EPRUNED &&
	    error != BM_EDIVERGED && error != BM_EPEEROLD)
		return error;
	outcome->verdict = "REFUSED";
	outcome->reason = error;
	return 0;
}

/* From here on the feeder's thread ends the call. */
static int changes_open_stream(struct service_call *call)
{
	const Biomatch__V1__StreamChangesRequest *request = CALL_REQUEST(call, StreamChanges);
	const bool is_standby = request->after && !request->leads_since;
	const struct changes_call *state = call->state;
	struct feeder *feeder = call->service->feeder;
	struct feed_stream *stream = feeder->streams;
	int error = BM_EBUSY;

	pthread_mutex_lock(&feeder->lock);
	while (stream < feeder->streams + FEED_STREAMS && stream->call)
		stream++;
	if (feeder->draining &&
	    (!is_standby || feeder->is_handed_over || !feeder_leads_pair(feeder)))
		error = BM_EDRAIN;
	/* Whoever leaves from here on finds the stream. */
	else if (call_given_up(call))
		error = BM_ECANCELLED;
	else if (stream < feeder->streams + FEED_STREAMS)
		error = 0;
	if (!error) {
		*stream = (struct feed_stream){.call = call, .next = state->next, .received = true};
		feeder->was_followed |= is_standby;
		pthread_cond_signal(&feeder->changed);
	}
	pthread_mutex_unlock(&feeder->lock);
	return error;
}

static void changes_send_comparison(struct service_call *call, const struct rank *rank)
{
	Biomatch__V1__StreamChangesResponse out = BIOMATCH__V1__STREAM_CHANGES_RESPONSE__INIT;
	Google__Protobuf__Timestamp since = GOOGLE__PROTOBUF__TIMESTAMP__INIT;
	Biomatch__V1__PeerHistory history;
	Biomatch__V1__ChangePlace head;

	place_to_wire(&rank->own.head, &head);
	out.head = &head;
	place_history_to_wire(rank, &history);
	out.history = &history;
	out.version = (char *)(uintptr_t)bm_version;
	wire_set_time(&since, rank->own.since_ms);
	out.leads_since = rank->own.since_ms ? &since : NULL;
	call_send(call, &out.base);
}

/* Returns whether the caller has the last change of this leader, which stops. */
static bool changes_end_handover(struct feeder *feeder, const struct rank *rank)
{
	bool has_all;

	pthread_mutex_lock(&feeder->lock);
	has_all = feeder->is_final && rank->own.since_ms && rank->order == RANK_SAME &&
		  rank->own.head.sequence == feeder->head;
	feeder->is_handed_over |= has_all;
	pthread_mutex_unlock(&feeder->lock);
	return has_all;
}

static int changes_open(struct service_call *call)
{
	const Biomatch__V1__StreamChangesRequest *request = CALL_REQUEST(call, StreamChanges);
	struct changes_call *state = call->state;

	if (!request->compare)
		return changes_open_stream(call);
	state->rank.own.since_ms = pair_leads_since_ms(call->service->pair);
	changes_send_comparison(call, &state->rank);
	call_end(call, changes_end_handover(call->service->feeder, &state->rank) ? BM_EDRAIN : 0);
	return 0;
}

/* The client has all that was sent, or has gone. A stream that was ended is not there any more. */
static void changes_note(struct service_call *call, bool is_gone)
{
	struct feeder *feeder = call->service->feeder;

	pthread_mutex_lock(&feeder->lock);
	for (struct feed_stream *s = feeder->streams; s < feeder->streams + FEED_STREAMS; s++) {
		if (s->call == call) {
			s->received = true;
			s->cancelled |= is_gone;
			pthread_cond_signal(&feeder->changed);
		}
	}
	pthread_mutex_unlock(&feeder->lock);
}

static void changes_received(struct service_call *call)
{
	changes_note(call, false);
}

static void changes_cancel(struct service_call *call)
{
	changes_note(call, true);
}

const struct rpc stream_changes_rpc = {
	RPC_OF(AdminService, StreamChanges),
	.operation = POLICY_FOLLOW,
	.state_size = sizeof(struct changes_call),
	.prepare = changes_prepare,
	.apply = changes_apply,
	.audit = true,
	.stream =
		&(const struct rpc_stream){
			.open = changes_open,
			.sent = changes_received,
			.cancel = changes_cancel,
		},
};
