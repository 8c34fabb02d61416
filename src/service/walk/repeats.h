/*
 * Repeats: the frames of one stream that show nothing new, as those of a camera that hangs. It
 * knows no locks.
 */
#ifndef SERVICE_WALK_REPEATS_H
#define SERVICE_WALK_REPEATS_H

#include "passages.h"

/* Frames that a stream remembers. */
#define REPEATS_KEPT 4096

struct repeats {
	uint64_t checksums[REPEATS_KEPT];
	size_t n; /* that were ever added */
	struct repeats_camera {
		uint64_t frame; /* the latest one with a time; 0 for none */
		int64_t captured_ms;
		unsigned stale; /* frames in a row */
	} cameras[WALK_MAX_CAMERAS];
};

/* Whether the stream has had this picture before. It is remembered. */
bool repeats_have_seen(struct repeats *repeats, uint64_t checksum);
/* Whether a camera's clock has not advanced, by the numbers of its frames, in whichever order. */
bool repeats_clock_stands(struct repeats_camera *camera, uint64_t frame, int64_t captured_ms);
/* Counts a camera's frame. True if it is frozen: a working camera may repeat a frame or two. */
bool repeats_count(struct repeats_camera *camera, bool is_stale);

#endif
