/*
 * The clocks. Deadlines and durations use the monotonic one. The others count milliseconds since
 * 1970-01-01 UTC, and are equal unless the daemon doubts its machine's clock (steady.h).
 *
 * Thread: any.
 */
#ifndef BASE_CLOCK_H
#define BASE_CLOCK_H

#include <stdint.h>

#define CLOCK_NS_PER_SEC INT64_C(1000000000)
#define CLOCK_NS_PER_MS  INT64_C(1000000)
#define CLOCK_NS_PER_US  INT64_C(1000)
#define CLOCK_DAY_S      INT64_C(86400)
#define CLOCK_DAY_MS     (1000 * CLOCK_DAY_S)

/* Never reached: the deadline of a call that has none. */
#define CLOCK_FOREVER INT64_MAX

/* Nanoseconds of CLOCK_MONOTONIC. */
int64_t clock_monotonic_ns(void);
/* What the calling thread has had of processors. */
int64_t clock_thread_ns(void);
/* The machine's clock, however wrong it is. */
int64_t clock_machine_ms(void);
/* The most likely time. Whatever is stored or shown uses it. */
int64_t clock_wall_ms(void);
/* This time has certainly passed. Erasures and the ends of referrals use it. */
int64_t clock_earliest_ms(void);
/* This time may have passed. References, approvals, sign-ins and certificates end by it. */
int64_t clock_latest_ms(void);
/* Shifts the last three by this many milliseconds, for tests of expiry. */
void clock_shift_wall(int64_t by_ms);
/* Milliseconds until a monotonic deadline for poll(): 0 when past, -1 for never. */
int clock_poll_timeout(int64_t deadline_ns);

#endif
