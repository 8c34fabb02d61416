#include "feed_health.h"

#include <stddef.h>

/* A follower may miss one call, and needs some time to reconnect. */
#define FEED_GRACE_MS 30000
/* This is assumed of a follower that does not state its interval. */
#define FEED_INTERVAL_MS 135000

/* A follower that cannot write asks for the same entries again and again. */
void feed_health_note(struct feed_health *health, const struct feed_call *call)
{
	if (!call->is_refused && (!call->has_entries || call->cursor != health->last.cursor))
		health->good_ms = call->at_ms;
	health->last = *call;
}

const char *feed_health_cause(const struct feed_health *health, int64_t now_ms)
{
	const struct feed_call *last = &health->last;
	const int64_t interval_ms = last->interval_ms ? last->interval_ms : FEED_INTERVAL_MS;
	const int64_t limit_ms = FEED_GRACE_MS + 2 * interval_ms;

	if (last->is_refused)
		return "refused";
	if (last->at_ms - health->good_ms > limit_ms)
		return "stuck";
	if (now_ms - health->good_ms > limit_ms)
		return "silent";
	return last->unsent_ms > limit_ms ? "unsent" : NULL;
}
