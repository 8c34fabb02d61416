#include "steady.h"

#include <pthread.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <sys/param.h>

/* Another daemon's time counts for this long, which outlasts a fail-over of the log. */
#define STEADY_HEARD_MS 60000
/* A smaller change of that time is the network's delay, and would only make the time go back. */
#define STEADY_JITTER_MS 2000
/* A daemon that still contradicts this one after so long has not given way. */
#define STEADY_DISPUTE_MS 5000
/* The steady time follows a clock that gains up to one part in this many. */
#define STEADY_DRIFT 100

/* Times are kept as their distance from the monotonic clock, so they advance between ticks. */
static struct {
	_Atomic enum { STEADY_NONE, STEADY_UNKNOWN, STEADY_KNOWN } state;
	_Atomic int64_t own_ms, witnessed_ms, heard_ms, heard_until_ms;
	_Atomic int64_t unsettled_ms;      /* the last stop, while peers may still contradict it */
	_Atomic int64_t disputed_since_ms; /* 0 if the last time that was heard has agreed */
	atomic_bool is_backed; /* a peer or an operator has agreed with the machine's clock */
	pthread_mutex_t lock;  /* for changes of the own time, and for the rest */
	int64_t ticked_ms, believed_ms, taken_back_ms;
} kept = {.lock = PTHREAD_MUTEX_INITIALIZER};

static int64_t steady_uptime_ms(void)
{
	return clock_monotonic_ns() / CLOCK_NS_PER_MS;
}

static bool steady_agree(int64_t one_ms, int64_t other_ms)
{
	return llabs(one_ms - other_ms) <= STEADY_SLACK_MS;
}

struct steady steady_resume(struct steady saved, int64_t machine_ms)
{
	const int64_t stop_ms = machine_ms - saved.machine_ms;
	const bool was_doubted = !steady_agree(saved.ms, saved.machine_ms);
	const bool is_corrected = was_doubted && steady_agree(saved.ms, machine_ms);

	/* Both times move by the same amount, so a doubt neither ends nor grows. */
	if (!is_corrected && stop_ms > 0 && stop_ms <= STEADY_STOP_MS + STEADY_SLACK_MS) {
		/* A clock that was already behind must not pass for a correction of this stop. */
		if (!was_doubted || saved.machine_ms > saved.ms)
			saved.believed_ms =
				MIN(saved.believed_ms + stop_ms, STEADY_STOP_MS + STEADY_SLACK_MS);
		saved.ms += stop_ms;
	}
	saved.machine_ms = machine_ms;
	return saved;
}

static struct steady steady_move(struct steady steady, int64_t to_ms)
{
	if (to_ms < steady.ms)
		steady.believed_ms = MAX(steady.believed_ms - (steady.ms - to_ms), 0);
	steady.ms = to_ms;
	return steady;
}

struct steady steady_advance(struct steady steady, int64_t elapsed_ms, int64_t machine_ms)
{
	const int64_t leap_ms = machine_ms - (steady.ms + elapsed_ms);

	steady.ms += elapsed_ms;
	steady.machine_ms = machine_ms;
	if (steady_agree(steady.ms, machine_ms)) {
		steady.ms += MAX(MIN(leap_ms, elapsed_ms / STEADY_DRIFT), -elapsed_ms / 2);
		steady.witnessed_ms = 0;
	} else if (leap_ms < 0 && -leap_ms <= steady.believed_ms + STEADY_SLACK_MS) {
		steady = steady_move(steady, machine_ms);
	}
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

/* Only this machine's clock has measured a stop or its correction, so a peer can undo either. */
static bool steady_gives_way(int64_t uptime_ms)
{
	const int64_t ahead_ms = kept.heard_ms - kept.own_ms;

	return uptime_ms < kept.heard_until_ms && !kept.is_backed && kept.disputed_since_ms &&
	       ahead_ms >= -kept.believed_ms - STEADY_SLACK_MS &&
	       ahead_ms <= kept.taken_back_ms + STEADY_SLACK_MS;
}

static bool steady_is_disputed(int64_t uptime_ms)
{
	const int64_t since_ms = kept.disputed_since_ms;

	return since_ms && !kept.is_backed && uptime_ms < kept.heard_until_ms &&
	       kept.heard_until_ms - STEADY_HEARD_MS - since_ms >= STEADY_DISPUTE_MS;
}

/* The caller holds the lock. */
static void steady_keep(struct steady steady, int64_t uptime_ms)
{
	kept.own_ms = steady.ms - uptime_ms;
	kept.believed_ms = steady.believed_ms;
	kept.witnessed_ms = steady.witnessed_ms;
	kept.ticked_ms = uptime_ms;
	kept.state = steady.ms ? STEADY_KNOWN : STEADY_UNKNOWN;
}

void steady_begin(struct steady saved, bool has_peers)
{
	const struct steady steady = saved.ms ? steady_resume(saved, clock_machine_ms()) : saved;

	pthread_mutex_lock(&kept.lock);
	kept.unsettled_ms =
		has_peers && !steady_agree(steady.ms, saved.ms) ? steady.ms - saved.ms : 0;
	kept.is_backed = false;
	kept.heard_until_ms = 0;
	kept.taken_back_ms = 0;
	steady_keep(steady, steady_uptime_ms());
	pthread_mutex_unlock(&kept.lock);
}

void steady_settle(void)
{
	kept.unsettled_ms = 0;
}

void steady_confirm(int64_t ms)
{
	const struct steady confirmed = {.ms = ms, .machine_ms = ms};

	pthread_mutex_lock(&kept.lock);
	kept.is_backed = true;
	steady_keep(steady_resume(confirmed, clock_machine_ms()), steady_uptime_ms());
	steady_settle();
	pthread_mutex_unlock(&kept.lock);
}

/* The caller holds the lock. */
static struct steady steady_next(int64_t uptime_ms, int64_t machine_ms)
{
	const int64_t own_ms = uptime_ms + kept.own_ms;
	struct steady steady = {own_ms, kept.believed_ms, machine_ms, kept.witnessed_ms};

