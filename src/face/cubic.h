/* Turning and enlarging with a cubic filter. OpenCV's own takes longer than the rest of a portrait.
 */
#ifndef FACE_CUBIC_H
#define FACE_CUBIC_H

#include "area.h"

#ifdef __cplusplus
extern "C" {
#endif

/*
 * Fills `to`. `back` is an affine transform from its pixels to those of `from`, row by row. Pixels
 * outside `from` have the colour `ground`, or that of the nearest edge if it is NULL. The result is
 * that of OpenCV's INTER_CUBIC, up to rounding.
 */
void cubic_warp(const struct area_picture *from, const double back[6], const uint8_t *ground,
		const struct area_picture *to);

#ifdef __cplusplus
}
#endif

#endif
