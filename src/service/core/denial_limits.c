#include "denial_limits.h"

#include <stdlib.h>

#include "base/clock.h"
#include "base/log.h"

#define BUCKETS 1024
/* What an endpoint may leave behind one by one, and in what time. */
#define DENIALS   10
#define FAILURES  30
#define LINES     100
#define WINDOW_MS 60000
/* The entry that sums up a minute names this many different reasons. */
#define REASONS 3

/* An endpoint's denials, or its failures. */
struct peer_sum {
	unsigned told; /* calls with an entry of their own */
	uint64_t more;
	int reasons[REASONS];
	size_t n_reasons;
};

/* One endpoint's minute. Its certificate is from a CA of ours, so that there are only so many. */
struct peer {
	struct peer *next;
	int64_t began_ms;
	struct peer_sum denied, failed;
	uint64_t unlogged; /* lines */
	unsigned logged;
	char uri[];
};

struct denial_limits {
	pthread_mutex_t lock;
	struct peer *buckets[BUCKETS];
	struct peer *unwritten, *writing; /* whose minute is over, and gets an entry */
};

int denial_limits_open(struct denial_limits **out)
{
	struct denial_limits *limits = calloc(1, sizeof(*limits));

	if (!limits)
		return BM_ENOMEM;
	pthread_mutex_init(&limits->lock, NULL);
	*out = limits;
	return 0;
}

static void denial_limits_free_peers(struct peer *peer)
{
	for (struct peer *next; peer; peer = next) {
		next = peer->next;
		free(peer);
	}
}

void denial_limits_close(struct denial_limits *limits)
{
	if (!limits)
		return;
	for (size_t i = 0; i < BUCKETS; i++)
		denial_limits_free_peers(limits->buckets[i]);
	denial_limits_free_peers(limits->unwritten);
	pthread_mutex_destroy(&limits->lock);
	free(limits);
}

/* Under the lock; NULL when memory is out. */
static struct peer *denial_limits_find(struct denial_limits *limits, const char *uri)
{
	struct peer **at = &limits->buckets[bytes_checksum(uri, strlen(uri)) % BUCKETS], *peer;

	for (; *at; at = &(*at)->next) {
		if (!strcmp((*at)->uri, uri))
			return *at;
	}
	peer = calloc(1, sizeof(*peer) + strlen(uri) + 1);
	if (!peer)
		return NULL;
	strcpy(peer->uri, uri);
	peer->began_ms = clock_wall_ms();
	*at = peer;
	return peer;
}

/* Returns whether the call gets an entry of its own. */
static bool denial_limits_count(struct peer_sum *sum, unsigned limit, int reason)
{
	if (sum->told < limit) {
		sum->told++;
		return true;
	}
	sum->more++;
	for (size_t i = 0; i < sum->n_reasons; i++) {
		if (sum->reasons[i] == reason)
			return false;
	}
	if (sum->n_reasons < REASONS)
		sum->reasons[sum->n_reasons++] = reason;
	return false;
}

bool denial_limits_deny(struct denial_limits *limits, const char *uri, int reason)
{
	struct peer *peer;
	bool told;

	pthread_mutex_lock(&limits->lock);
	peer = denial_limits_find(limits, uri);
	told = !peer || denial_limits_count(&peer->denied, DENIALS, reason);
	pthread_mutex_unlock(&limits->lock);
	return told;
}

bool denial_limits_fail(struct denial_limits *limits, const char *uri, int reason)
{
	struct peer *peer;
	bool told;

	pthread_mutex_lock(&limits->lock);
	peer = denial_limits_find(limits, uri);
	told = peer && denial_limits_count(&peer->failed, FAILURES, reason);
	pthread_mutex_unlock(&limits->lock);
	return told;
}

bool denial_limits_may_log(struct denial_limits *limits, const char *uri)
{
	struct peer *peer;
	bool may;

	pthread_mutex_lock(&limits->lock);
	peer = denial_limits_find(limits, uri);
	may = peer && peer->logged < LINES;
	if (may)
		peer->logged++;
	else if (peer)
		peer->unlogged++;
	pthread_mutex_unlock(&limits->lock);
	return may;
}

