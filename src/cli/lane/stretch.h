/*
 * How many times a door has stretched a squeezed frame for the service. Options, the log and the
 * printed answers count the camera's own pixels.
 */
#ifndef CLI_LANE_STRETCH_H
#define CLI_LANE_STRETCH_H

#include "biomatch/v1/common.pb-c.h"

struct stretch {
	float across, down;
};

#define STRETCH_NONE ((struct stretch){1, 1})

static inline Biomatch__V1__Box stretch_apply(struct stretch by, const Biomatch__V1__Box *box)
{
	Biomatch__V1__Box out = *box;

	out.x *= by.across;
	out.width *= by.across;
	out.y *= by.down;
	out.height *= by.down;
	return out;
}

/* The box may be NULL. */
static inline void stretch_undo(struct stretch by, Biomatch__V1__Box *box)
{
	if (box)
		*box = stretch_apply((struct stretch){1 / by.across, 1 / by.down}, box);
}

#endif
