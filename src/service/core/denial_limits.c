#include "denial_limits.h"

#include <stdlib.h>

#include "base/clock.h"
#include "base/log.h"

#define BUCKETS 1024
/* What an endpoint may leave behind one by one, and in what time. */
#define DENIALS   10
#define LINES     100
#define WINDOW_MS 60000
/* Codes of policy_decide. */
#define REASONS 3

/* One endpoint's minute. Its certificate is from a CA of ours, so that there are only so many. */
struct peer {
	struct writer_job job; /* of the entry that sums it up */
	struct peer *next;
	int64_t began_ms;
	uint64_t denied;   /* beyond those told one by one */
	uint64_t unlogged; /* lines */
	unsigned told, logged;
	int reasons[REASONS];
	size_t n_reasons;
	char uri[];
};

struct denial_limits {
	pthread_mutex_t lock;
	struct peer *buckets[BUCKETS];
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

void denial_limits_close(struct denial_limits *limits)
{
	if (!limits)
		return;
	for (size_t i = 0; i < BUCKETS; i++) {
		while (limits->buckets[i]) {
			struct peer *peer = limits->buckets[i];

			limits->buckets[i] = peer->next;
			free(peer);
		}
	}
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

static void denial_limits_note_reason(struct peer *peer, int reason)
{
	for (size_t i = 0; i < peer->n_reasons; i++) {
		if (peer->reasons[i] == reason)
			return;
	}
	if (peer->n_reasons < REASONS)
		peer->reasons[peer->n_reasons++] = reason;
}

bool denial_limits_deny(struct denial_limits *limits, const char *uri, int reason)
{
	struct peer *peer;
	bool told = true;

	pthread_mutex_lock(&limits->lock);
	peer = denial_limits_find(limits, uri);
	if (peer && peer->told == DENIALS) {
		peer->denied++;
		denial_limits_note_reason(peer, reason);
		told = false;
	} else if (peer) {
		peer->told++;
	}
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

static int denial_limits_apply_sum(struct writer_job *job, struct gallery_store *store,
				   struct db_txn *txn)
{
	const struct peer *peer = (void *)job;
	Google__Protobuf__Timestamp time = GOOGLE__PROTOBUF__TIMESTAMP__INIT;
	Biomatch__V1__AuditEntry entry = BIOMATCH__V1__AUDIT_ENTRY__INIT;
	struct audit_receipt receipt;
	char *reasons[REASONS];

	(void)store;
	for (size_t i = 0; i < peer->n_reasons; i++)
		reasons[i] = (char *)(uintptr_t)bm_error_reason(peer->reasons[i]);
	wire_set_time(&time, clock_wall_ms());
	entry.time = &time;
	entry.endpoint = (char *)(uintptr_t)peer->uri;
	entry.operation = (char *)(uintptr_t) "denials";
	entry.outcome = (char *)(uintptr_t) "DENIED";
	entry.reasons = reasons;
	entry.n_reasons = peer->n_reasons;
	entry.denials = peer->denied;
	return audit_append(txn, &entry, &receipt);
}

static void denial_limits_done_sum(struct writer_job *job, int error)
{
	struct peer *peer = (void *)job;

	if (error)
		log_error("denials_not_recorded", "reason=%s peer=%s denials=%llu",
			  bm_error_reason(error), peer->uri, (unsigned long long)peer->denied);
	free(peer);
}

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

static void denial_limits_sum_up_one(struct service *service, struct peer *peer)
{
	int error;

	if (peer->denied || peer->unlogged)
		log_notice("peer_limited", "peer=%s denials=%llu unlogged=%llu", peer->uri,
			   (unsigned long long)peer->denied, (unsigned long long)peer->unlogged);
	if (!peer->denied) {
		free(peer);
		return;
	}
	peer->job = (struct writer_job){.apply = denial_limits_apply_sum,
					.done = denial_limits_done_sum,
					.deadline_ns = CLOCK_FOREVER};
	error = writer_submit(service->options.writer, &peer->job);
	if (error)
		denial_limits_done_sum(&peer->job, error);
}

void denial_limits_sum_up(struct service *service, bool all)
{
	struct peer *over = denial_limits_take_over(service->denial_limits, all);

	while (over) {
		struct peer *peer = over;

		over = peer->next;
		denial_limits_sum_up_one(service, peer);
	}
}
