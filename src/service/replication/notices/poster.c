/* The thread of notices.h. Each turn reads the roster, posts, and reads what has changed. */
#include <poll.h>
#include <stdio.h>
#include <sys/param.h>

#include "base/clock.h"
#include "base/log.h"
#include "base/ticker.h"
#include "notices.h"
#include "service/core/route.h"

#define NOTICES_REST_MS  50
#define NOTICES_TURN_NS  (5 * CLOCK_NS_PER_SEC / 2)
#define NOTICES_COUNT_NS (10 * CLOCK_NS_PER_SEC)
/* The time for one query, and for all of them once the daemon stops. */
#define NOTICES_WAIT_NS (2 * CLOCK_NS_PER_SEC)

struct notices {
	struct service *service;
	struct batch_pool *pool;
	const struct notices_topic *topics[ROSTER_TOPICS];
	notices_counter *counter;
	struct ticker ticker;
	_Atomic int64_t stopped_ns; /* 0 unless the thread has run and was stopped */

	/* The thread's own. */
	struct roster_state posted;
	int64_t began_us, due_ns, count_ns; /* the first turn; the next; when the counts are due */
	bool has_lost;
	int error;

	pthread_mutex_t lock; /* of what follows; only the thread changes it */
	struct arena arena;
	struct roster roster;
};

void notices_add_topic(struct service *service, enum roster_topic id,
		       const struct notices_topic *topic)
{
	service->notices->topics[id] = topic;
}

void notices_add_counter(struct service *service, notices_counter *counter)
{
	service->notices->counter = counter;
}

int64_t notices_deadline(const struct service *service)
{
	return (atomic_load(&service->notices->stopped_ns) ?: clock_monotonic_ns()) +
	       NOTICES_WAIT_NS;
}

bool notices_rest(struct service *service)
{
	if (!atomic_load(&service->notices->stopped_ns))
		(void)poll(NULL, 0, NOTICES_REST_MS);
	return !atomic_load(&service->notices->stopped_ns);
}

const struct roster *notices_lock(struct service *service)
{
	pthread_mutex_lock(&service->notices->lock);
	return &service->notices->roster;
}

void notices_unlock(struct service *service)
{
	pthread_mutex_unlock(&service->notices->lock);
}

bool notices_are_partial(struct service *service)
{
	const struct roster *roster = notices_lock(service);
	bool is_partial = !roster->n;

	for (size_t i = 0; i < roster->n; i++) {
		const struct roster_node *node = &roster->nodes[i];

		is_partial |= !node->is_own && !node->is_retired && !roster_fresh_ms(node);
	}
	notices_unlock(service);
	return is_partial;
}

struct batch_pool *notices_pool(const struct service *service)
{
	return service->notices ? service->notices->pool : service->read;
}

/* Posts the state, and those of the first n_topics topics that have changed. */
static int notices_post(struct notices *notices, struct roster_state *state, size_t n_topics,
			struct arena *arena)
{
	struct service *service = notices->service;
	const struct service_cluster *cluster = &service->options.cluster;
	struct sharedlog_notice list[1 + ROSTER_TOPICS] = {
		{.node = cluster->node,
		 .name = ROSTER_NOTICE,
		 .value = {(const uint8_t *)state, sizeof(*state)}}};
	size_t n = 1;
	int error;

	for (size_t i = 0; i < n_topics && notices->topics[i]; i++) {
		const uint64_t before = state->topics[i];

		error = notices->topics[i]->make(service, arena, &list[n].value);
		if (error)
			return error;
		list[n].node = cluster->node;
		snprintf(list[n].name, sizeof(list[n].name), "%s", notices->topics[i]->name);
		state->topics[i] = bytes_checksum(list[n].value.data, list[n].value.len);
		n += state->topics[i] != before;
	}
	error = sharedlog_post(cluster->log, list, n, notices_deadline(service));
	if (!error)
		notices->posted = *state;
	return error;
}

/* The counts are posted before the state that vouches for them, so no failover keeps that alone. */
static int notices_tell(struct notices *notices, const struct roster *roster, bool is_last,
			struct arena *arena)
{
	const struct roster_node *own = roster_find(roster, notices->service->options.cluster.node);
	struct roster_state state = {.at_us = roster->now_us,
				     .counted_us = notices->posted.counted_us};
	int error;

	if (!own || own->is_retired)
		return BM_ELOG;
	notices->has_lost |= own->state.at_us < notices->posted.at_us;
	if (notices->has_lost)
		state.counted_us = 0;
	memcpy(state.topics, own->state.topics, sizeof(state.topics));
	roster_describe(notices->service, &state);
	state.backups = roster_own_backups(notices->service);
	state.vault = backup_vault_read(db_path(notices->service->options.db));
	error = roster_agree_on_replay(notices->service, roster, &state.replay);
	if (error)
		return error;
	/* When the daemon leaves, only the figures outlive their feature. */
	error = notices_post(notices, &state, is_last ? ROSTER_FIGURES + 1 : ROSTER_TOPICS, arena);
	if (error || (state.counted_us && !is_last && clock_monotonic_ns() < notices->count_ns))
		return error;
	error = notices->counter(notices->service, own, notices->has_lost);
	notices->has_lost = false;
	if (error)
		return error;
	notices->count_ns = clock_monotonic_ns() + NOTICES_COUNT_NS - NOTICES_TURN_NS;
	state.counted_us = state.at_us++; /* so that the loss of this post shows, too */
	state.has_stopped = is_last;
	return notices_post(notices, &state, 0, arena);
}

static int notices_read_topic(struct notices *notices, size_t id, struct arena *arena,
			      struct roster_node *node)
{
	const struct roster_node *before = roster_find(&notices->roster, node->name);
	const struct bytes known = before ? before->topics[id] : (struct bytes){0};
	struct sharedlog_notices found = {.node = node->name, .prefix = notices->topics[id]->name};
	int error;

