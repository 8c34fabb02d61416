/* Judges one follower by its calls. Times are monotonic milliseconds. */
#ifndef SERVICE_FEEDS_FEED_HEALTH_H
#define SERVICE_FEEDS_FEED_HEALTH_H

#include <stdbool.h>
#include <stdint.h>

struct feed_call {
	int64_t at_ms;
	uint64_t cursor;
	uint32_t interval_ms, unsent_ms; /* as in FollowAuditRequest */
	bool is_refused, has_entries;
};

struct feed_health {
	struct feed_call last;
	int64_t good_ms;
};

void feed_health_note(struct feed_health *health, const struct feed_call *call);
/* Returns "silent", "refused", "stuck" or "unsent", or NULL if the feed runs. */
const char *feed_health_cause(const struct feed_health *health, int64_t now_ms);

#endif
