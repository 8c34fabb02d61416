#include "scores.h"

#include <math.h>
#include <stdlib.h>
#include <sys/random.h>

#include "base/clock.h"
#include "biomatch/node/v1/commissioning.pb-c.h"
#include "store/writer/jobs.h"
#include "thresholds.h"

#define SCORES_MAX_ENDPOINTS 16384
/*
 * Each write stays in a shared log. So only the scores that an operator may be waiting for are
 * urgent: those of an endpoint's first people, and those after a change of its camera. The other
 * endpoints wait, and then take turns. They add at most 1,440 changes a day from a node, however
 * large the estate is.
 */
#define SCORES_INTERVAL_MS 2000
#define SCORES_AT_ONCE     16
#define SCORES_WAIT_NS     (600 * CLOCK_NS_PER_SEC)
#define SCORES_TURN_NS     (60 * CLOCK_NS_PER_SEC)
/*
 * Log odds are rounded to sixteenths. An exact score could be linked to its audit entry, and so to
 * a person.
 */
#define SCORES_STEPS 16

struct endpoint_scores {
	char networks[PACK_LIVENESS_ID_LEN + 1], endpoint[POLICY_ENDPOINT_LEN];
	struct score_ring waiting;
	size_t added; /* since a step has copied `waiting` */
	int64_t waits_since_ns;
	struct score_ring stored; /* as this node has last written it */
	unsigned after_shift;     /* this many further scores are urgent */
	bool is_urgent;
	struct recent_captures captures;
	unsigned next_capture;
	/* Only the job uses the following. */
	bool is_in_step;
};

struct liveness_scores {
	uint8_t salt[16];
	atomic_bool has_drained;
	pthread_mutex_t lock; /* guards the following and the endpoints, which are never removed */
	int64_t next_turn_ns;
	size_t n;
	uint64_t keys[SCORES_MAX_ENDPOINTS];
	struct endpoint_scores *all[SCORES_MAX_ENDPOINTS];
};

int scores_open(struct service *service)
{
	struct liveness_scores *scores = calloc(1, sizeof(*scores));

	if (!scores)
		return BM_ENOMEM;
	pthread_mutex_init(&scores->lock, NULL);
	service->liveness_scores = scores;
	return getrandom(scores->salt, sizeof(scores->salt), 0) == (ssize_t)sizeof(scores->salt)
		       ? 0
		       : BM_EIO;
}

/* The scores are not worth waiting for a shared log that cannot be reached. */
void scores_drain(struct service *service)
{
	struct writer_log_stat log;

	if (atomic_exchange(&service->liveness_scores->has_drained, true))
		return;
	jobs_stop(service->jobs);
	writer_log_stat(service->options.writer, &log);
	if (!log.is_shared || log.connected)
		jobs_flush(service->jobs, &scores_job);
}

void scores_close(struct service *service)
{
	struct liveness_scores *scores = service->liveness_scores;

	if (!scores)
		return;
	for (size_t i = 0; i < scores->n; i++)
		free(scores->all[i]);
	pthread_mutex_destroy(&scores->lock);
	bytes_wipe(scores->salt, sizeof(scores->salt));
	free(scores);
}

static uint64_t scores_key(struct score_source source)
{
	return bytes_checksum(source.endpoint, strlen(source.endpoint)) ^
	       bytes_checksum(source.networks, strlen(source.networks));
}

/* The caller holds the lock. */
static struct endpoint_scores *scores_find(const struct liveness_scores *scores,
					   struct score_source source)
{
	const uint64_t key = scores_key(source);

	for (size_t i = 0; i < scores->n; i++) {
		if (scores->keys[i] == key)
			return scores->all[i];
	}
	return NULL;
}

/* The caller holds the lock. Returns NULL if there is no room for another endpoint. */
static struct endpoint_scores *scores_enter(struct liveness_scores *scores,
					    struct score_source source)
{
	struct endpoint_scores *one = scores_find(scores, source);

	if (one || scores->n == SCORES_MAX_ENDPOINTS)
		return one;
	one = calloc(1, sizeof(*one));
	if (!one)
		return NULL;
	snprintf(one->networks, sizeof(one->networks), "%s", source.networks);
	snprintf(one->endpoint, sizeof(one->endpoint), "%s", source.endpoint);
	scores->keys[scores->n] = scores_key(source);
	scores->all[scores->n++] = one;
	return one;
}