	if (steady_defers(uptime_ms, machine_ms) || steady_gives_way(uptime_ms)) {
		kept.taken_back_ms = 0;
		steady.witnessed_ms = 0;
		return steady_move(steady, uptime_ms + kept.heard_ms);
	}
	if (kept.state != STEADY_KNOWN)
		return (struct steady){0};
	steady.ms = kept.ticked_ms + kept.own_ms;
	steady = steady_advance(steady, uptime_ms - kept.ticked_ms, machine_ms);
	if (!steady_agree(steady.ms, own_ms)) {
		kept.taken_back_ms += own_ms - steady.ms;
		kept.is_backed = false;
	}
	return steady;
}

struct steady steady_tick(void)
{
	struct steady steady;
	int64_t uptime_ms;

	pthread_mutex_lock(&kept.lock);
	uptime_ms = steady_uptime_ms();
	steady = steady_next(uptime_ms, clock_machine_ms());
	steady_keep(steady, uptime_ms);
	if (kept.heard_until_ms)
		steady_settle();
	pthread_mutex_unlock(&kept.lock);
	return steady;
}

static struct steady_times steady_read_own(int64_t uptime_ms, int64_t machine_ms)
{
	/* A tick settles the stop last, so this is read first. */
	const int64_t unsettled_ms = kept.unsettled_ms;
	const int64_t own_ms = uptime_ms + kept.own_ms;
	struct steady_times times = steady_judge(own_ms, machine_ms);

	if (times.leap_ms <= kept.witnessed_ms + STEADY_SLACK_MS)
		times.likely_ms = times.latest_ms;
	if (unsettled_ms)
		times.earliest_ms = MIN(times.earliest_ms, own_ms - unsettled_ms);
	/* Either clock may be the wrong one, so the other time is only reported. */
	if (!times.leap_ms && steady_is_disputed(uptime_ms))
		times.leap_ms = machine_ms - (uptime_ms + kept.heard_ms);
	return times;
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
		times = steady_read_own(uptime_ms, machine_ms);
	} else {
		times.earliest_ms = 0;
	}
	return times;
}

void steady_witness(void)
{
	const struct steady_times times = steady_read();

	if (times.likely_ms == times.latest_ms)
		return;
	pthread_mutex_lock(&kept.lock);
	kept.witnessed_ms = times.leap_ms;
	pthread_mutex_unlock(&kept.lock);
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
	pthread_mutex_lock(&kept.lock);
	if (steady_agree(vouched_ms, clock_machine_ms())) {
		kept.is_backed = true;
		kept.disputed_since_ms = 0;
	} else if (!kept.disputed_since_ms || uptime_ms >= kept.heard_until_ms) {
		kept.disputed_since_ms = uptime_ms;
	}
	if (llabs(vouched_ms - uptime_ms - kept.heard_ms) > STEADY_JITTER_MS)
		kept.heard_ms = vouched_ms - uptime_ms;
	kept.heard_until_ms = uptime_ms + STEADY_HEARD_MS;
	pthread_mutex_unlock(&kept.lock);
}

bool steady_has_peers(void)
{
	return kept.heard_until_ms != 0;
}

bool steady_is_outvoted(void)
{
	const int64_t uptime_ms = steady_uptime_ms();

	return uptime_ms < kept.heard_until_ms &&
	       !steady_agree(uptime_ms + kept.heard_ms, clock_machine_ms());
}
