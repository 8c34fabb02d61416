/*
 * Feeds: watches the callers of FollowAudit. Each daemon has its own audit log, so it lists its
 * followers in a file beside the store, and misses them after a restart, too. An operator deletes
 * that file to forget a follower. Those that still run come back with their next call.
 *
 * Page: docs/data.md
 * Tests: unit/service/feed_health_test e2e/audit_follow_test
 */
#include <errno.h>
#include <limits.h>
#include <stdlib.h>
#include <unistd.h>

#include "base/certname.h"
#include "base/clock.h"
#include "base/file.h"
#include "base/input.h"
#include "base/log.h"
#include "biomatch/v1/admin_service.pb-c.h"
#include "feed_health.h"
#include "service/core/feature.h"
#include "store/db/db.h"
#include "watch/metrics/scrape.h"

#define FEEDS_FILE "audit.followers"
/* A line has the interval in milliseconds, and the endpoint. */
#define FEEDS_LINE (CERTNAME_MAX + 16)

struct feeds_entry {
	char endpoint[CERTNAME_MAX];
	struct feed_health health;
};

struct feeds {
	char path[PATH_MAX];
	bool has_file, has_complained; /* the tick's own */
	pthread_mutex_t lock;          /* of what follows */
	bool has_changed;
	size_t n;
	struct feeds_entry *list; /* the policy decides who may follow, and so limits it */
};

static const struct rpc *const rpcs[] = {NULL};

static int64_t feeds_now_ms(void)
{
	return clock_monotonic_ns() / CLOCK_NS_PER_MS;
}

/* Under the lock. Returns NULL for a new follower that may not be added, or finds no memory. */
static struct feeds_entry *feeds_get(struct feeds *feeds, const char *endpoint, bool may_add)
{
	struct feeds_entry *entry;

	for (size_t i = 0; i < feeds->n; i++) {
		if (!strcmp(feeds->list[i].endpoint, endpoint))
			return &feeds->list[i];
	}
	entry = may_add ? reallocarray(feeds->list, feeds->n + 1, sizeof(*entry)) : NULL;
	if (!entry)
		return NULL;
	feeds->list = entry;
	entry += feeds->n;
	*entry = (struct feeds_entry){.health.good_ms = feeds_now_ms()};
	snprintf(entry->endpoint, sizeof(entry->endpoint), "%s", endpoint);
	feeds->n++;
	feeds->has_changed = true;
	return entry;
}

static void feeds_note(struct feeds *feeds, const char *endpoint, const struct feed_call *call,
		       bool may_add)
{
	struct feeds_entry *entry;

	pthread_mutex_lock(&feeds->lock);
	entry = feeds_get(feeds, endpoint, may_add);
	if (entry) {
		feeds->has_changed |= entry->health.last.interval_ms != call->interval_ms;
		feed_health_note(&entry->health, call);
	}
	pthread_mutex_unlock(&feeds->lock);
}

/* An error that passes, such as overload, counts as no call. */
static void feeds_note_call(struct service_call *call, int error)
{
	const Biomatch__V1__FollowAuditRequest *request =
		call->rpc->request == WIRE_REQUEST(FollowAudit) ? CALL_REQUEST(call, FollowAudit)
								: NULL;
	const bool is_refused = call->denied || error == BM_EAUDITPRUNED || error == BM_EAUDITOTHER;

	if (!request || request->occasional || (error && !is_refused))
		return;
	feeds_note(call->service->feeds, call->client.uri,
		   &(struct feed_call){.at_ms = feeds_now_ms(),
				       .cursor = request->after ? request->after->sequence
								: request->first,
				       .interval_ms = request->interval_ms,
				       .unsent_ms = request->unsent_ms,
				       .is_refused = is_refused,
				       .has_entries = call->outcome.listed > 0},
		   !error || (!call->denied && request->after));
}

