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

#include "base/clock.h"
#include "base/file.h"
#include "base/log.h"
#include "biomatch/v1/admin_service.pb-c.h"
#include "feed_health.h"
#include "service/core/feature.h"
#include "service/feeds.h"
#include "store/db/db.h"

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
	struct feeds_entry list[SERVICE_FEEDS_MAX];
};

static const struct rpc *const rpcs[] = {NULL};

static int64_t feeds_now_ms(void)
{
	return clock_monotonic_ns() / CLOCK_NS_PER_MS;
}

/* Under the lock. Returns NULL for a new follower that may not be added, or has no room. */
static struct feeds_entry *feeds_get(struct feeds *feeds, const char *endpoint, bool may_add)
{
	struct feeds_entry *entry = feeds->list;

	for (; entry < feeds->list + feeds->n; entry++) {
		if (!strcmp(entry->endpoint, endpoint))
			return entry;
	}
	if (!may_add || feeds->n == SERVICE_FEEDS_MAX)
		return NULL;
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
	const Biomatch__V1__FollowAuditRequest *request = (const void *)call->request.message;
	const bool is_refused = call->denied || error == BM_EAUDITPRUNED || error == BM_EAUDITOTHER;

	if (call->rpc->request != &biomatch__v1__follow_audit_request__descriptor || !request ||
	    request->occasional || (error && !is_refused))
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

size_t service_feeds(struct service *service, struct service_feed out[SERVICE_FEEDS_MAX])
{
	struct feeds *feeds = service->feeds;
	int64_t now_ms;
	size_t n;

	pthread_mutex_lock(&feeds->lock);
	now_ms = feeds_now_ms();
	for (n = 0; n < feeds->n; n++) {
		memcpy(out[n].endpoint, feeds->list[n].endpoint, sizeof(out[n].endpoint));
		out[n].age_ms = now_ms - feeds->list[n].health.good_ms;
		out[n].cause = feed_health_cause(&feeds->list[n].health, now_ms);
	}
	pthread_mutex_unlock(&feeds->lock);
	return n;
}

static void feeds_load(struct feeds *feeds)
{
	FILE *file = fopen(feeds->path, "re");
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
	fclose(file);
	feeds->has_file = true;
	feeds->has_changed = false;
}

/* Returns the length of the file's new content, or 0 if nothing has to be written. */
static size_t feeds_take_changes(struct feeds *feeds, char *text)
{
	const bool is_deleted = feeds->has_file && access(feeds->path, F_OK) && errno == ENOENT;
	size_t len = 0;

	pthread_mutex_lock(&feeds->lock);
	if (is_deleted) {
		feeds->n = 0;
		feeds->has_file = false;
	}
	for (size_t i = 0; (feeds->has_changed || feeds->has_complained) && i < feeds->n; i++)
		len += (size_t)snprintf(text + len, FEEDS_LINE, "%u %.*s\n",
					feeds->list[i].health.last.interval_ms, CERTNAME_MAX,
					feeds->list[i].endpoint);
	feeds->has_changed = false;
	pthread_mutex_unlock(&feeds->lock);
	return len;
}

static void feeds_save(struct service *service)
{
	char text[SERVICE_FEEDS_MAX * FEEDS_LINE];
	struct feeds *feeds = service->feeds;
	const size_t len = feeds_take_changes(feeds, text);
	int error;

	if (!len)
		return;
	error = file_replace(feeds->path, text, len, 0600);
	if (error && !feeds->has_complained)
		log_warning("followers_not_noted", "error=%s", strerror(errno));
	feeds->has_complained = error != 0;
	if (!error)
		feeds->has_file = true;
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
	free(service->feeds);
}

const struct feature feeds_feature = {
	.rpcs = rpcs,
	.open = feeds_open,
	.tick = feeds_save,
	.close = feeds_close,
	.call_ends = feeds_note_call,
};