static int denial_limits_append(struct db_txn *txn, const struct peer *peer, bool is_denial)
{
	const struct peer_sum *sum = is_denial ? &peer->denied : &peer->failed;
	Google__Protobuf__Timestamp time = GOOGLE__PROTOBUF__TIMESTAMP__INIT;
	Biomatch__V1__AuditEntry entry = BIOMATCH__V1__AUDIT_ENTRY__INIT;
	struct audit_receipt receipt;
	char *reasons[REASONS];

	if (!sum->more)
		return 0;
	for (size_t i = 0; i < sum->n_reasons; i++)
		reasons[i] = (char *)(uintptr_t)bm_error_reason(sum->reasons[i]);
	wire_set_time(&time, clock_wall_ms());
	entry.time = &time;
	entry.endpoint = (char *)(uintptr_t)peer->uri;
	entry.operation = (char *)(uintptr_t)(is_denial ? "denials" : "failures");
	entry.outcome = (char *)(uintptr_t)(is_denial ? "DENIED" : "FAILED");
	entry.reasons = reasons;
	entry.n_reasons = sum->n_reasons;
	entry.denials = is_denial ? sum->more : 0;
	entry.failures = is_denial ? 0 : sum->more;
	return audit_append(txn, &entry, &receipt);
}

static bool denial_limits_are_due(void *ctx, struct db_txn *txn)
{
	struct denial_limits *limits = ((struct service *)ctx)->denial_limits;
	bool is_due;

	(void)txn;
	pthread_mutex_lock(&limits->lock);
	is_due = limits->unwritten;
	pthread_mutex_unlock(&limits->lock);
	return is_due;
}

static void denial_limits_begin_writing(struct denial_limits *limits)
{
	if (limits->writing)
		return;
	pthread_mutex_lock(&limits->lock);
	limits->writing = limits->unwritten;
	limits->unwritten = NULL;
	pthread_mutex_unlock(&limits->lock);
}

static int denial_limits_write(struct job_step *step)
{
	struct denial_limits *limits = ((struct service *)step->ctx)->denial_limits;
	int error = 0;

	denial_limits_begin_writing(limits);
	for (const struct peer *peer = limits->writing; peer && !error; peer = peer->next) {
		error = denial_limits_append(step->txn, peer, true);
		if (!error)
			error = denial_limits_append(step->txn, peer, false);
	}
	return error;
}

/* Sums that cannot be written go to the daemon's log, so that they do not pile up. */
static void denial_limits_written(void *ctx, int error)
{
	struct denial_limits *limits = ((struct service *)ctx)->denial_limits;

	if (error)
		denial_limits_begin_writing(limits);
	for (const struct peer *peer = limits->writing; peer && error; peer = peer->next)
		log_error("denials_not_recorded", "reason=%s peer=%s denials=%llu failures=%llu",
			  bm_error_reason(error), peer->uri, (unsigned long long)peer->denied.more,
			  (unsigned long long)peer->failed.more);
	denial_limits_free_peers(limits->writing);
	limits->writing = NULL;
}

const struct job denial_limits_job = {
	.name = "denials",
	.place = JOB_WRITE,
	.is_due = denial_limits_are_due,
	.step = denial_limits_write,
	.done = denial_limits_written,
};

/* Takes out the endpoints whose minute is over. */
static struct peer *denial_limits_take_over(struct denial_limits *limits, bool all)
{
	int64_t now = clock_wall_ms();
	struct peer *over = NULL;

	pthread_mutex_lock(&limits->lock);
	for (size_t i = 0; i < BUCKETS; i++) {
		for (struct peer **at = &limits->buckets[i]; *at;) {
			struct peer *peer = *at;

			if (!all && now >= peer->began_ms && now - peer->began_ms < WINDOW_MS) {
				at = &peer->next;
				continue;
			}
			*at = peer->next;
			peer->next = over;
			over = peer;
		}
	}
	pthread_mutex_unlock(&limits->lock);
	return over;
}

static void denial_limits_sum_up_one(struct denial_limits *limits, struct peer *peer)
{
	if (peer->denied.more || peer->unlogged)
		log_notice("peer_limited", "peer=%s denials=%llu unlogged=%llu", peer->uri,
			   (unsigned long long)peer->denied.more,
			   (unsigned long long)peer->unlogged);
	if (!peer->denied.more && !peer->failed.more) {
		free(peer);
		return;
	}
	pthread_mutex_lock(&limits->lock);
	peer->next = limits->unwritten;
	limits->unwritten = peer;
	pthread_mutex_unlock(&limits->lock);
}

void denial_limits_sum_up(struct service *service, bool all)
{
	struct peer *over = denial_limits_take_over(service->denial_limits, all);

	while (over) {
		struct peer *peer = over;

		over = peer->next;
		denial_limits_sum_up_one(service->denial_limits, peer);
	}
}