static void feeds_write_metrics(struct service *service, struct scrape *out)
{
	struct feeds *feeds = service->feeds;
	int64_t now_ms;

	pthread_mutex_lock(&feeds->lock);
	now_ms = feeds_now_ms();
	for (size_t i = 0; i < feeds->n; i++) {
		const struct feeds_entry *one = &feeds->list[i];
		const char *cause = feed_health_cause(&one->health, now_ms);

		metric_audit_feed_age_seconds(out, one->endpoint,
					      (double)(now_ms - one->health.good_ms) / 1000);
		if (cause)
			metric_audit_feed_stopped(out, one->endpoint, cause, 1);
	}
	pthread_mutex_unlock(&feeds->lock);
}

static void feeds_load(struct feeds *feeds)
{
	FILE *file = input_open_stream(feeds->path);
	char line[FEEDS_LINE], *rest;

	if (!file) {
		if (errno != ENOENT)
			log_warning("followers_not_read", "error=%s", strerror(errno));
		return;
	}
	while (fgets(line, sizeof(line), file)) {
		const struct feed_call start = {.at_ms = feeds_now_ms(),
						.interval_ms = (uint32_t)strtoul(line, &rest, 10)};
		struct policy_endpoint endpoint;

		rest[strcspn(rest, "\n")] = '\0';
		if (*rest == ' ' && !policy_endpoint_parse(rest + 1, &endpoint))
			feeds_note(feeds, rest + 1, &start, true);
	}
	if (ferror(file))
		log_warning("followers_not_read", "error=%s", strerror(errno));
	fclose(file);
	feeds->has_file = true;
	feeds->has_changed = false;
}

/* Returns the file's new content, for free; or NULL if nothing has to be written. */
static char *feeds_take_changes(struct feeds *feeds, size_t *len)
{
	const bool is_deleted = feeds->has_file && access(feeds->path, F_OK) && errno == ENOENT;
	char *text = NULL;

	pthread_mutex_lock(&feeds->lock);
	if (is_deleted) {
		feeds->n = 0;
		feeds->has_file = false;
	}
	if (feeds->n && (feeds->has_changed || feeds->has_complained))
		text = calloc(feeds->n, FEEDS_LINE);
	for (size_t i = 0; text && i < feeds->n; i++)
		*len += (size_t)snprintf(text + *len, FEEDS_LINE, "%u %.*s\n",
					 feeds->list[i].health.last.interval_ms, CERTNAME_MAX,
					 feeds->list[i].endpoint);
	if (text)
		feeds->has_changed = false;
	pthread_mutex_unlock(&feeds->lock);
	return text;
}

static void feeds_save(struct service *service)
{
	struct feeds *feeds = service->feeds;
	size_t len = 0;
	char *text = feeds_take_changes(feeds, &len);
	int error;

	if (!text)
		return;
	error = file_replace(feeds->path, text, len, 0600);
	if (error && !feeds->has_complained)
		log_warning("followers_not_noted", "error=%s", strerror(errno));
	feeds->has_complained = error != 0;
	if (!error)
		feeds->has_file = true;
	free(text);
}

static int feeds_open(struct service *service)
{
	struct feeds *feeds = service->feeds = calloc(1, sizeof(*feeds));

	if (!feeds)
		return BM_ENOMEM;
	pthread_mutex_init(&feeds->lock, NULL);
	snprintf(feeds->path, sizeof(feeds->path), "%s/" FEEDS_FILE, db_path(service->options.db));
	feeds_load(feeds);
	return 0;
}

static void feeds_close(struct service *service)
{
	if (!service->feeds)
		return;
	feeds_save(service);
	pthread_mutex_destroy(&service->feeds->lock);
	free(service->feeds->list);
	free(service->feeds);
}

const struct feature feeds_feature = {
	.rpcs = rpcs,
	.open = feeds_open,
	.tick = feeds_save,
	.close = feeds_close,
	.call_ends = feeds_note_call,
	.write_metrics = feeds_write_metrics,
};