	if (known.data && bytes_checksum(known.data, known.len) == node->state.topics[id]) {
		node->topics[id] = (struct bytes){
			(uint8_t *)arena_strndup(arena, (const char *)known.data, known.len),
			known.len};
		return node->topics[id].data ? 0 : BM_ENOMEM;
	}
	error = sharedlog_next_notices(notices->service->options.cluster.log,
				       notices_deadline(notices->service), arena, &found);
	node->topics[id] = found.page[0].value;
	return error;
}

static int notices_hear_node(struct notices *notices, struct arena *arena, struct roster_node *node)
{
	int error = 0;

	for (size_t i = 0;
	     !error && i < ROSTER_TOPICS && notices->topics[i] && node->state.topics[i]; i++) {
		error = notices_read_topic(notices, i, arena, node);
		if (!error && notices->topics[i]->take &&
		    (notices->topics[i]->outlasts_node || roster_fresh_ms(node)))
			error = notices->topics[i]->take(notices->service, node);
	}
	return error;
}

/* Keeps the roster and its arena, and returns the former arena in its place. */
static int notices_hear(struct notices *notices, struct roster *roster, struct arena *arena)
{
	const struct arena former = notices->arena;
	size_t n = 0;
	int error = 0;

	/* The others need not wait for their next turn to hear of this start. */
	if (!notices->began_us) {
		notices->began_us = roster->now_us;
		error = sharedlog_prompt(notices->service->options.cluster.log, SHAREDLOG_POST,
					 notices_deadline(notices->service));
	}
	for (size_t i = 0; i < roster->n && !error; i++) {
		struct roster_node *node = &roster->nodes[i];

		if (node->is_retired && node->state.at_us < notices->began_us)
			continue;
		error = node->is_own ? 0 : notices_hear_node(notices, arena, node);
		roster->nodes[n++] = *node;
	}
	if (error)
		return error;
	pthread_mutex_lock(&notices->lock);
	notices->roster = (struct roster){roster->now_us, roster->nodes, n, roster->started_us};
	notices->arena = *arena;
	pthread_mutex_unlock(&notices->lock);
	*arena = former;
	return 0;
}

static int notices_turn(struct notices *notices, bool is_last)
{
	struct arena arena = {0}, scratch = {0};
	struct roster roster;
	int error =
		roster_read(notices->service, notices_deadline(notices->service), &arena, &roster);

	if (!error) {
		const int untold = notices_tell(notices, &roster, is_last, &scratch);

		/* After a failover within a turn, the state does not show what is lost. */
		notices->has_lost |= untold == BM_ELOG;
		error = (is_last ? 0 : notices_hear(notices, &roster, &arena)) ?: untold;
	}
	arena_deinit(&scratch);
	arena_deinit(&arena);
	if (error && error != BM_EBUSY && error != notices->error)
		log_notice("notices_not_shared", "reason=%s", bm_error_reason(error));
	return notices->error = error;
}

/* A daemon that has not joined may be using the name of another one, so it posts nothing. */
static void notices_tick(void *ctx)
{
	struct notices *notices = ctx;
	const struct service *service = notices->service;
	const int64_t now_ns = clock_monotonic_ns();
	const bool is_joined = roster_is_joined(service);

	if (sharedlog_take_prompt(service->options.cluster.log, SHAREDLOG_POST) || !is_joined)
		notices->due_ns = notices->count_ns = 0;
	if (is_joined && now_ns >= notices->due_ns && notices_turn(notices, false) != BM_EBUSY)
		notices->due_ns = now_ns + NOTICES_TURN_NS;
}

int notices_open(struct service *service)
{
	const struct batch_pool_options pool = {
		.name = "roster",
		.threads = 2,
		.capacity = service->options.queue,
		.ctx = service,
		.run = route_read,
		.drop = route_drop,
		.cancelled = route_cancelled,
	};
	struct notices *notices;

	if (!service->options.cluster.log)
		return 0;
	notices = service->notices = calloc(1, sizeof(*notices));
	if (!notices)
		return BM_ENOMEM;
	notices->service = service;
	notices->ticker = (struct ticker){.name = "notices",
					  .pause_ms = NOTICES_REST_MS,
					  .tick = notices_tick,
					  .ctx = notices};
	pthread_mutex_init(&notices->lock, NULL);
	return batch_pool_open(&pool, &notices->pool);
}

/* All features have opened by now. If there is no thread to be had, the next tick tries again. */
void notices_start(struct service *service)
{
	struct notices *notices = service->notices;

	if (notices && !notices->ticker.runs && !atomic_load(&notices->stopped_ns))
		(void)!ticker_start(&notices->ticker);
}

void notices_stop(struct service *service)
{
	struct notices *notices = service->notices;

	if (!notices || !notices->ticker.runs)
		return;
	atomic_store(&notices->stopped_ns, clock_monotonic_ns());
	ticker_stop(&notices->ticker);
}

void notices_leave(struct service *service)
{
	struct notices *notices = service->notices;

	if (!atomic_load(&notices->stopped_ns) || !roster_is_joined(service))
		return;
	/* The last writes to the disk do not count against a server that answers. */
	if (notices->error != BM_ELOG)
		atomic_store(&notices->stopped_ns, clock_monotonic_ns());
	(void)notices_turn(notices, true);
}

void notices_close(struct service *service)
{
	struct notices *notices = service->notices;

	if (!notices)
		return;
	if (notices->pool)
		batch_pool_close(notices->pool);
	arena_deinit(&notices->arena);
	pthread_mutex_destroy(&notices->lock);
	free(notices);
}
