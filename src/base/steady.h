/*
 * The steady time: a second opinion on the machine's clock (docs/decisions.md#wrong-clocks). It
 * advances with the monotonic clock, and by the length of an ordinary stop. A process has none
 * until it calls steady_begin, and then believes its machine. Most code uses it through clock.h.
 *
 * Thread: any. Readers take no lock.
 */
#ifndef BASE_STEADY_H
#define BASE_STEADY_H

#include <stdbool.h>

#include "clock.h"

/* Two times agree if they differ by no more than this. */
#define STEADY_SLACK_MS (INT64_C(5) * 60 * 1000)
/* A stop of up to this length is believed. */
#define STEADY_STOP_MS (4 * CLOCK_DAY_MS)
/* A clock that is further ahead dates nothing before steady_witness. */
#define STEADY_OFF_MS (100 * CLOCK_DAY_MS)

struct steady {
	int64_t ms;
	int64_t believed_ms;  /* from stops; a correction of the clock may take this much back */
	int64_t machine_ms;   /* the machine's clock at the same moment */
	int64_t witnessed_ms; /* the leap at which an endpoint has called, or 0 */
};

/* The true time is between the earliest and the latest. */
struct steady_times {
	int64_t earliest_ms, likely_ms, latest_ms;
	int64_t leap_ms; /* the machine's clock less the steady time; 0 if they agree */
};

/* These three have the rules, and no state. */
struct steady steady_resume(struct steady saved, int64_t machine_ms);
struct steady steady_advance(struct steady steady, int64_t elapsed_ms, int64_t machine_ms);
struct steady_times steady_judge(int64_t steady_ms, int64_t machine_ms);

/*
 * Continues a saved time after a stop. With 0 it is unknown, and then no time has certainly passed.
 * If the daemon has peers, the stop has certainly passed only after steady_hear or steady_settle.
 */
void steady_begin(struct steady saved, bool has_peers);
void steady_settle(void);
/* Sets the time that an operator has confirmed. */
void steady_confirm(int64_t ms);
/* Advances the steady time, and returns it. */
struct steady steady_tick(void);
struct steady_times steady_read(void);
/*
 * Notes that an endpoint calls. Its certificate is valid by the later time, so that time may be
 * true, and dates new records from now on. Otherwise a confirmation could erase them at once.
 */
void steady_witness(void);

/* Returns the time for other daemons, or 0 unless this one's two times agree. */
int64_t steady_vouch(void);
/* Notes such a time of another daemon. It decides while the two times here differ. */
void steady_hear(int64_t vouched_ms);
/* Returns whether another daemon has been heard since the start. */
bool steady_has_peers(void);
/* Returns whether a time that was heard lately contradicts the machine's clock. */
bool steady_is_outvoted(void);

#endif
