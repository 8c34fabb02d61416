#include "frame_clock.h"

#include <math.h>
#include <sys/param.h>

#include "base/clock.h"

/* A camera's clock may lose one part in so many. A quartz is better than that. */
#define FRAME_CLOCK_DRIFT 5000
/* Frames are catching up if they gain more than the jitter, and one part in so many of the time. */
#define FRAME_CLOCK_JITTER_NS (50 * CLOCK_NS_PER_MS)
#define FRAME_CLOCK_GAIN      50
#define FRAME_CLOCK_SETTLE_NS (500 * CLOCK_NS_PER_MS)
/* A camera may begin with frames of this age, from its last key frame on. */
#define FRAME_CLOCK_BUFFER_NS (5 * CLOCK_NS_PER_SEC)
/* A speed is checked in such steps, may miss each by the slack, and has to last. */
#define FRAME_CLOCK_STEP_NS   (2 * CLOCK_NS_PER_SEC)
#define FRAME_CLOCK_SLACK_NS  (200 * CLOCK_NS_PER_MS)
#define FRAME_CLOCK_STEADY_NS (10 * CLOCK_NS_PER_SEC)
/* This share of a speed is believed. If it were overrated, fresh frames would seem to age. */
#define FRAME_CLOCK_SHARE 0.995

static double frame_clock_slope(struct frame_mark from, struct frame_mark to)
{
	return (double)(to.stamp_ns - from.stamp_ns) /
	       (double)MAX(to.arrived_ns - from.arrived_ns, 1);
}

double frame_clock_speed(const struct frame_clock *clock, int64_t stamp_ns, int64_t now_ns)
{
	return frame_clock_slope(clock->settled, (struct frame_mark){stamp_ns, now_ns});
}

void frame_clock_connect(struct frame_clock *clock, int64_t now_ns)
{
	*clock = (struct frame_clock){.excess = clock->excess, .connected_ns = now_ns};
}

/* Returns whether this frame ends a further step at the same speed. */
static bool frame_clock_take_step(struct frame_clock *clock, struct frame_mark frame)
{
	const struct frame_mark last = clock->checked;
	const double step_ns = (double)(frame.arrived_ns - last.arrived_ns);
	const double change =
		frame_clock_slope(last, frame) - frame_clock_slope(clock->steady, last);

	if (step_ns < FRAME_CLOCK_STEP_NS)
		return false;
	clock->checked = frame;
	if (clock->steady.arrived_ns == last.arrived_ns)
		return false;
	/* The first step never counts, because a connection begins with a burst. */
	if (clock->steady.arrived_ns && fabs(change) * step_ns <= FRAME_CLOCK_SLACK_NS)
		return true;
	clock->steady = frame;
	return false;
}

/* Believes a steady speed if no backlog explains it. Returns whether it has done so. */
static bool frame_clock_learn(struct frame_clock *clock, struct frame_mark frame)
{
	const double speed = frame_clock_slope(clock->steady, frame);
	const double gain = speed / (1 + clock->excess) - 1;
	const int64_t steady_ns = frame.arrived_ns - clock->steady.arrived_ns;
	const int64_t backlog_ns =
		clock->first.arrived_ns - clock->connected_ns + FRAME_CLOCK_BUFFER_NS;

	if (steady_ns < FRAME_CLOCK_STEADY_NS || gain * FRAME_CLOCK_GAIN < 1 ||
	    gain * (double)steady_ns <= (double)backlog_ns)
		return false;
	clock->excess = speed * FRAME_CLOCK_SHARE - 1;
	frame_clock_connect(clock, frame.arrived_ns);
	return true;
}

static bool frame_clock_place(struct frame_clock *clock, int64_t stamp_ns, int64_t now_ns,
			      int64_t *captured_ns)
{
	const int64_t passed_ns = now_ns - clock->arrived_ns, own_ns = now_ns - stamp_ns;
	const int64_t before_ns =
		clock->arrived_ns ? clock->offset_ns + passed_ns / FRAME_CLOCK_DRIFT : own_ns;

	clock->offset_ns = MIN(before_ns, own_ns);
	clock->gained_ns = MAX(clock->gained_ns - passed_ns / FRAME_CLOCK_GAIN, 0) +
			   (before_ns - clock->offset_ns);
	if (!clock->arrived_ns || clock->gained_ns > FRAME_CLOCK_JITTER_NS) {
		clock->trusted_ns = now_ns + FRAME_CLOCK_SETTLE_NS;
		clock->gained_ns = 0;
	}
	clock->arrived_ns = now_ns;
	*captured_ns = stamp_ns + clock->offset_ns;
	return now_ns >= clock->trusted_ns;
}

bool frame_clock_convert(struct frame_clock *clock, int64_t stamp_ns, int64_t now_ns,
			 int64_t *captured_ns)
{
	const struct frame_mark frame = {stamp_ns, now_ns};
	int64_t real_ns;
	bool is_known;

	if (!clock->arrived_ns)
		clock->first = clock->checked = frame;
	if (now_ns - clock->first.arrived_ns < FRAME_CLOCK_SETTLE_NS)
		clock->settled = frame;
	real_ns = (int64_t)((double)(stamp_ns - clock->first.stamp_ns) / (1 + clock->excess));
	is_known = frame_clock_place(clock, real_ns, now_ns, captured_ns);
	/* Only the fastest frames count, so a recovery from a stall is never taken for speed. */
	if (*captured_ns == now_ns && frame_clock_take_step(clock, frame) &&
	    frame_clock_learn(clock, frame))
		return false;
	return is_known;
}