/* The caller holds the lock. */
static void scores_add_waiting(struct endpoint_scores *one, uint32_t ticket, float odds)
{
	if (!one->waiting.n)
		one->waits_since_ns = clock_monotonic_ns();
	score_ring_add(&one->waiting, ticket, odds);
	one->added++;
	if (one->after_shift)
		one->after_shift--;
	else if (score_ring_has_shifted(&one->stored, &one->waiting))
		one->after_shift = SCORE_RING_LEN;
	one->is_urgent |=
		one->after_shift || (one->stored.n < PROPOSAL_PEOPLE &&
				     score_ring_find(&one->stored, ticket) == one->stored.n);
}

int scores_add(struct service *service, struct score_source source, struct bytes person,
	       float score)
{
	struct liveness_scores *scores = service->liveness_scores;
	const struct bytes parts[] = {
		{scores->salt, sizeof(scores->salt)}, bytes_of_text(source.endpoint), person};
	const float odds = roundf(SCORES_STEPS * proposal_odds(score)) / SCORES_STEPS;
	uint8_t ticket[KEYS_PSEUDONYM_LEN];
	struct endpoint_scores *one;
	const int error = keys_pseudonym(service->options.keys, KEYS_ITEM, parts, 3, ticket);

	if (error)
		return error;
	pthread_mutex_lock(&scores->lock);
	one = scores_enter(scores, source);
	if (one)
		scores_add_waiting(one, bytes_get_be32(ticket), odds);
	pthread_mutex_unlock(&scores->lock);
	return one ? 0 : BM_ENOMEM;
}

int scores_count(struct service *service, struct score_source source, float score, float threshold)
{
	struct liveness_scores *scores = service->liveness_scores;
	struct endpoint_scores *one;

	pthread_mutex_lock(&scores->lock);
	one = scores_enter(scores, source);
	if (one) {
		one->captures.thresholds[one->next_capture] = threshold;
		one->captures.is_below[one->next_capture] = score < threshold;
		one->next_capture = (one->next_capture + 1) % SCORES_CAPTURES;
	}
	pthread_mutex_unlock(&scores->lock);
	return one ? 0 : BM_ENOMEM;
}

const char *scores_endpoint(struct service *service, size_t at)
{
	struct liveness_scores *scores = service->liveness_scores;
	const char *endpoint;

	pthread_mutex_lock(&scores->lock);
	endpoint = at < scores->n ? scores->all[at]->endpoint : NULL;
	pthread_mutex_unlock(&scores->lock);
	return endpoint;
}

static int scores_name(struct score_source source, char out[ITEM_NAME_LEN])
{
	snprintf(out, ITEM_NAME_LEN, SCORES_PREFIX, source.networks);
	return thresholds_end_name(source.endpoint, out);
}

static int scores_load(const struct service *service, struct db_txn *txn,
		       struct score_source source, struct score_ring *out)
{
	const Biomatch__Node__V1__RecentScores *stored;
	ProtobufCMessage *message = NULL;
	char name[ITEM_NAME_LEN];
	struct arena arena = {0};
	int error = scores_name(source, name);

	if (!error)
		error = items_get(service, txn, name,
				  &biomatch__node__v1__recent_scores__descriptor, &arena, &message);
	stored = error ? NULL : (const void *)message;
	out->n = 0;
	for (size_t i = 0; stored && i < stored->n_tickets && i < stored->n_log_odds; i++)
		score_ring_add(out, stored->tickets[i], stored->log_odds[i]);
	arena_deinit(&arena);
	return error == BM_ECORRUPT ? txn->error : error;
}

static int scores_save(const struct service *service, struct db_txn *txn,
		       struct score_source source, struct score_ring *ring)
{
	Biomatch__Node__V1__RecentScores stored = BIOMATCH__NODE__V1__RECENT_SCORES__INIT;
	char name[ITEM_NAME_LEN];

	stored.endpoint = (char *)(uintptr_t)source.endpoint;
	stored.tickets = ring->tickets;
	stored.log_odds = ring->odds;
	stored.n_tickets = stored.n_log_odds = ring->n;
	return scores_name(source, name)
		       ?: items_put_message(service, txn, name, NULL, 0, &stored.base);
}

/* A score leaves the memory after its commit. The memory is read first, so no score is missed. */
int scores_read(struct service *service, struct score_source source, struct score_ring *ring,
		struct recent_captures *captures)
{
	struct liveness_scores *scores = service->liveness_scores;
	const struct endpoint_scores *one;
	struct score_ring waiting;
	struct db_txn txn;
	int error;

