/*
 * Where a portrait of 35 by 45 millimetres is in a camera's frame, by the geometry of ICAO 9303-3
 * and ISO/IEC 39794-5 annex D.
 *
 * Thread: any.  Errors: none.  Owns: nothing.
 */
#ifndef SERVICE_DECIDE_FRAMING_H
#define SERVICE_DECIDE_FRAMING_H

#include "face/face.h"

/* Why a frame has no portrait. The sides are those of the upright frame. */
enum framing_lack {
	FRAMING_FITS,
	FRAMING_TILTED,
	FRAMING_PIXELS,
	FRAMING_ROOM,            /* the portrait would be larger than the frame */
	FRAMING_ROOM_AND_PIXELS, /* so no distance from this camera is right */
	FRAMING_LEFT,            /* it would reach past this edge */
	FRAMING_RIGHT,
	FRAMING_ABOVE,
	FRAMING_BELOW,
};

/* The report has a face without a finding. The cut is valid only with FRAMING_FITS. */
enum framing_lack framing_find(const struct face_report *frame, struct face_cut *cut);
/* In the portrait's order: upper left, upper right, lower right, lower left. */
void framing_find_corners(const struct face_cut *cut, struct face_point corners[4]);

#endif
