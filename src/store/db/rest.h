/*
 * The reader of a snapshot shares the disk and the processors with decisions. So it rests for each
 * commit of the live store: hardly at all by night, and for two thirds of its time at a peak.
 *
 * This code uses no threads or clocks: the caller passes the time, and sleeps.
 */
#ifndef STORE_DB_REST_H
#define STORE_DB_REST_H

#include <stddef.h>
#include <sys/param.h>

#include "base/clock.h"

#define REST_FOR_COMMIT_NS (4 * CLOCK_NS_PER_MS)
#define REST_OWED_MAX_NS   (50 * CLOCK_NS_PER_MS)
/* A rest follows at least this much work, and is at most this many times as long as the work. */
#define REST_AFTER_NS (CLOCK_NS_PER_MS / 2)
#define REST_TIMES    2

/* It begins zeroed. */
struct rest {
	size_t commit;
	int64_t owed_ns, works_since_ns;
};

/* Returns how long to rest now. `commit` is the number of the live store's last one. */
static inline int64_t rest_due_ns(struct rest *rest, size_t commit, int64_t now_ns)
{
	const int64_t worked_ns = now_ns - rest->works_since_ns;
	int64_t ns;

	if (worked_ns < REST_AFTER_NS)
		return 0;
	if (rest->commit && commit > rest->commit)
		rest->owed_ns =
			MIN(rest->owed_ns + (int64_t)(commit - rest->commit) * REST_FOR_COMMIT_NS,
			    REST_OWED_MAX_NS);
	ns = MIN(rest->owed_ns, REST_TIMES * worked_ns);
	*rest = (struct rest){commit, rest->owed_ns - ns, now_ns + ns};
	return ns;
}

#endif