	pthread_mutex_lock(&scores->lock);
	one = scores_find(scores, source);
	waiting = one ? one->waiting : (struct score_ring){0};
	*captures = one ? one->captures : (struct recent_captures){0};
	pthread_mutex_unlock(&scores->lock);
	error = db_begin_read(service->options.db, &txn);
	if (error)
		return error;
	error = scores_load(service, &txn, source, ring);
	db_abort(&txn);
	score_ring_merge(ring, &waiting, waiting.n);
	return error;
}

/* Returns the endpoint that has waited longest, if its turn has come. The caller holds the lock. */
static const struct endpoint_scores *scores_find_turn(const struct liveness_scores *scores)
{
	const int64_t now_ns = clock_monotonic_ns();
	const struct endpoint_scores *first = NULL;

	for (size_t i = 0; now_ns >= scores->next_turn_ns && i < scores->n; i++) {
		const struct endpoint_scores *one = scores->all[i];

		if (one->waiting.n && (!first || one->waits_since_ns < first->waits_since_ns))
			first = one;
	}
	return first && now_ns - first->waits_since_ns >= SCORES_WAIT_NS ? first : NULL;
}

/* A standby cannot store its scores until it is promoted, so they do not count as a backlog. */
static uint64_t scores_backlog(void *ctx, struct db_txn *txn)
{
	const struct service *service = ctx;
	struct liveness_scores *scores = service->liveness_scores;
	const bool is_last_step = atomic_load(&scores->has_drained);
	uint64_t n = 0;

	(void)txn;
	if (writer_may_change(service->options.writer))
		return 0;
	pthread_mutex_lock(&scores->lock);
	for (size_t i = 0; i < scores->n; i++)
		n += is_last_step ? scores->all[i]->waiting.n > 0 : scores->all[i]->is_urgent;
	if (!n && scores_find_turn(scores))
		n = 1;
	pthread_mutex_unlock(&scores->lock);
	return n;
}

/* Marks the endpoints that this step stores, and returns the number of all endpoints. */
static size_t scores_choose(struct liveness_scores *scores, bool is_last_step)
{
	const struct endpoint_scores *turn;
	size_t chosen = 0, n;

	pthread_mutex_lock(&scores->lock);
	turn = scores_find_turn(scores);
	if (turn)
		scores->next_turn_ns = clock_monotonic_ns() + SCORES_TURN_NS;
	n = scores->n;
	for (size_t i = 0; i < n; i++) {
		struct endpoint_scores *one = scores->all[i];

		one->is_in_step = one->waiting.n && (is_last_step || one == turn ||
						     (one->is_urgent && chosen < SCORES_AT_ONCE));
		chosen += one->is_in_step;
	}
	pthread_mutex_unlock(&scores->lock);
	return n;
}

static int scores_store(const struct service *service, struct db_txn *txn,
			struct endpoint_scores *one)
{
	const struct score_source source = {one->networks, one->endpoint};
	struct score_ring ring;
	const int error = scores_load(service, txn, source, &ring);

	if (error)
		return error;
	pthread_mutex_lock(&service->liveness_scores->lock);
	score_ring_merge(&ring, &one->waiting, one->waiting.n);
	one->added = 0;
	one->stored = ring;
	pthread_mutex_unlock(&service->liveness_scores->lock);
	return scores_save(service, txn, source, &ring);
}

static int scores_step(struct job_step *step)
{
	const struct service *service = step->ctx;
	struct liveness_scores *scores = service->liveness_scores;
	const size_t n = scores_choose(scores, atomic_load(step->stop));
	int error = 0;

	for (size_t i = 0; !error && i < n; i++) {
		if (scores->all[i]->is_in_step)
			error = scores_store(service, step->txn, scores->all[i]);
	}
	return error;
}

/*
 * After a failure all scores stay in memory. If the commit has succeeded after all, their tickets
 * prevent double counting.
 */
static void scores_done(void *ctx, int error)
{
	struct liveness_scores *scores = ((struct service *)ctx)->liveness_scores;

	pthread_mutex_lock(&scores->lock);
	for (size_t i = 0; i < scores->n; i++) {
		struct endpoint_scores *one = scores->all[i];

		if (one->is_in_step && !error) {
			struct score_ring later = {0};

			score_ring_merge(&later, &one->waiting, one->added);
			one->waiting = later;
			one->waits_since_ns = clock_monotonic_ns();
			one->is_urgent &= later.n > 0;
		}
		one->is_in_step = false;
	}
	pthread_mutex_unlock(&scores->lock);
}

const struct job scores_job = {
	.name = "liveness_scores",
	.place = JOB_SHARED,
	.interval_ms = SCORES_INTERVAL_MS,
	.backlog = scores_backlog,
	.step = scores_step,
	.done = scores_done,
};
