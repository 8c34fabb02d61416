/*
 * Chooses the frames that a door sends: all while the service sees a face or the picture changes,
 * and otherwise one every few seconds.
 *
 * A frame is compared with the last one that differed, so a slow approach adds up. Only the mean
 * brightness of cells is compared, which averages a sensor's noise out.
 *
 * Thread: the camera's. Any thread may use the atomic fields.
 */
#ifndef CLI_LANE_DOORWAY_H
#define CLI_LANE_DOORWAY_H

#include <stdatomic.h>
#include <stdbool.h>

#include "biomatch/v1/common.pb-c.h"

#define DOORWAY_ASTRAY "--area is outside the picture; correct it"

/* The caller sets area, and zeroes the rest. */
struct doorway {
	const Biomatch__V1__Box *area; /* NULL for the whole picture */
	atomic_bool is_empty;          /* the service's latest answers show no face */
	atomic_bool is_astray;         /* no part of the area is in the picture */
	_Atomic int64_t moving_until_ns;
	float *cells, *reference;
	size_t n;
	int64_t changed_ns, due_ns;
};

/* The luma plane of a frame. Each sample covers scale by scale pixels; scale is 1 or 8. */
struct doorway_luma {
	const uint8_t *samples;
	size_t width, height, scale;
};

/* Returns true if the frame is to be sent, also if it cannot be compared. */
bool doorway_wants(struct doorway *d, const struct doorway_luma *luma, int64_t at_ns);
/* Returns whether the middle of a face is in the area. The box may be NULL. */
bool doorway_has_face(const struct doorway *d, const Biomatch__V1__Box *box);
void doorway_deinit(struct doorway *d);

#endif
