/*
 * Every decision waits for the writer. So while urgent jobs are coming, the writer is gentle: bulk
 * jobs and upkeep take small steps, and a quarter of its time. Otherwise they run at full speed.
 *
 * This code uses no threads or clocks: the caller passes the time. A zeroed pace is not gentle.
 */
#ifndef STORE_WRITER_PACE_H
#define STORE_WRITER_PACE_H

#include <stdbool.h>
#include <stdint.h>
#include <sys/param.h>

#include "base/clock.h"

/* The writer stays gentle this long after an urgent job. */
#define PACE_GENTLE_NS (2 * CLOCK_NS_PER_SEC)
/* A rest is this many times as long as the step before it, up to a limit. */
#define PACE_REST_TIMES  3
#define PACE_REST_MAX_NS (250 * CLOCK_NS_PER_MS)
/* Bulk jobs in one commit of a gentle writer. */
#define PACE_BULK_JOBS 4

struct pace {
	int64_t gentle_until_ns, rest_until_ns;
};

static inline void pace_note_urgent(struct pace *pace, int64_t now_ns)
{
	pace->gentle_until_ns = now_ns + PACE_GENTLE_NS;
}

static inline bool pace_is_gentle(const struct pace *pace, int64_t now_ns)
{
	return now_ns < pace->gentle_until_ns;
}

/* Notes a step of bulk jobs or upkeep that has just ended. */
static inline void pace_note_step(struct pace *pace, int64_t began_ns, int64_t now_ns)
{
	const int64_t rest_ns = PACE_REST_TIMES * (now_ns - began_ns);

	if (pace_is_gentle(pace, now_ns))
		pace->rest_until_ns =
			MIN(MAX(pace->rest_until_ns, now_ns) + rest_ns, now_ns + PACE_REST_MAX_NS);
}

static inline bool pace_rests(const struct pace *pace, int64_t now_ns)
{
	return now_ns < pace->rest_until_ns;
}

#endif
