#include "steady.h"

#include <pthread.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <sys/param.h>

/* Another daemon's time counts for this long, which outlasts a fail-over of the log. */
#define STEADY_HEARD_MS 60000
/* A smaller change of that time is the network's delay, and would only make the time go back. */
#define STEADY_JITTER_MS 2000

/* Times are kept as their distance from the monotonic clock, so they advance between ticks. */
static struct {
	_Atomic enum { STEADY_NONE, STEADY_UNKNOWN, STEADY_KNOWN } state;
	_Atomic int64_t own_ms, heard_ms, heard_until_ms;
	pthread_mutex_t lock; /* for changes of the own time, and for the rest */
	int64_t ticked_ms, gained_ms;
} kept = {.lock = PTHREAD_MUTEX_INITIALIZER};

static int64_t steady_uptime_ms(void)
{
	return clock_monotonic_ns() / CLOCK_NS_PER_MS;
}

static bool steady_agree(int64_t one_ms, int64_t other_ms)
{
	return llabs(one_ms - other_ms) <= STEADY_SLACK_MS;
}

struct steady steady_advance(struct steady steady, int64_t elapsed_ms, int64_t machine_ms)
{
	const int64_t leap_ms = machine_ms - (steady.ms + elapsed_ms);
	int64_t step_ms = 0;

	if (leap_ms > 0 && leap_ms <= STEADY_OFF_MS)
		step_ms = MIN(leap_ms, elapsed_ms);
	/* If a clock is corrected, the time that was gained on its word is taken back at once. */
	else if (leap_ms < 0 && -leap_ms <= steady.gained_ms + STEADY_SLACK_MS)
		step_ms = -MIN(-leap_ms, steady.gained_ms + elapsed_ms / 2);
	steady.ms += elapsed_ms + step_ms;
	steady.gained_ms = step_ms == leap_ms ? 0 : MAX(steady.gained_ms + step_ms, 0);
	return steady;
}

struct steady_times steady_judge(int64_t steady_ms, int64_t machine_ms)
{
	const int64_t leap_ms = machine_ms - steady_ms;

	if (steady_agree(steady_ms, machine_ms))
		return (struct steady_times){machine_ms, machine_ms, machine_ms, 0};
	return (struct steady_times){
		.earliest_ms = MIN(steady_ms, machine_ms),
		.likely_ms = leap_ms > 0 && leap_ms <= STEADY_OFF_MS ? machine_ms : steady_ms,
		.latest_ms = MAX(steady_ms, machine_ms),
		.leap_ms = leap_ms,
	};
}

static bool steady_is_sure(int64_t uptime_ms, int64_t machine_ms)
{
	return kept.state == STEADY_KNOWN && steady_agree(uptime_ms + kept.own_ms, machine_ms);
}

/* A time beyond both of this daemon's own would be the word of one clock. */
static bool steady_defers(int64_t uptime_ms, int64_t machine_ms)
{
	return uptime_ms < kept.heard_until_ms && !steady_is_sure(uptime_ms, machine_ms) &&
	       kept.heard_ms <= MAX(kept.own_ms, machine_ms - uptime_ms) + STEADY_SLACK_MS;
}

/* The caller holds the lock. */
static void steady_keep(struct steady steady, int64_t uptime_ms)
{
	kept.own_ms = steady.ms - uptime_ms;
	kept.gained_ms = steady.gained_ms;
	kept.ticked_ms = uptime_ms;
	kept.state = steady.ms ? STEADY_KNOWN : STEADY_UNKNOWN;
}

void steady_begin(struct steady steady)
{
	pthread_mutex_lock(&kept.lock);
	steady_keep(steady, steady_uptime_ms());
	pthread_mutex_unlock(&kept.lock);
}

struct steady steady_tick(void)
{
	int64_t uptime_ms, machine_ms;
	struct steady steady = {0};

	pthread_mutex_lock(&kept.lock);
	uptime_ms = steady_uptime_ms();
	machine_ms = clock_machine_ms();
	if (steady_defers(uptime_ms, machine_ms))
		steady.ms = uptime_ms + kept.heard_ms;
	else if (kept.state == STEADY_KNOWN)
		steady = steady_advance(
			(struct steady){kept.ticked_ms + kept.own_ms, kept.gained_ms},
			uptime_ms - kept.ticked_ms, machine_ms);
	steady_keep(steady, uptime_ms);
	pthread_mutex_unlock(&kept.lock);
	return steady;
}

struct steady_times steady_read(void)
{
	const int64_t machine_ms = clock_machine_ms();
	struct steady_times times = steady_judge(machine_ms, machine_ms);
	int64_t uptime_ms, heard_ms;

	if (kept.state == STEADY_NONE)
		return times;
	uptime_ms = steady_uptime_ms();
	if (steady_defers(uptime_ms, machine_ms)) {
		heard_ms = uptime_ms + kept.heard_ms;
		if (!steady_agree(heard_ms, machine_ms))
			times = (struct steady_times){heard_ms, heard_ms, heard_ms,
						      machine_ms - heard_ms};
	} else if (kept.state == STEADY_KNOWN) {
		times = steady_judge(uptime_ms + kept.own_ms, machine_ms);
	} else {
		times.earliest_ms = 0;
	}
	return times;
}

int64_t steady_vouch(void)
{
	const int64_t machine_ms = clock_machine_ms();

	return steady_is_sure(steady_uptime_ms(), machine_ms) ? machine_ms : 0;
}

void steady_hear(int64_t vouched_ms)
{
	const int64_t uptime_ms = steady_uptime_ms();

	if (vouched_ms <= 0 || vouched_ms > INT64_MAX / 4)
		return;
	if (llabs(vouched_ms - uptime_ms - kept.heard_ms) > STEADY_JITTER_MS)
		kept.heard_ms = vouched_ms - uptime_ms;
	kept.heard_until_ms = uptime_ms + STEADY_HEARD_MS;
}

bool steady_is_outvoted(void)
{
	const int64_t uptime_ms = steady_uptime_ms();

	return uptime_ms < kept.heard_until_ms &&
	       !steady_agree(uptime_ms + kept.heard_ms, clock_machine_ms());
}
