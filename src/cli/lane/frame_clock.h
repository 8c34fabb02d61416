/*
 * Converts a camera's timestamps to the monotonic clock. The frame that came fastest counts as
 * undelayed. So a backlog shows as age, whether it is in the camera, the network, ffmpeg or a pipe.
 *
 * Thread: one at a time. Zero the struct for each connection.
 */
#ifndef CLI_LANE_FRAME_CLOCK_H
#define CLI_LANE_FRAME_CLOCK_H

#include <stdbool.h>
#include <stdint.h>

struct frame_clock {
	int64_t arrived_ns; /* of the last frame; 0 for none */
	int64_t offset_ns;  /* the least difference between arrival and timestamp */
	int64_t gained_ns;  /* the recent fall of that offset */
	int64_t trusted_ns; /* ages are known from this time on */
};

/*
 * Returns false if the frame's age is unknown: at first, and while frames come faster than they
 * were captured.
 */
bool frame_clock_convert(struct frame_clock *clock, int64_t stamp_ns, int64_t now_ns,
			 int64_t *captured_ns);

#endif
