/*
 * Converts a camera's timestamps to the monotonic clock. The frame that came fastest counts as
 * undelayed. So a backlog shows as age, whether it is in the camera, the network, ffmpeg or a pipe.
 *
 * Some cameras' timestamps run fast. That looks like a backlog that shrinks, but a backlog has an
 * end. So a steady speed is believed once it has gained more than a backlog can hold. A lower speed
 * is never believed, because it looks like a backlog that grows.
 *
 * Thread: one at a time. Zero the struct for each camera.
 */
#ifndef CLI_LANE_FRAME_CLOCK_H
#define CLI_LANE_FRAME_CLOCK_H

#include <stdbool.h>
#include <stdint.h>

struct frame_mark {
	int64_t stamp_ns, arrived_ns;
};

struct frame_clock {
	double excess; /* the believed speed of the timestamps, less 1 */
	int64_t connected_ns;
	struct frame_mark first,
		settled; /* the burst of a new connection is between these frames */
	struct frame_mark steady, checked; /* the speed has been steady between these frames */
	int64_t arrived_ns;                /* of the last frame; 0 for none */
	int64_t offset_ns;                 /* the least difference between arrival and timestamp */
	int64_t gained_ns;                 /* the recent fall of that offset */
	int64_t trusted_ns;                /* ages are known from this time on */
};

/* Begins a connection. Only the believed speed is kept. */
void frame_clock_connect(struct frame_clock *clock, int64_t now_ns);
/* Returns the speed of the timestamps in this connection; 1 is real time. */
double frame_clock_speed(const struct frame_clock *clock, int64_t stamp_ns, int64_t now_ns);
/*
 * Returns false if the frame's age is unknown: at first, and while frames come faster than they
 * were captured.
 */
bool frame_clock_convert(struct frame_clock *clock, int64_t stamp_ns, int64_t now_ns,
			 int64_t *captured_ns);

#endif
