/*
 * The steady time: a second opinion on the machine's clock (docs/clocks.md). It advances with the
 * monotonic clock, and follows the machine's clock only slowly. A process has none until it calls
 * steady_begin, and then believes its machine. Most code uses it through clock.h.
 *
 * Thread: any. Readers take no lock.
 */
#ifndef BASE_STEADY_H
#define BASE_STEADY_H

#include <stdbool.h>

#include "clock.h"

/* Two times agree if they differ by no more than this. */
#define STEADY_SLACK_MS (INT64_C(5) * 60 * 1000)
/* A clock that is ahead by up to this much is probably right, and the daemon was off. */
#define STEADY_OFF_MS (100 * CLOCK_DAY_MS)

struct steady {
	int64_t ms;
	int64_t gained_ms; /* by hurrying after a clock that it has not reached yet */
};

/* The true time is between the earliest and the latest. */
struct steady_times {
	int64_t earliest_ms, likely_ms, latest_ms;
	int64_t leap_ms; /* the machine's clock less the steady time; 0 if they agree */
};

/* These two have the rules, and no state. */
struct steady steady_advance(struct steady steady, int64_t elapsed_ms, int64_t machine_ms);
struct steady_times steady_judge(int64_t steady_ms, int64_t machine_ms);

/* Sets the steady time. With 0 it is unknown, and then no time has certainly passed. */
void steady_begin(struct steady steady);
/* Moves the steady time towards the machine's clock, and returns it. */
struct steady steady_tick(void);
struct steady_times steady_read(void);

/* Returns the time for other daemons, or 0 unless this one's two times agree. */
int64_t steady_vouch(void);
/* Notes such a time of another daemon. It decides while the two times here differ. */
void steady_hear(int64_t vouched_ms);
/* Returns whether a time that was heard lately contradicts the machine's clock. */
bool steady_is_outvoted(void);

#endif
