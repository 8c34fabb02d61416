#include "repeats.h"

/* Stale frames in a row of a camera that is frozen. */
#define REPEATS_FROZEN 3

bool repeats_have_seen(struct repeats *repeats, uint64_t checksum)
{
	for (size_t i = 0; i < repeats->n && i < REPEATS_KEPT; i++) {
		if (repeats->checksums[i] == checksum)
			return true;
	}
	repeats->checksums[repeats->n++ % REPEATS_KEPT] = checksum;
	return false;
}

bool repeats_clock_stands(struct repeats_camera *camera, uint64_t frame, int64_t captured_ms)
{
	const bool stands = camera->frame && captured_ms <= camera->captured_ms;

	if (frame < camera->frame)
		return captured_ms >= camera->captured_ms;
	/* A clock that was set back costs one frame. */
	camera->frame = frame;
	camera->captured_ms = captured_ms;
	return stands;
}

bool repeats_count(struct repeats_camera *camera, bool is_stale)
{
	if (!is_stale)
		camera->stale = 0;
	else if (camera->stale < REPEATS_FROZEN)
		camera->stale++;
	return camera->stale == REPEATS_FROZEN;
}
